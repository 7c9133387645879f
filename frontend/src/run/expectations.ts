/** The state of each `EXPECT` line of a scenario. */
import type { Check, RunGrade } from "../wire";

/** An expectation is "undecided" if it could not be evaluated. Unlike a pending one, it will never have a result. */
export type ExpectationState = "pending" | "running" | "passed" | "failed" | "undecided";

/** A grade that an earlier release has saved in a page has no section for expectations. */
export const expectationsOf = (grade: RunGrade | null): readonly Check[] => grade?.expectations?.checks ?? [];

/** Return whether the state of an expectation can still change. */
export const isOpen = ({ passed, result_at }: Check): boolean => passed === null && result_at === null;

/** Return the state of an expectation after `ticksRun` ticks. */
export function expectationState(check: Check, ticksRun: number): ExpectationState {
  if (isOpen(check)) return check.starts_at! < ticksRun ? "running" : "pending";
  if (check.passed === null) return "undecided";
  return check.passed ? "passed" : "failed";
}

/** Return the tick of an expectation's result, or of its start while it has no result. */
export const tickOfExpectation = ({ result_at, starts_at }: Check): number => result_at ?? starts_at!;

/** The question omits the scenario's name, so it is also valid in a branch, and needs no URL encoding. */
export const whyExpectation = ({ expectation }: Check): string => `check=line-${expectation!.line}`;

/** Return the expectations whose result is `passed`. */
export const expectationsWith = (grade: RunGrade | null, passed: boolean): Check[] =>
  expectationsOf(grade).filter((check) => check.passed === passed);
