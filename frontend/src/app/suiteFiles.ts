/** Decides whether dropped files are a suite of tests, as opposed to scenarios to run or students' work. */
import { type FileWithPath, withoutHidden } from "../grade/files";
import { recognizeFile } from "../run/api";
import { recognize } from "../run/userFiles";

/** A server accepts no larger request, so a larger archive cannot be graded as a suite. */
const MAX_ARCHIVE_BYTES = 1_000_000;
const STUDENT_WORK = /\.(cpp|h|log)$/i;
const CONF = /\.conf(\.txt)?$/i;
/** The server refuses a suite whose settings it cannot follow, so it must get them. */
const SETTINGS = /(^|\/)tests\.toml(\.txt)?$/i;
const ARCHIVE = /\.(zip|tar|tgz|tar\.gz)$/i;

/** Return the scenarios, settings and archives among the files, sorted by path so that t2 comes before t10. */
export const listTestFiles = (files: readonly FileWithPath[]): File[] =>
  withoutHidden(files)
    .filter(({ path }) => CONF.test(path) || SETTINGS.test(path) || ARCHIVE.test(path))
    .toSorted((a, b) => a.path.localeCompare(b.path, "en", { numeric: true }))
    .map(({ file }) => file);

function hasStudentWork(files: readonly FileWithPath[]): boolean {
  const paths = files.map(({ path }) => path);
  // A node may lie beside its tests, but Python in several folders is more likely the work of a class.
  const pythonFolders = new Set(paths.filter((path) => /\.py$/i.test(path)).map((path) => path.replace(/[^/]*$/, "")));
  return pythonFolders.size > 1 || paths.some((path) => STUDENT_WORK.test(path));
}

/**
 * Return whether the files are several scenarios, a folder of them or an archive, with at least one expectation.
 *
 * A single scenario is not a suite, because it opens as a run. Throws `ApiError` if a file cannot be examined.
 */
export async function isSuite(dropped: readonly FileWithPath[]): Promise<boolean> {
  const files = withoutHidden(dropped);
  if (hasStudentWork(files)) return false;
  const tests = listTestFiles(files).filter(({ name }) => !SETTINGS.test(name));
  const archive = tests.find(({ name }) => ARCHIVE.test(name));
  if (archive) {
    // The list of an archive's members is at its end, so the server needs all of it.
    const mayBeSuite = files.length === 1 && archive.size < MAX_ARCHIVE_BYTES;
    return mayBeSuite && (await recognizeFile(archive)).has_expectations;
  }
  const isInFolder = files.some(({ path }) => path.includes("/"));
  if (tests.length < 2 && !isInFolder) return false;
  for (const test of tests) if ((await recognize(test)).has_expectations) return true;
  return false;
}
