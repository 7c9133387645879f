/** Recognises C++ submissions among dropped files. */
import { SCENARIOS } from "../run/submissions";
import type { FileWithPath } from "./files";

const SOURCE = /MP[12]Node(-\d+)?\.cpp/;
const NAMED_LOG = new RegExp(`(${SCENARIOS.map(({ name }) => name).join("|")}|dbg\\.\\d)(/dbg)?\\.log`);
const ARCHIVE = /\.(zip|tar|tgz)/i;
/** What a build makes anew, or does not need. */
const NEEDLESS = /(^|\/)(\.|Application$)|\.(o|log)$/;
/** A zip lists its files at its end, within this many bytes for a class. */
const DIRECTORY_BYTES = 4 << 20;

export const NO_PROGRAMS =
  "Programs are not built here. On your own machine run: ringscope grade-program FOLDER. " +
  "Or run make and ./Application testcases/NAME.conf, and drop its dbg.log here.";

export interface Content {
  /** `perhaps`: there are archives whose files the page cannot see, such as those of a class. */
  readonly sources: "yes" | "perhaps" | "no";
  /** `named`: they were kept to be graded. `last`: only what the last run left. */
  readonly logs: "named" | "last" | null;
}

/** Return what the names of files, and of those in zips, tell. */
export async function contentOf(files: readonly FileWithPath[]): Promise<Content> {
  const seen = { sources: false, archives: false, named: false, last: false };
  for (const { path, file } of files) {
    const names = /\.zip$/i.test(path) ? await file.slice(-DIRECTORY_BYTES).text() : path;
    seen.sources ||= SOURCE.test(names);
    seen.archives ||= ARCHIVE.test(names);
    seen.named ||= NAMED_LOG.test(names);
    seen.last ||= names.includes("dbg.log");
  }
  return {
    sources: seen.sources ? "yes" : seen.archives ? "perhaps" : "no",
    logs: seen.named ? "named" : seen.last ? "last" : null,
  };
}

export const sourcesAmong = (files: readonly FileWithPath[]): FileWithPath[] => files.filter(({ path }) => !NEEDLESS.test(path));
