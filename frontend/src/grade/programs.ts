/** Recognises C++ submissions among dropped files. */
import { SCENARIOS } from "../run/submissions";
import type { FileWithPath } from "./files";

const SOURCE = /MP[12]Node(?=(-\d+)?\.cpp)/g;
const NAMED_LOG = new RegExp(`(${SCENARIOS.map(({ name }) => name).join("|")}|dbg\\.\\d)(?=(/dbg)?\\.log)`, "g");
const ARCHIVE = /\.(zip|tar|tgz)/i;
/** Matches build outputs. They need not be uploaded, because the server builds them again. */
const BUILT = /(^|\/)Application$|\.o$/;
const HIDDEN = /(^|\/)\./;
const TABLE = /^[^/]+\.[ct]sv$/i;
/** How many bytes are read from the end of a zip, where its file names are listed. This is enough for a class. */
const DIRECTORY_BYTES = 4 << 20;

export const NO_PROGRAMS =
  "Ringscope cannot compile your program here. Run “ringscope grade-program FOLDER” on your own machine (on Windows, use WSL). " +
  "Or run “make” and “./Application testcases/NAME.conf”, and drop the resulting dbg.log here.";

export interface Content {
  /** Whether there are C++ sources. "perhaps" means that none were seen, but there are archives that may hold some. */
  readonly sources: "yes" | "perhaps" | "no";
  /**
   * Which logs there are, or null for none.
   *
   * "named" means that at least as many students have logs saved for grading, such as `read.log`, as have sources.
   * "last" means that fewer have, or that there is only the `dbg.log` that the last run left behind.
   */
  readonly logs: "named" | "last" | null;
}

/** Guess whether an upload contains C++ sources and logs. Only file names are used, including those inside zips. */
export async function contentOf(files: readonly FileWithPath[]): Promise<Content> {
  const seen = { archives: false, last: false };
  const [sources, named] = [new Map<string, number>(), new Map<string, number>()];
  for (const { path, file } of files) {
    const names = /\.zip$/i.test(path) ? await file.slice(-DIRECTORY_BYTES).text() : path;
    tally(sources, names.match(SOURCE));
    seen.archives ||= ARCHIVE.test(names);
    tally(named, names.match(NAMED_LOG));
    seen.last ||= names.includes("dbg.log");
  }
  // Estimate the numbers of students, so that one student's logs do not switch a whole class to log grading.
  const [withSources, withLogs] = [Math.max(0, ...sources.values()), Math.max(0, ...named.values())];
  return {
    sources: withSources ? "yes" : seen.archives ? "perhaps" : "no",
    logs: withLogs && withLogs >= withSources ? "named" : withLogs || seen.last ? "last" : null,
  };
}

function tally(counts: Map<string, number>, names: readonly string[] | null): void {
  for (const name of names ?? []) counts.set(name, (counts.get(name) ?? 0) + 1);
}

/**
 * Return the files to upload for program grading.
 *
 * Hidden files are left out. Build outputs, and logs inside a program's folder, are replaced by empty files, so that
 * the server still sees every student's folder.
 */
export function sourcesAmong(files: readonly FileWithPath[]): FileWithPath[] {
  const programFolders = new Set(
    files.filter(({ path }) => path.match(SOURCE)).map(({ path }) => path.replace(/[^/]*$/, "")),
  );
  const isInProgram = (path: string) =>
    [...path.matchAll(/\//g)].some(({ index }) => programFolders.has(path.slice(0, index + 1)));
  const isNeedless = (path: string) => BUILT.test(path) || (path.endsWith(".log") && isInProgram(path));
  return files
    .filter(({ path }) => !HIDDEN.test(path))
    .map(({ path, file }) => ({ path, file: isNeedless(path) ? new File([], file.name) : file }));
}

/**
 * Return the CSV and TSV files that were dropped next to a class's folder or archive.
 *
 * Each is paired with its field in the upload form: "corrections" if its name contains "correction", and otherwise
 * "roster". The result is empty if there are only tables, or if other loose files were dropped too.
 */
export function tablesAmong(files: readonly FileWithPath[]): [field: string, table: FileWithPath][] {
  const tables = files.filter(({ path }) => TABLE.test(path));
  const isBeside = files.every(({ path }) => TABLE.test(path) || path.includes("/") || ARCHIVE.test(path));
  if (!isBeside || tables.length === files.length) return [];
  return tables.map((table) => [/correction/i.test(table.path) ? "corrections" : "roster", table]);
}
