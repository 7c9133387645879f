/** Helpers for a run's family, which is the original run and all branches that descend from it. */
import type { RunInfo } from "../wire";

/** Return the name that distinguishes a run from its relatives: its label, or else its first action after the fork. */
export function branchName(run: Pick<RunInfo, "label" | "name" | "parent" | "forked_at" | "injected">): string {
  if (run.label) return run.label;
  if (run.parent === null || run.forked_at === null) return run.name;
  return run.injected.find(({ tick }) => tick >= run.forked_at!)?.words ?? `tick ${run.forked_at}`;
}

/** Return the scenario's name and the run's label, as in "read, without DROP 0.3". A lesson's label stands alone. */
export function runTitle({ name, label, of_lesson }: Pick<RunInfo, "name" | "label" | "of_lesson">): string {
  if (!label) return name;
  return of_lesson || label === name ? label : `${name}, ${label}`;
}

/** Like `runTitle`, but a branch without a label is described by `branchName`. */
export const branchTitle = (run: RunInfo): string => runTitle({ ...run, label: branchName(run) });
