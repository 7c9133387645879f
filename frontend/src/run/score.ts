/** The state of each check in a grade, and the grade's total as the server has added it up. */
import type { Check, RunGrade } from "../wire";
import { expectationsOf, isOpen } from "./expectations";

/** A check is "inapplicable" if it has failed because the user's action changed what it assumes. */
export type CheckState = "pending" | "passed" | "failed" | "inapplicable";

/** The server's total `won` of `max`. It counts all checks, as the course's script does. */
export interface Score {
  readonly won: number;
  readonly max: number;
  /** The points that the pending checks can still earn. */
  readonly open: number;
}

/** Return the course's checks. For the scenario's own checks, see `expectationsOf`. */
export const checksOf = (grade: RunGrade | null): Check[] => (grade ? [...grade.mp1.checks, ...grade.mp2.checks] : []);

/** Return the state of a check. A provisional result counts like a final one. */
export function stateOf({ passed, provisional, changed_premise, applies, starts_at, result_at }: Check): CheckState {
  // Before a test has ended, the course's rule can mistake an action of the user for that test.
  if (typeof starts_at === "number" && result_at === null) return "pending";
  const result = passed ?? provisional ?? null;
  if (result === null) return "pending";
  if (result) return "passed";
  // In a grade that release 0.14 has given, such a check still applies, and has failed the run.
  return changed_premise && !applies ? "inapplicable" : "failed";
}

export const checksIn = (grade: RunGrade | null, state: CheckState): Check[] =>
  checksOf(grade).filter((check) => stateOf(check) === state);

/** Return the total of both assignments and of the expectations, or null if the grade has no checks. */
export function scoreOf(grade: RunGrade | null): Score | null {
  if (!grade || !(checksOf(grade).length || expectationsOf(grade).length)) return null;
  const open = checksIn(grade, "pending").reduce((sum, { max, points }) => sum + max - points, 0);
  const stated = scoreOfExpectations(grade);
  return {
    won: grade.mp1.total + grade.mp2.total + stated.won,
    max: grade.mp1.max + grade.mp2.max + stated.max,
    open: open + stated.open,
  };
}

/** The points need all expectations, so they are only open while each expectation has passed or is open. */
function scoreOfExpectations(grade: RunGrade): Score {
  const checks = expectationsOf(grade);
  if (!checks.length) return { won: 0, max: 0, open: 0 };
  const { total, max } = grade.expectations;
  const canPass = !grade.final && checks.every((check) => check.passed || isOpen(check));
  return { won: total, max, open: canPass ? max - total : 0 };
}

/** Return whether a test that starts in `tick` has no result yet. Without a grade, no test has one. */
export const isTestPending = (grade: RunGrade | null, tick: number): boolean =>
  !grade ||
  checksOf(grade).some((check) => check.starts_at === tick && stateOf(check) === "pending") ||
  expectationsOf(grade).some((check) => check.starts_at === tick && isOpen(check));

/** Return whether a check of the course or an expectation has failed. */
export const hasFailedCheck = (grade: RunGrade | null): boolean =>
  checksIn(grade, "failed").length > 0 || expectationsOf(grade).some(({ passed }) => passed === false);

/** Return a check's title without the name of its membership test, for a list that shows only that test. */
export function shortTitleOf({ id, title }: Check): string {
  if (!/^(single|multi|drop)\./.test(id)) return title;
  return title.replace(/^[^:]*: (.)/, (_, first: string) => first.toUpperCase());
}
