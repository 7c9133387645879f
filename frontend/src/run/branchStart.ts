/** Passes initial data from a run to its new branch, so that the page does not go blank while the branch loads. */
import type { ActionInfo, FaultPeriod, RunGrade, RunInfo, Snapshot } from "../wire";
import { operationsAt } from "./history";
import { emptyModel, type RunModel } from "./runModel";

export interface BranchStart {
  /** The model to show until the first frame of the branch arrives. */
  readonly model: RunModel;
  /** The injected action after whose effects the branch should pause, if any. */
  readonly awaited: ActionInfo | null;
}

/** Return a branch's initial model: the history that it shares with `parent`, and the snapshot and grade to show. */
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
    // The cursor may have moved past the fork while the branch was being created.
    live: live && live.tick <= fork ? live : null,
    grade: grade && grade.tick <= fork ? grade : null,
    marks: shared(parent.marks),
    properties: shared(parent.properties),
    operations: operationsAt(parent.operations, fork),
    attributes: shared(parent.attributes),
    output: shared(parent.output),
    damage: shared(parent.damage),
    faultPeriods: parent.faultPeriods.filter(({ began }) => began < fork).map((period) => periodBefore(period, fork)),
  };
}

/** Return `period` as it was known before the tick `fork`. */
function periodBefore(period: FaultPeriod, fork: number): FaultPeriod {
  if (period.ended !== null && period.ended < fork) return period;
  const wasSuspected = period.suspected !== null && period.suspected < fork;
  return { ...period, ended: null, ending: "", suspected: wasSuspected ? period.suspected : null };
}

/** The router only passes a URL from one run to the next, so the data is kept here in between. */
let waiting: BranchStart | null = null;

/** Store the initial data of a branch until the branch's `Run` calls `takeBranchStart`. */
export function leaveBranchStart(start: BranchStart): void {
  waiting = start;
}

/** Clear the stored initial data, and return it if it belongs to the run with id `run`. Otherwise return null. */
export function takeBranchStart(run: string): BranchStart | null {
  const start = waiting?.model.run === run ? waiting : null;
  waiting = null;
  return start;
}
