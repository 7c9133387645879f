/** Helpers for the tools that inspect a student's C++ code: the variables panel, compiler warnings and the debugger. */
import type { Run } from "../run/run.svelte";

/** Whether the run has C++ code that can be inspected. This needs a server, so it is false on a saved HTML page. */
export const canInspectCpp = (run: Run): boolean => run.node?.language === "C++" && run.canAnswer("why", "debug");

/** Return the `ringscope debug` options that stop the debugger when `peer` takes its turn in `tick`. */
export const debugOptionsForTurn = (tick: number, peer: number): string => `--tick ${tick} --peer ${peer}`;
