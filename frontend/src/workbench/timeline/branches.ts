/** Layout of the branches of a run: one row each, the first run on top, without crossing lines. */
import { lastTickOf } from "../../routing/routes";
import { branchName } from "../../run/family";
import type { RunInfo } from "../../wire";

export interface BranchRow {
  readonly run: RunInfo;
  /** Row of the parent; null: none. */
  readonly parent: number | null;
  /** Ticks between which the branch has its own line. */
  readonly from: number;
  readonly to: number;
}

/** Return the tick up to which a row is empty, so that its name fits. */
export function emptyUntil(rows: readonly BranchRow[], at: number): number {
  const passing = rows.filter(({ parent }, i) => i > at && parent !== null && parent < at);
  return Math.min(rows[at]!.from, ...passing.map((row) => row.from));
}

/**
 * Return the rows, depth first. Of two branches of one run, the later one is nearer, so that the line to the earlier
 * one passes on its left. A branch whose parent was deleted counts as a first run.
 */
export function layoutTree(family: readonly RunInfo[]): BranchRow[] {
  const known = new Set(family.map((run) => run.id));
  const rows: BranchRow[] = [];
  const place = (run: RunInfo, parent: number | null) => {
    const from = run.forked_at ?? 0;
    rows.push({ run, parent, from, to: Math.max(from, run.tick) });
    const own = rows.length - 1;
    const children = family.filter((child) => child.parent === run.id);
    children.sort((a, b) => (b.forked_at ?? 0) - (a.forked_at ?? 0));
    for (const child of children) place(child, own);
  };
  for (const run of family) if (run.parent === null || !known.has(run.parent)) place(run, null);
  return rows;
}

/** Describe the origin and progress of a branch. */
export function describeBranch(row: BranchRow, rows: readonly BranchRow[]): string {
  const { run, parent } = row;
  const origin = parent === null ? "" : `branch of ${branchName(rows[parent]!.run)} at tick ${run.forked_at}, `;
  return `${origin}${run.state} at tick ${lastTickOf(row.to)}`;
}
