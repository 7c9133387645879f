/**
 * Chooses the lines of the status bar. They depend only on the run's state at the cursor.
 *
 * The bar tells the story of the course's test. The answers for the user's faults stand beside it (survival.ts). The
 * leading line is the first of these that exists:
 *
 * 1. Damaged keys (damage.ts).
 * 2. A bug that the answer on faults has found, unless another line reports a failure.
 * 3. The verdict, or the checks that have failed (results.ts).
 * 4. A problem (headline.ts).
 * 5. The course's current test (testHeadline.ts).
 *
 * If damage or a problem leads, the current test or the verdict becomes its second line.
 */
import type { OperationView, RunGrade, Snapshot } from "../wire";
import { type Damage, damageHeadlines } from "./damage";
import { type Headline, isTrouble } from "./headline";
import type { PropertyRow } from "./history";
import { failedChecks, type Judged, passedChecks, verdictOf, withVerdict } from "./results";
import { scoreOf } from "./score";
import { describeSurvival, findLeadingReport, reportIn, withSurvival } from "./survival";
import { describeCurrentTest } from "./testHeadline";

export interface StatusInput extends Judged {
  readonly shown: Snapshot;
  readonly operations: readonly OperationView[];
  readonly rows: readonly PropertyRow[];
  readonly headlines: readonly Headline[];
  readonly damage: Damage;
  /** The grade of the snapshot `shown`. */
  readonly grade: RunGrade | null;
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
  // The copies that remain may be in order, but "All is well" is not true while keys are damaged.
  const headlines = input.headlines.filter(({ tone }) => tone !== "good" || !input.damage.keys.size);
  const { lines, story } = tellStory({ ...input, headlines });
  const [first, ...rest] = withHarm(lines, input);
  if (!first) return [];
  if (!story || first === story) return [first, ...rest];
  return [{ ...first, test: story }, ...rest.filter((line) => line !== story)];
}

/** Return the lines on the run itself. `story` is the one among them that tells how far the course's test is. */
function tellStory(input: StatusInput): { lines: readonly Headline[]; story: Headline | null } {
  const { shown, operations, headlines, grade, subject } = input;
  if (input.hasEnded) {
    const verdict = describeEnd(input);
    return { lines: withVerdict(verdict, headlines), story: verdict };
  }
  // The grade of a replayed log belongs to the end of the log.
  const canPass = grade && grade.tick <= shown.tick && headlines.every(({ tone }) => tone !== "bad");
  const passed = canPass && !input.hasObstacle ? passedChecks(grade, subject) : null;
  if (passed) {
    // A pass does not hide what a user's later fault does to the clients.
    const harm = grade?.tolerance ? headlines.filter(isTrouble) : [];
    const others = headlines.filter((line) => !harm.includes(line));
    return { lines: [...harm, ...withVerdict(passed, others)], story: passed };
  }
  const test = describeCurrentTest(grade, shown, operations);
  return { lines: withVerdict(failedChecks(grade), afterTrouble(test, headlines)), story: test };
}

/** Return `lines`, with the line on the `test` after the problems. */
function afterTrouble(test: Headline | null, lines: readonly Headline[]): readonly Headline[] {
  if (!test) return lines;
  return [...lines.filter(isTrouble), test, ...lines.filter((line) => !isTrouble(line))];
}

function describeEnd(input: StatusInput): Headline {
  const { grade, operations, rows, subject } = input;
  let verdict = verdictOf(grade, operations, input, rows, subject);
  if (input.hasObstacle && verdict.tone !== "bad" && grade?.final && scoreOf(grade))
    verdict = { text: `${subject || "Finished"}: the points are not confirmed.`, tone: "doubtful" };
  const report = grade?.verdict?.tolerance;
  // The user's faults have their own answers beside the verdict.
  const isSecondLine = report && input.hasOwnFaults && !report.faults.length && !findLeadingReport(grade);
  return isSecondLine ? withSurvival(verdict, report) : verdict;
}

/** Return `lines` after the damaged keys, and after the answer on faults if that must lead. */
function withHarm(lines: readonly Headline[], input: StatusInput): readonly Headline[] {
  const isBug = reportIn(input.grade)?.result === "broken" || lines.some(isViolationOfData);
  const damaged = damageHeadlines(input.damage, isBug ? "bad" : "doubtful");
  // An error in the user's code may explain everything else, so it leads. The damage is then its second line.
  const errors = lines.filter(isError).map((error) => (damaged[0] ? { ...error, detail: damaged[0].text } : error));
  const others = lines.filter((line) => !isError(line));
  const hasRedLead = [...errors, ...damaged, ...others][0]?.tone === "bad";
  return [...errors, ...damaged, ...describeLeadingAnswer(input, hasRedLead), ...others];
}

function describeLeadingAnswer({ grade, rows, headlines }: StatusInput, hasRedLead: boolean): Headline[] {
  const report = findLeadingReport(grade);
  if (!report) return [];
  const answer = describeSurvival(report, rows, headlines);
  const isOnCard = report.faults.at(-1)?.headline === report.headline;
  if (!isOnCard) return [answer];
  return hasRedLead ? [] : [{ ...answer, text: `${report.headline}.`, detail: "" }];
}

const isError = ({ covers = [] }: Headline): boolean => covers.includes("code");

const isViolationOfData = ({ tone, covers = [] }: Headline): boolean =>
  tone === "bad" && (covers.includes("durability") || covers.includes("consistency"));
