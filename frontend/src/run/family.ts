/** Helpers for a run's family, which is the original run and all branches that descend from it. */
import type { RunInfo } from "../wire";

/** Return the name that distinguishes a run from its relatives: its label, or else its first action after the fork. */
export function branchName(run: Pick<RunInfo, "label" | "name" | "parent" | "forked_at" | "injected">): string {
  if (run.label) return run.label;
  if (run.parent === null || run.forked_at === null) return run.name;
  return run.injected.find(({ tick }) => tick >= run.forked_at!)?.words ?? `tick ${run.forked_at}`;
}
