/** Line-based helpers for `.conf` texts. They read the ticks of `AT` lines, and compare two versions of a text. */

/** Return the tick of an `AT` line, or null for any other line. */
export function tickOf(line: string): number | null {
  const match = /^\s*AT\s+(\d{1,9})(?=\s|$)/i.exec(line);
  return match ? Number(match[1]) : null;
}

/** Replace each quoted word, so that an `EXPECT` or `and` in it is not taken for a keyword. The length stays. */
export const maskQuotes = (text: string): string =>
  text.replace(/"(?:[^"\\]|\\.)*"?/g, (word) => "_".repeat(word.length));

/** Return the number (from 1) of the `AT` line with the earliest tick at or after `tick`, or null if there is none. */
export function nextDueLine(text: string, tick: number): number | null {
  let next: number | null = null;
  let soonest = Infinity;
  text.split("\n").forEach((line, i) => {
    const lineTick = tickOf(line);
    if (lineTick !== null && lineTick >= tick && lineTick < soonest) [next, soonest] = [i + 1, lineTick];
  });
  return next;
}

export interface LineDifference {
  /** The numbers (from 1) of the added lines in the new text. */
  readonly added: readonly number[];
  /** How many lines were removed. */
  readonly removed: number;
}

/** The limit on old lines × new lines for an exact diff. Above it, the whole range that differs counts as changed. */
const MAX_COMPARISONS = 2_000_000;

/** Compare two texts line by line. A modified line counts as both removed and added. */
export function diffLines(before: string, after: string): LineDifference {
  const [a, b] = [before.split("\n"), after.split("\n")];
  let start = 0;
  while (start < a.length && start < b.length && a[start] === b[start]) start += 1;
  let end = 0;
  while (end < a.length - start && end < b.length - start && a.at(-1 - end) === b.at(-1 - end)) end += 1;
  const [oldLines, newLines] = [a.slice(start, a.length - end), b.slice(start, b.length - end)];
  const common =
    oldLines.length * newLines.length > MAX_COMPARISONS ? new Set<number>() : commonLines(oldLines, newLines);
  const added = newLines.flatMap((_, i) => (common.has(i) ? [] : [start + i + 1]));
  return { added, removed: oldLines.length - common.size };
}

/** Return the indexes in `newLines` of a longest common subsequence of the two lists. */
function commonLines(oldLines: readonly string[], newLines: readonly string[]): Set<number> {
  const width = newLines.length + 1;
  const longest = new Uint32Array((oldLines.length + 1) * width);
  for (let i = oldLines.length - 1; i >= 0; i--)
    for (let j = newLines.length - 1; j >= 0; j--)
      longest[i * width + j] =
        oldLines[i] === newLines[j]
          ? longest[(i + 1) * width + j + 1]! + 1
          : Math.max(longest[(i + 1) * width + j]!, longest[i * width + j + 1]!);
  const common = new Set<number>();
  for (let i = 0, j = 0; i < oldLines.length && j < newLines.length;) {
    if (oldLines[i] === newLines[j]) {
      common.add(j);
      [i, j] = [i + 1, j + 1];
    } else if (longest[(i + 1) * width + j]! >= longest[i * width + j + 1]!) i += 1;
    else j += 1;
  }
  return common;
}

/** Return the number of added or of removed lines, whichever is larger, so that a modified line counts once. */
export function changedLineCount(before: string, after: string): number {
  const { added, removed } = diffLines(before, after);
  return Math.max(added.length, removed);
}

/** The first tick at which two scenarios differ. `what` names the action, such as "FAIL 3" or "without FAIL 3". */
export interface Divergence {
  readonly tick: number;
  readonly what: string;
}

/**
 * Return the earliest action that was added to or removed from a scenario. Comments and expectations are ignored.
 *
 * Returns null if no action changed, or if a setting changed, in which case the runs differ from the start.
 */
export function findDivergence(before: string, after: string): Divergence | null {
  const [removedLines, addedLines] = [findAddedLines(after, before), findAddedLines(before, after)];
  if ([...removedLines, ...addedLines].some((line) => tickOf(line) === null)) return null;
  const divergences = [
    ...addedLines.map((line) => ({ tick: tickOf(line)!, what: actionOf(line) })),
    ...removedLines.map((line) => ({ tick: tickOf(line)!, what: `without ${actionOf(line)}` })),
  ];
  return divergences.sort((a, b) => a.tick - b.tick)[0] ?? null;
}

/** Return the settings and actions that were added in `after`. */
function findAddedLines(before: string, after: string): string[] {
  const lines = linesOfRun(after);
  return diffLines(linesOfRun(before).join("\n"), lines.join("\n")).added.flatMap((line) => lines[line - 1] || []);
}

/** Return the lines of a scenario that define its run, without the parts that only state what is expected. */
function linesOfRun(text: string): string[] {
  const lines = text.split("\n").map((line) => line.slice(0, /(^|\s+)EXPECT\s/i.exec(maskQuotes(line))?.index));
  return lines.filter((line) => !/^\s*(#|$|AT\s+\d+\s*$|POINTS\s*:\s*\d+\s*(#|$))/i.test(line));
}

const actionOf = (line: string): string => line.trim().replace(/^AT\s+\d+\s*/i, "");
