/** The settings that an upload is graded with, and how they are sent to the server. */
import type { AssignmentSettings, Proposal } from "../wire";
import type { FileWithPath } from "./files";

/** The values of the settings form. An empty string leaves an option at its default, as in the shell. */
export interface Settings extends Pick<AssignmentSettings, "work" | "language" | "attempt"> {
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
  const { work, kinds, language, attempt } = proposal.settings;
  const kind = !proposal.is_class ? "" : kinds.length > 1 ? "both" : (kinds[0] ?? "");
  return { work, kind, language, attempt, edition: "", logs: "", skeleton: [], tests: [], ...tables };
}

/** Return the path and the files, by form field, of the request that grades `files`. */
export function requestOf(
  files: readonly FileWithPath[],
  { work, kind, attempt, edition, language, logs, skeleton, tests, roster, corrections }: Settings,
): [path: string, fields: Record<string, readonly FileWithPath[]>] {
  const query = (options: Record<string, string>) =>
    new URLSearchParams(Object.entries(options).filter(([, value]) => value));
  return work === "logs"
    ? [`/grade-log?${query({ kind, attempt, edition })}`, { log: files, roster, corrections }]
    : [
        `/grade-program?${query({ kind, attempt, edition, language, logs })}`,
        { file: files, skeleton, tests, roster, corrections },
      ];
}
