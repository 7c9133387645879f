/** The state of each check in a grade, and the grade's total as the server has added it up. */
import type { Check, RunGrade } from "../wire";

/** A check is "inapplicable" if it has failed because the user's action changed what it assumes. */
export type CheckState = "pending" | "passed" | "failed" | "inapplicable";

/** The server's total `won` of `max`. It counts all checks, as the course's script does. */
export interface Score {
  readonly won: number;
  readonly max: number;
  /** The points that the pending checks can still earn. */
  readonly open: number;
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

export const checksIn = (grade: RunGrade | null, state: CheckState): Check[] =>
  checksOf(grade).filter((check) => stateOf(check) === state);

/** Return the total of both assignments, or null if the grade has no checks. */
export function scoreOf(grade: RunGrade | null): Score | null {
  if (!grade || !checksOf(grade).length) return null;
  const open = checksIn(grade, "pending").reduce((sum, { max, points }) => sum + max - points, 0);
  return { won: grade.mp1.total + grade.mp2.total, max: grade.mp1.max + grade.mp2.max, open };
}

/** Return whether a test that starts in `tick` has no result yet. Without a grade, no test has one. */
export const isTestPending = (grade: RunGrade | null, tick: number): boolean =>
  !grade || checksOf(grade).some((check) => check.starts_at === tick && stateOf(check) === "pending");

/** Return a check's title without the name of its membership test, for a list that shows only that test. */
export function shortTitleOf({ id, title }: Check): string {
  if (!/^(single|multi|drop)\./.test(id)) return title;
  return title.replace(/^[^:]*: (.)/, (_, first: string) => first.toUpperCase());
}
