/** Lines of a `.conf`: their ticks, and differences between two texts. */

/** Return the tick of an `AT` line; null for other lines. */
export function tickOf(line: string): number | null {
  const found = /^\s*AT\s+(\d{1,9})(?=\s|$)/i.exec(line);
  return found ? Number(found[1]) : null;
}

/** Return the number (from 1) of the next line due at snapshot `tick` or later; null if there is none. */
export function nextDueLine(text: string, tick: number): number | null {
  let next: number | null = null;
  let soonest = Infinity;
  text.split("\n").forEach((line, i) => {
    const lineTick = tickOf(line);
    if (lineTick !== null && lineTick >= tick && lineTick < soonest) [next, soonest] = [i + 1, lineTick];
  });
  return next;
}

/** `added`: numbers (from 1) of new lines; `removed`: number of removed lines. */
export interface LineDifference {
  readonly added: readonly number[];
  readonly removed: number;
}

/** Limit of lines before × lines after; beyond it, all lines of a changed part count as changed. */
const MAX_COMPARISONS = 2_000_000;

export function diffLines(before: string, after: string): LineDifference {
  const [a, b] = [before.split("\n"), after.split("\n")];
  let start = 0;
  while (start < a.length && start < b.length && a[start] === b[start]) start += 1;
  let end = 0;
  while (end < a.length - start && end < b.length - start && a.at(-1 - end) === b.at(-1 - end)) end += 1;
  const [old, now] = [a.slice(start, a.length - end), b.slice(start, b.length - end)];
  const common = old.length * now.length > MAX_COMPARISONS ? new Set<number>() : commonLines(old, now);
  const added = now.flatMap((_, i) => (common.has(i) ? [] : [start + i + 1]));
  return { added, removed: old.length - common.size };
}

/** Return the indices in `now` of a longest common subsequence with `old`. */
function commonLines(old: readonly string[], now: readonly string[]): Set<number> {
  const width = now.length + 1;
  const longest = new Uint32Array((old.length + 1) * width);
  for (let i = old.length - 1; i >= 0; i--)
    for (let j = now.length - 1; j >= 0; j--)
      longest[i * width + j] =
        old[i] === now[j]
          ? longest[(i + 1) * width + j + 1]! + 1
          : Math.max(longest[(i + 1) * width + j]!, longest[i * width + j + 1]!);
  const common = new Set<number>();
  for (let i = 0, j = 0; i < old.length && j < now.length;) {
    if (old[i] === now[j]) {
      common.add(j);
      [i, j] = [i + 1, j + 1];
    } else if (longest[(i + 1) * width + j]! >= longest[i * width + j + 1]!) i += 1;
    else j += 1;
  }
  return common;
}

/** Return the number of changed lines; a replaced line counts once. */
export function changedLineCount(before: string, after: string): number {
  const { added, removed } = diffLines(before, after);
  return Math.max(added.length, removed);
}

/** The first tick at which two scenarios differ, and the action that does. */
export interface Divergence {
  readonly tick: number;
  readonly what: string;
}

/** Return where the scenario `after` diverges from `before`; null if they are equal or differ from the start. */
export function findDivergence(before: string, after: string): Divergence | null {
  const [fewer, more] = [changedActions(after, before), changedActions(before, after)];
  if ([...fewer, ...more].some((line) => tickOf(line) === null)) return null;
  const divergences = [
    ...more.map((line) => ({ tick: tickOf(line)!, what: actionOf(line) })),
    ...fewer.map((line) => ({ tick: tickOf(line)!, what: `without ${actionOf(line)}` })),
  ];
  return divergences.sort((a, b) => a.tick - b.tick)[0] ?? null;
}

/** Return the new lines of `after`, without comments and empty lines. */
function changedActions(before: string, after: string): string[] {
  const lines = after.split("\n");
  return diffLines(before, after)
    .added.map((line) => lines[line - 1]!)
    .filter((line) => !/^\s*(#|$)/.test(line));
}

const actionOf = (line: string): string => line.trim().replace(/^AT\s+\d+\s*/i, "");
