/** Decides when the effects of a user's action are over, so that a run that was paused can pause again. */
import type { ActionInfo, PropertyChange, RunGrade } from "../wire";
import { expectationsWith } from "./expectations";
import { propertiesAt } from "./history";
import type { RunModel } from "./runModel";
import { checksOf, scoreOf, stateOf } from "./score";

/**
 * Return how many ticks a fault needs to show its effect: `t_cleanup` to remove a silent peer, plus time to copy keys.
 */
export const patienceOf = ({ t_cleanup }: { t_cleanup: number }): number => t_cleanup + 10;
/** The minimum number of ticks to wait after a fault, because an operation may still time out. */
const MIN_TICKS = 10;
/** We stop waiting for recovery after this many times the result of `patienceOf`. */
const MAX_PATIENCES = 4;

/**
 * Return the first snapshot in which the group has settled after a fault in tick `last`, or null if none up to `now`.
 *
 * The group has settled when the fault has had up to `patience` ticks to show its effect, and no checked property is
 * still undecided. After `MAX_PATIENCES * patience` ticks, it counts as settled in any case.
 */
export function settledAt(
  last: number,
  properties: readonly PropertyChange[],
  patience: number,
  now: number,
): number | null {
  const [earliest, latest] = [last + MIN_TICKS, last + MAX_PATIENCES * patience];
  const changes = properties.filter(({ tick, kind }) => tick > last && tick < latest && kind !== "unchecked");
  // Once the member lists are wrong, the fault has taken effect, so we need not wait the full `patience`.
  const effectTick =
    changes.find(({ name, standing }) => name === "completeness" && standing === "open")?.tick ?? Infinity;
  const since = Math.max(earliest, Math.min(effectTick, last + patience));
  const candidates = [since, ...new Set(changes.map(({ tick }) => tick).filter((tick) => tick > since))];
  const settled = candidates.find(
    (tick) =>
      tick <= now &&
      propertiesAt(properties, tick).every(({ standing, isUntested }) => standing !== "open" || isUntested),
  );
  return settled ?? (latest <= now ? latest : null);
}

/**
 * Return the tick of the first failure at or after tick `since`, or null if there is none.
 *
 * A failure is a broken guarantee or a failed check. A check that does not apply counts only if the faults have done
 * harm.
 */
export function failureSince(since: number, grade: RunGrade | null): number | null {
  const report = grade?.tolerance;
  const isHarmed = report?.result === "broken" || report?.result === "beyond_limits";
  const lost = checksOf(grade).flatMap((check) => {
    const tick = check.result_at ?? check.tick;
    if (tick === null) return [];
    if (stateOf(check) === "failed") return tick;
    return isHarmed && stateOf(check) === "inapplicable" ? Math.max(tick, report.tick ?? tick) : [];
  });
  const broken = report?.result === "broken" && report.tick !== null ? [report.tick] : [];
  const unmet = expectationsWith(grade, false).flatMap(({ result_at }) => result_at ?? []);
  const ticks = [...lost, ...unmet, ...broken].filter((tick) => tick >= since);
  return ticks.length ? Math.min(...ticks) : null;
}

/**
 * Return whether the effects of an injected action are over.
 *
 * For an operation, that is when it has ended. For a fault, it is at the first failure, or else when the group has
 * recovered and all checks have a result.
 */
export function isPlayedOut({ tick, until, is_fault }: ActionInfo, model: RunModel): boolean {
  const { live, info, operations, properties, grade } = model;
  if (!live || !info) return false;
  if (!is_fault)
    return live.tick > tick + 1 && operations.every(({ started, ended }) => started !== tick || ended !== null);
  if (typeof grade?.audit_progress === "number") return false;
  if (grade && grade.tick <= live.tick && failureSince(tick, grade) !== null) return true;
  if (scoreOf(grade)?.open) return false;
  const patience = patienceOf(info);
  const isRecovering = grade?.tolerance?.faults.at(-1)?.is_recovering;
  // A fault that ends by itself always gets an answer. Another fault may stay undecided until the user ends it.
  if (isRecovering && (until !== null || live.tick < tick + MAX_PATIENCES * patience)) return false;
  return settledAt(tick, properties, patience, live.tick) !== null;
}
