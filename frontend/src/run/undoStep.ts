/** Finds the step that *Undo* takes back. A step is one click, or one line that the user added to the scenario. */
import type { ActionInfo, RunInfo, ToleranceReport } from "../wire";

/** Return the line of an action as in a scenario, such as `AT 120 FAIL 3`. */
export const atLineOf = ({ tick, text }: ActionInfo): string => `AT ${tick} ${text}`;

/**
 * For the last line of each click, the lines of that click. "Restart peers 2 and 3" has two, for example.
 *
 * A run does not record which of its actions were sent together. So after a reload, each line is a step of its own.
 */
const clicks = new Map<string, readonly string[]>();

/** Remember that one click has injected `actions`. */
export function rememberClick(actions: readonly ActionInfo[]): void {
  const lines = actions.map(atLineOf);
  if (lines.length) clicks.set(lines.at(-1)!, lines);
}

/** Return the actions of the last step in `actions`, which must be in order of time. It is empty if there are none. */
export function lastStepOf(actions: readonly ActionInfo[]): readonly ActionInfo[] {
  if (!actions.length) return [];
  const lines = clicks.get(atLineOf(actions.at(-1)!)) ?? [];
  const isOneClick = lines.length > 1 && actions.slice(-lines.length).map(atLineOf).join() === lines.join();
  return actions.slice(isOneClick ? -lines.length : -1);
}

/** Return the user's faults in order of time: those that were injected, and those of the text that `report` names. */
export function listUserFaults({ faults, injected }: RunInfo, report: ToleranceReport | null): ActionInfo[] {
  const answeredLines = new Set(report?.faults.flatMap(({ lines }) => lines));
  const written = faults.filter((fault) => answeredLines.has(atLineOf(fault)));
  // Within a tick, the lines of the text take effect first.
  return [...written, ...injected.filter(({ is_fault }) => is_fault)].sort((a, b) => a.tick - b.tick);
}
