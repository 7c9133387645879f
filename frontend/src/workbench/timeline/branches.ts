/** Lays out a run's branches as a tree with one row per branch, so that no lines cross. The original run is on top. */
import { lastTickOf } from "../../routing/routes";
import { branchName } from "../../run/family";
import type { RunInfo } from "../../wire";

export interface BranchRow {
  readonly run: RunInfo;
  /** The index of the parent's row, or null for a root of the tree. */
  readonly parent: number | null;
  /** The branch's line starts at `from`, where it forked, and ends at `to`, the number of ticks it has reached. */
  readonly from: number;
  readonly to: number;
}

/**
 * Return the tick of the leftmost line in the row at `index`. The branch's name can use the space before that tick.
 *
 * The line is either the row's own, or a vertical line that passes through the row to a branch further down.
 */
export function emptyUntil(rows: readonly BranchRow[], index: number): number {
  const passing = rows.filter(({ parent }, i) => i > index && parent !== null && parent < index);
  return Math.min(rows[index]!.from, ...passing.map((row) => row.from));
}

/**
 * Return one row for each run in `family`, in depth-first order.
 *
 * Among the branches of one parent, those that forked later come first. The vertical line to an earlier branch then
 * passes to their left and crosses nothing. A branch whose parent was deleted becomes a root.
 */
export function layoutTree(family: readonly RunInfo[]): BranchRow[] {
  const ids = new Set(family.map((run) => run.id));
  const rows: BranchRow[] = [];
  const addRows = (run: RunInfo, parent: number | null) => {
    const from = run.forked_at ?? 0;
    rows.push({ run, parent, from, to: Math.max(from, run.tick) });
    const rowIndex = rows.length - 1;
    const children = family.filter((child) => child.parent === run.id);
    children.sort((a, b) => (b.forked_at ?? 0) - (a.forked_at ?? 0));
    for (const child of children) addRows(child, rowIndex);
  };
  for (const run of family) if (run.parent === null || !ids.has(run.parent)) addRows(run, null);
  return rows;
}

/** Return a text such as "branch of main at tick 40, paused at tick 90". */
export function describeBranch(row: BranchRow, rows: readonly BranchRow[]): string {
  const { run, parent } = row;
  const origin = parent === null ? "" : `branch of ${branchName(rows[parent]!.run)} at tick ${run.forked_at}, `;
  return `${origin}${run.state} at tick ${lastTickOf(row.to)}`;
}
