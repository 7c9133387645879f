/** The state of each `EXPECT` line of a scenario, and the headlines that sum them up while the run plays. */
import type { Check, RunGrade } from "../wire";
import type { Headline } from "./headline";
import { plural } from "./phrasing";
import { reportIn } from "./survival";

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

/** Return the expectations whose result is `passed`, the earliest first. Null stands for "not decided". */
export function expectationsWith(grade: RunGrade | null, passed: boolean | null): Check[] {
  const found = expectationsOf(grade).filter((check) => !isOpen(check) && check.passed === passed);
  return found.sort((a, b) => tickOfExpectation(a) - tickOfExpectation(b));
}

/**
 * Return whether damage must not look like a failure, because the scenario's author has said what is right.
 *
 * That ends only if Ringscope finds a bug, which fails the run whatever it expects.
 */
export const isDamageAllowed = (grade: RunGrade | null): boolean =>
  expectationsOf(grade).length > 0 && reportIn(grade)?.result !== "broken";

/** Return a headline about the first failed expectation, or null if none has failed. */
export function describeFailedExpectation(grade: RunGrade | null): Headline | null {
  const [first] = expectationsWith(grade, false);
  if (!first) return null;
  return {
    text: `The expectation in line ${first.expectation!.line} has failed.`,
    detail: first.reason,
    tone: "bad",
    tick: tickOfExpectation(first),
    why: whyExpectation(first),
  };
}

/** Return a headline that counts the expectations that have held, or null if the scenario has none. */
export function describeExpectations(grade: RunGrade | null): Headline | null {
  const all = expectationsOf(grade);
  if (!all.length) return null;
  const text = `The run has met ${expectationsWith(grade, true).length} of ${plural(all.length, "expectation")} so far.`;
  return { text, tone: "plain", isTest: true, isOver: true };
}
