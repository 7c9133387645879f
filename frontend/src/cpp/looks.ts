/** Helpers for the tools that inspect a student's C++ code: the variables panel, compiler warnings and the debugger. */
import type { Run } from "../run/run.svelte";
import type { Variables } from "../wire";

/** Whether the run has C++ code that can be inspected. This needs a server, so it is false on a saved HTML page. */
export const canInspectCpp = (run: Run): boolean => run.node?.language === "C++" && run.canAnswer("why", "debug");

/** Return the `ringscope debug` options that stop the debugger when `peer` takes its turn in `tick`. */
export const debugOptionsForTurn = (tick: number, peer: number): string => `--tick ${tick} --peer ${peer}`;

/**
 * Return the last `answer` if the panel of `peer` may show it in snapshot `after`, or else null.
 *
 * An answer can take seconds. While the cursor moves, each one is a little behind, so an earlier tick has to do.
 */
export function variablesToShow(
  answer: Variables | null,
  peer: number,
  after: number,
  isMoving: boolean,
): Variables | null {
  if (answer?.peer !== peer) return null;
  return answer.after === after || (isMoving && answer.after < after) ? answer : null;
}
