/** Helpers for a run's family, which is the original run and all branches that descend from it. */
import type { RunInfo } from "../wire";

/** Return the name that distinguishes a run from its relatives: its label, or else its first action after the fork. */
export function branchName(run: Pick<RunInfo, "label" | "name" | "parent" | "forked_at" | "injected">): string {
  if (run.label) return run.label;
  if (run.parent === null || run.forked_at === null) return run.name;
  return run.injected.find(({ tick }) => tick >= run.forked_at!)?.words ?? `tick ${run.forked_at}`;
}

/**
 * Return the oldest ancestor that `run` continues past its last tick, or null. That ancestor's grade counts for `run`.
 */
export function continuedRun(run: RunInfo, family: readonly RunInfo[]): RunInfo | null {
  const parentOf = ({ parent }: RunInfo) => family.find(({ id }) => id === parent);
  let [found, shared]: [RunInfo | null, number] = [null, run.forked_at ?? 0];
  for (let ancestor = parentOf(run); ancestor; ancestor = parentOf(ancestor)) {
    if (shared >= ancestor.ticks) found = ancestor;
    shared = Math.min(shared, ancestor.forked_at ?? 0);
  }
  return found;
}
