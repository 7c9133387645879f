/** What a run hands to the branch that the page opens next, so that the page does not go blank in between. */
import type { ActionInfo, RunGrade, RunInfo, Snapshot } from "../wire";
import { operationsAt } from "./history";
import { emptyModel, type RunModel } from "./runModel";

export interface BranchStart {
  /** Shown until the first frame of the branch arrives. */
  readonly model: RunModel;
  /** See `Playback`. */
  readonly awaited: ActionInfo | null;
}

/** Return the model of a branch: the past that it shares with `parent`, and the snapshot and grade at the fork. */
export function modelOfBranch(
  parent: RunModel,
  info: RunInfo,
  live: Snapshot | null,
  grade: RunGrade | null,
): RunModel {
  const fork = info.forked_at ?? 0;
  const shared = <T extends { tick: number }>(all: readonly T[]) => all.filter(({ tick }) => tick < fork);
  return {
    ...emptyModel(info.id),
    info,
    // The cursor may have moved on while the branch was made.
    live: live && live.tick <= fork ? live : null,
    grade: grade && grade.tick <= fork ? grade : null,
    marks: shared(parent.marks),
    properties: shared(parent.properties),
    operations: operationsAt(parent.operations, fork),
    attributes: shared(parent.attributes),
    output: shared(parent.output),
  };
}

/** The router stands between the two runs and carries only a URL, so the start waits here. */
let waiting: BranchStart | null = null;

export function leaveBranchStart(start: BranchStart): void {
  waiting = start;
}

/** Return the start that was left for `run`; null: there is none. Any other is dropped. */
export function takeBranchStart(run: string): BranchStart | null {
  const start = waiting?.model.run === run ? waiting : null;
  waiting = null;
  return start;
}
