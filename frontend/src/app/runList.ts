/** Arranges the runs for the list on the start page: filters them, and folds the branches of each run. */
import { runTitle } from "../run/family";
import type { RunInfo } from "../wire";

export interface RunRow {
  readonly run: RunInfo;
  /** Whether the row stands below a newer run of the same family. */
  readonly isIndented: boolean;
  /** In the last row of a family that can be folded, the id of its original run and the number of foldable rows. */
  readonly fold?: { readonly family: string; readonly count: number };
}

/** Return the runs that have every word of `query` in their title, code, actions, seed or id. Case is ignored. */
export function filterRuns(runs: readonly RunInfo[], query: string): RunInfo[] {
  const words = query.toLowerCase().split(/\s+/);
  return runs.filter((run) => {
    const actions = run.injected.flatMap(({ words, text }) => [words, text]);
    const text = [run.name, runTitle(run), run.node?.source, ...actions, `seed ${run.seed}`].join(" ").toLowerCase();
    // A part of an id would match short words by chance.
    return words.every((word) => text.includes(word) || word === run.id || word === run.run_id);
  });
}

/**
 * Return the rows for `runs`, which are newest first. The runs of a family stand together.
 *
 * Every *Undo* makes a branch. So a family shows only its newest run and its original, unless the id of its original is
 * in `unfolded`.
 */
export function listRows(runs: readonly RunInfo[], unfolded: ReadonlySet<string>): RunRow[] {
  const originals = new Map<string | null, string>();
  // One pass is enough, because a branch is newer than its parent.
  for (const { id, parent } of runs.toReversed()) originals.set(id, originals.get(parent) ?? id);
  const families = new Map<string, RunInfo[]>();
  for (const run of runs) {
    const family = originals.get(run.id)!;
    if (!families.has(family)) families.set(family, []);
    families.get(family)!.push(run);
  }
  return [...families].flatMap(([family, members]) => {
    const count = members.length - 2;
    const shown = count > 0 && !unfolded.has(family) ? [members[0]!, members.at(-1)!] : members;
    return shown.map((run, index) => ({
      run,
      isIndented: index > 0,
      ...(count > 0 && run.id === family ? { fold: { family, count } } : {}),
    }));
  });
}
