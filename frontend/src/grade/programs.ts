/** Recognises C++ submissions among dropped files. */
import { SCENARIOS } from "../run/submissions";
import type { FileWithPath } from "./files";

const SOURCE = /MP[12]Node(?=(-\d+)?\.cpp)/g;
const NAMED_LOG = new RegExp(`(${SCENARIOS.map(({ name }) => name).join("|")}|dbg\\.\\d)(?=(/dbg)?\\.log)`, "g");
const ARCHIVE = /\.(zip|tar|tgz)/i;
/** What a build makes anew. */
const BUILT = /(^|\/)Application$|\.o$/;
const HIDDEN = /(^|\/)\./;
const TABLE = /^[^/]+\.[ct]sv$/i;
/** A zip lists its files at its end, within this many bytes for a class. */
const DIRECTORY_BYTES = 4 << 20;

export const NO_PROGRAMS =
  "Programs are not built here. On your own machine (on Windows, in WSL) run: ringscope grade-program FOLDER. " +
  "Or run make and ./Application testcases/NAME.conf, and drop its dbg.log here.";

export interface Content {
  /** `perhaps`: there are archives whose files the page cannot see, such as those of a class. */
  readonly sources: "yes" | "perhaps" | "no";
  /** `named`: they were kept to be graded, by as many as have sources. `last`: only what the last run left. */
  readonly logs: "named" | "last" | null;
}

/** Return what the names of files, and of those in zips, tell. */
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
  // One student's logs do not make a class of programs a class of logs.
  const [withSources, withLogs] = [Math.max(0, ...sources.values()), Math.max(0, ...named.values())];
  return {
    sources: withSources ? "yes" : seen.archives ? "perhaps" : "no",
    logs: withLogs && withLogs >= withSources ? "named" : withLogs || seen.last ? "last" : null,
  };
}

function tally(counts: Map<string, number>, names: readonly string[] | null): void {
  for (const name of names ?? []) counts.set(name, (counts.get(name) ?? 0) + 1);
}

/** Return the files to send. What is needless goes empty, so that each student is listed. */
export function sourcesAmong(files: readonly FileWithPath[]): FileWithPath[] {
  const homes = new Set(files.filter(({ path }) => path.match(SOURCE)).map(({ path }) => path.replace(/[^/]*$/, "")));
  const isInProgram = (path: string) =>
    [...path.matchAll(/\//g)].some(({ index }) => homes.has(path.slice(0, index + 1)));
  const isNeedless = (path: string) => BUILT.test(path) || (path.endsWith(".log") && isInProgram(path));
  return files
    .filter(({ path }) => !HIDDEN.test(path))
    .map(({ path, file }) => ({ path, file: isNeedless(path) ? new File([], file.name) : file }));
}

/** Return the tables that were dropped beside the folder or archive of a class, by the field that takes each. */
export function tablesAmong(files: readonly FileWithPath[]): [field: string, table: FileWithPath][] {
  const tables = files.filter(({ path }) => TABLE.test(path));
  const isBeside = files.every(({ path }) => TABLE.test(path) || path.includes("/") || ARCHIVE.test(path));
  if (!isBeside || tables.length === files.length) return [];
  return tables.map((table) => [/correction/i.test(table.path) ? "corrections" : "roster", table]);
}
