/** The settings that an upload is graded with, and how they are sent to the server. */
import type { AssignmentSettings, Proposal } from "../wire";
import type { FileWithPath } from "./files";

/** The values of the settings form. An empty string leaves an option as the class has it, or at its default. */
export interface Settings {
  work: AssignmentSettings["work"];
  /** The id of the class to continue, "" for a new class, or null until staff have chosen. */
  continued: string | null;
  language: "" | AssignmentSettings["language"];
  attempt: "" | AssignmentSettings["attempt"];
  kind: "" | "mp1" | "mp2" | "both";
  edition: "" | NonNullable<AssignmentSettings["edition"]>;
  logs: "" | "true" | "false";
  skeleton: readonly FileWithPath[];
  tests: readonly FileWithPath[];
  roster: readonly FileWithPath[];
  corrections: readonly FileWithPath[];
}

export const NO_PROGRAMS =
  "Ringscope cannot compile your program here. Run “ringscope grade-program FOLDER” on your own machine (on Windows, use WSL). " +
  "Or run “make” and “./Application testcases/NAME.conf”, and drop the resulting dbg.log here.";

/** Return the form's values for a proposal. A student's own work is graded for every assignment that it contains. */
export function settingsOf(proposal: Proposal, tables: Pick<Settings, "roster" | "corrections">): Settings {
  const continued = proposal.is_class && Object.keys(proposal.classes).length ? null : "";
  return { ...optionsOf(proposal), continued, skeleton: [], tests: [], ...tables };
}

/** Return the options that the form begins with. `classWork` is set if the upload continues a class. */
export function optionsOf(proposal: Proposal, classWork?: Settings["work"]) {
  const unset = { kind: "", language: "", attempt: "", edition: "", logs: "" } as const;
  if (classWork) return { ...unset, work: classWork };
  const { work, kinds, language, attempt } = proposal.settings;
  const kind: Settings["kind"] = !proposal.is_class ? "" : kinds.length > 1 ? "both" : (kinds[0] ?? "");
  return { ...unset, work, kind, language, attempt };
}

/** Return what an upload brings into a continued class besides the work. A withdrawal does not take that back. */
export function listExtras(settings: Settings): string[] {
  const files = (["roster", "corrections", "skeleton", "tests"] as const).filter((field) => settings[field].length);
  const hasOptions = (["language", "attempt", "edition", "logs"] as const).some((option) => settings[option]);
  return hasOptions ? [...files, "settings"] : files;
}

/** Return the path and the files, by form field, of the request that grades `files`. */
export function requestOf(
  files: readonly FileWithPath[],
  { continued, work, kind, attempt, edition, language, logs, skeleton, tests, roster, corrections }: Settings,
): [path: string, fields: Record<string, readonly FileWithPath[]>] {
  const query = (options: Record<string, string>) =>
    new URLSearchParams(Object.entries({ ...options, class: continued ?? "" }).filter(([, value]) => value));
  return work === "logs"
    ? [`/grade-log?${query({ kind, attempt, edition })}`, { log: files, roster, corrections }]
    : [
        `/grade-program?${query({ kind, attempt, edition, language, logs })}`,
        { file: files, skeleton, tests, roster, corrections },
      ];
}
