/** The state and the points of each check in a grade. Rows, total and headline all use these, so they always agree. */
import type { Check, RunGrade } from "../wire";

/** A check is "inapplicable" if it has failed because the user's action changed what it assumes. */
export type CheckState = "pending" | "passed" | "failed" | "inapplicable";

/** The points of the checks that apply. `won + lost + open` equals `max`. */
export interface Score {
  readonly won: number;
  readonly lost: number;
  /** The points of the pending checks. */
  readonly open: number;
  readonly max: number;
  /** The number of checks that do not apply. They neither earn nor cost points. */
  readonly inapplicable: number;
}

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

/** Return the points that a check's row shows. The server awards no points while a result is provisional. */
export function pointsOf(check: Check): number {
  if (stateOf(check) === "pending") return 0;
  if (check.passed !== null) return check.points;
  return check.provisional ? check.max : (check.provisional_points ?? 0);
}

/** Return the sum of the rows of both assignments, or null if the grade has no checks. */
export function scoreOf(grade: RunGrade | null): Score | null {
  const checks = checksOf(grade);
  if (!checks.length) return null;
  const applying = checks.filter((check) => stateOf(check) !== "inapplicable");
  const sum = (points: (check: Check) => number) => applying.reduce((total, check) => total + points(check), 0);
  const missing = (state: CheckState) => sum((check) => (stateOf(check) === state ? check.max - pointsOf(check) : 0));
  return {
    won: sum(pointsOf),
    lost: missing("failed"),
    open: missing("pending"),
    max: sum(({ max }) => max),
    inapplicable: checks.length - applying.length,
  };
}

/** Return whether a test that starts in `tick` has no result yet. Without a grade, no test has one. */
export const isTestPending = (grade: RunGrade | null, tick: number): boolean =>
  !grade || checksOf(grade).some((check) => check.starts_at === tick && stateOf(check) === "pending");

/** Return a check's title without the name of its membership test, for a list that shows only that test. */
export function shortTitleOf({ id, title }: Check): string {
  if (!/^(single|multi|drop)\./.test(id)) return title;
  return title.replace(/^[^:]*: (.)/, (_, first: string) => first.toUpperCase());
}
