/**
 * Chooses the lines of the status bar. They depend only on the run's state at the cursor.
 *
 * The leading line is the first of these that exists:
 *
 * 1. After a user's fault, whether the system has survived (survival.ts).
 * 2. The verdict, or the checks that have failed (results.ts).
 * 3. A problem (headline.ts).
 * 4. The course's current test (testHeadline.ts).
 */
import type { OperationView, RunGrade, Snapshot, ToleranceReport } from "../wire";
import { type Headline, isTrouble } from "./headline";
import type { PropertyRow } from "./history";
import { failedChecks, type Judged, passedChecks, verdictOf, withVerdict } from "./results";
import { scoreOf } from "./score";
import { describeEachFault, describeSurvival, findLeadingReport, withSurvival } from "./survival";
import { describeCurrentTest } from "./testHeadline";

export interface StatusInput extends Judged {
  readonly shown: Snapshot;
  readonly operations: readonly OperationView[];
  readonly rows: readonly PropertyRow[];
  readonly headlines: readonly Headline[];
  /** The grade of the snapshot `shown`. */
  readonly grade: RunGrade | null;
  /** The final grade of the graded part, if `shown` is past its end. Its points count instead of those in `grade`. */
  readonly keptGrade: RunGrade | null;
  readonly hasEnded: boolean;
  /** Whether the scenario has faults, and is not a test of the course. */
  readonly hasOwnFaults: boolean;
  /** The name of the tested code, to start a verdict with. It may be empty. */
  readonly subject: string;
  /** Whether the course may not give this code its points, because of an obstacle to submission. */
  readonly hasObstacle?: boolean;
}

/** Return the lines of the status bar, with the leading line first. */
export function statusLines(input: StatusInput): readonly Headline[] {
  const { shown, operations, rows, headlines, grade, keptGrade, subject } = input;
  const leading = findLeadingReport(grade);
  if (leading) return linesAfterFault(leading, input);
  // The final verdict covers the whole run, so we omit it if its points differ from those in `keptGrade`.
  if (input.hasEnded && (!keptGrade || scoreOf(grade)?.won === scoreOf(keptGrade)?.won)) {
    const found = verdictOf(grade, operations, input, rows, subject);
    const score = input.hasObstacle && found.tone !== "bad" && grade?.final && scoreOf(grade);
    const verdict: Headline = score
      ? { text: `${subject || "Finished"}: ${score.won} of ${score.max} points, not confirmed.`, tone: "doubtful" }
      : found;
    const report = grade?.verdict?.tolerance;
    const [first, ...rest] = withVerdict(verdict, headlines);
    return [report && input.hasOwnFaults ? withSurvival(first!, report) : first!, ...rest];
  }
  if (keptGrade) return headlines;
  // The grade of a replayed log belongs to the end of the log.
  const canPass = grade && grade.tick <= shown.tick && headlines.every(({ tone }) => tone !== "bad");
  const result = failedChecks(grade) ?? (canPass && !input.hasObstacle ? passedChecks(grade, subject) : null);
  if (result) return withVerdict(result, headlines);
  const test = describeCurrentTest(grade, shown, operations);
  if (!test) return headlines;
  return [...headlines.filter(isTrouble), test, ...headlines.filter((line) => !isTrouble(line))];
}

function linesAfterFault(report: ToleranceReport, { rows, headlines, grade, keptGrade }: StatusInput): Headline[] {
  const answer = describeSurvival(report, rows, headlines);
  const failed = failedChecks(keptGrade ?? grade, keptGrade?.tick);
  const faults = describeEachFault(report);
  if (!failed) return [answer, ...faults, ...headlines];
  // A green bar would hide a check that has failed through the code's own fault.
  const tone = answer.tone === "good" ? "plain" : answer.tone;
  return [{ why: failed.why!, ...answer, tone }, ...faults, failed, ...headlines];
}
