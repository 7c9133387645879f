/** Recognises C++ submissions among dropped files. */
import { SCENARIOS } from "../run/submissions";
import type { FileWithPath } from "./files";

const SOURCE = /MP[12]Node(-\d+)?\.cpp/;
const NAMED_LOG = new RegExp(`(${SCENARIOS.map(({ name }) => name).join("|")}|dbg\\.\\d)(/dbg)?\\.log`);
/** What a build makes anew, or does not need. */
const NEEDLESS = /(^|\/)(\.|Application$)|\.(o|log)$/;
/** A zip lists its files at its end, within this many bytes for a class. */
const DIRECTORY_BYTES = 4 << 20;

export const NO_PROGRAMS =
  "Programs are not built here. On your own machine run: ringscope grade-program FOLDER. " +
  "Or run make and ./Application testcases/NAME.conf, and drop its dbg.log here.";

/** Return whether there are sources, and which logs: `named` ones were kept to be graded. */
export async function contentOf(files: readonly FileWithPath[]): Promise<{ sources: boolean; logs: "named" | "last" | null }> {
  const content = { sources: false, named: false, last: false };
  for (const { path, file } of files) {
    const names = /\.zip$/i.test(path) ? await file.slice(-DIRECTORY_BYTES).text() : path;
    content.sources ||= SOURCE.test(names);
    content.named ||= NAMED_LOG.test(names);
    content.last ||= names.includes("dbg.log");
  }
  return { sources: content.sources, logs: content.named ? "named" : content.last ? "last" : null };
}

export const sourcesAmong = (files: readonly FileWithPath[]): FileWithPath[] => files.filter(({ path }) => !NEEDLESS.test(path));
