/** The texts of a check's row, and where a click on it goes. `ticksRun` is the `tick` of the check's grade. */
import { type CheckState, stateOf } from "../../run/score";
import type { Check } from "../../wire";

/** Each state as screen readers announce it. */
export const STATE_WORDS: Readonly<Record<CheckState, string>> = {
  pending: "pending",
  passed: "passed",
  failed: "failed",
  inapplicable: "does not apply",
};

const hasStarted = ({ starts_at }: Check, ticksRun: number): boolean => (starts_at ?? Infinity) < ticksRun;

/** Return whether the test of a check has started, but has no result yet. */
export const isRunning = (check: Check, ticksRun: number): boolean =>
  stateOf(check) === "pending" && hasStarted(check, ticksRun);

/** Return the full description of a check's state, in sentences. */
export function detailsOf(check: Check, ticksRun: number): string {
  const { reason, starts_at = null, closes_at, passed, changed_premise } = check;
  const state = stateOf(check);
  if (state === "pending") {
    if (starts_at === null) return reason;
    return hasStarted(check, ticksRun) ? `Running since tick ${starts_at}.` : `Starts at tick ${starts_at}.`;
  }
  const premise = state === "inapplicable" ? `This check ${changed_premise}, so it does not apply to this run. ` : "";
  const caveat = passed === null ? ` The result can still change until tick ${closes_at}.` : "";
  return premise + reason + caveat;
}

/**
 * Return the tick that shows a check's test: that of its result, or of its start if it has no result within the test.
 *
 * The check of a replayed log has neither, but it has the tick of its evidence.
 */
export function destinationOf({ starts_at = null, result_at, closes_at, tick }: Check): number | null {
  if (starts_at === null) return tick;
  return result_at !== null && result_at <= closes_at! ? result_at : starts_at;
}
