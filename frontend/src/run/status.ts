/**
 * Chooses the lines of the status bar. They depend only on the run's state at the cursor.
 *
 * At the end of a run, its result leads (runResult.ts). Until then, the bar tells the story of the course's test, and
 * the answers for the user's faults stand beside it (survival.ts). The leading line is the first of these that exists:
 *
 * 1. Damaged keys (damage.ts).
 * 2. A bug that the answer on faults has found, unless another line reports a failure.
 * 3. The checks that have failed, or that all have passed (results.ts).
 * 4. A problem (headline.ts).
 * 5. The course's current test (testHeadline.ts).
 *
 * If damage or a problem leads, the line on the test or the checks becomes its second line.
 */
import type { OperationView, RunGrade, Snapshot } from "../wire";
import { type Damage, damageHeadlines } from "./damage";
import { type Headline, isTrouble } from "./headline";
import type { PropertyRow } from "./history";
import { describeEndWithoutResult, failedChecks, passedChecks, withVerdict } from "./results";
import type { RunResult } from "./runResult";
import { describeSurvival, reportIn } from "./survival";
import { describeCurrentTest } from "./testHeadline";

export interface StatusInput {
  readonly shown: Snapshot;
  readonly operations: readonly OperationView[];
  readonly rows: readonly PropertyRow[];
  readonly headlines: readonly Headline[];
  readonly damage: Damage;
  /** The grade of the snapshot `shown`. */
  readonly grade: RunGrade | null;
  readonly hasEnded: boolean;
  /** The result of the run, if `shown` is its last snapshot and the result has arrived. */
  readonly result: RunResult | null;
  /** The name of the tested code, to start a sentence with. It may be empty. */
  readonly subject: string;
  /** Whether the course may not give this code its points, because of an obstacle to submission. */
  readonly hasObstacle?: boolean;
}

/** Return the lines of the status bar, with the leading line first. */
export function statusLines(input: StatusInput): readonly Headline[] {
  if (input.result) {
    const problems = input.headlines.filter(({ tone }) => tone !== "good");
    return [input.result, ...describeDamagedKeys(problems, input), ...problems];
  }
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
    const verdict = describeEndWithoutResult(grade, subject);
    return { lines: withVerdict(verdict, headlines), story: verdict };
  }
  // The grade of a replayed log belongs to the end of the log.
  const canPass = grade && grade.tick <= shown.tick && headlines.every(({ tone }) => tone !== "bad");
  const isDamaged = input.damage.keys.size > 0;
  const passed = canPass && !input.hasObstacle && !isDamaged ? passedChecks(grade, subject) : null;
  if (passed) {
    // A pass does not hide what a user's later fault does to the clients.
    const harm = grade?.tolerance ? headlines.filter(isTrouble) : [];
    const others = headlines.filter((line) => !harm.includes(line));
    return { lines: [...harm, ...withVerdict(passed, others)], story: passed };
  }
  let test = describeCurrentTest(grade, shown, operations);
  // Beside damaged keys, "Passed" would be read as the result of the run.
  if (isDamaged && test?.tone === "good") test = { text: test.text, tone: "plain" };
  return { lines: withVerdict(failedChecks(grade), afterTrouble(test, headlines)), story: test };
}

/** Return `lines`, with the line on the `test` after the problems. */
function afterTrouble(test: Headline | null, lines: readonly Headline[]): readonly Headline[] {
  if (!test) return lines;
  return [...lines.filter(isTrouble), test, ...lines.filter((line) => !isTrouble(line))];
}

function describeDamagedKeys(lines: readonly Headline[], { grade, damage }: StatusInput): Headline[] {
  const isBug = reportIn(grade)?.result === "broken" || lines.some(isViolationOfData);
  return damageHeadlines(damage, isBug ? "bad" : "doubtful");
}

/** Return `lines` after the damaged keys, and after the answer on faults if that reports a bug. */
function withHarm(lines: readonly Headline[], input: StatusInput): readonly Headline[] {
  const damaged = describeDamagedKeys(lines, input);
  // An error in the user's code may explain everything else, so it leads. The damage is then its second line.
  const errors = lines.filter(isError).map((error) => (damaged[0] ? { ...error, detail: damaged[0].text } : error));
  const others = lines.filter((line) => !isError(line));
  const hasRedLead = [...errors, ...damaged, ...others][0]?.tone === "bad";
  return [...errors, ...damaged, ...describeLeadingAnswer(input, hasRedLead), ...others];
}

function describeLeadingAnswer({ grade, rows, headlines }: StatusInput, hasRedLead: boolean): Headline[] {
  const report = grade?.tolerance;
  if (report?.result !== "broken") return [];
  const answer = describeSurvival(report, rows, headlines);
  const isOnCard = report.faults.at(-1)?.headline === report.headline;
  if (!isOnCard) return [answer];
  return hasRedLead ? [] : [{ ...answer, text: `${report.headline}.`, detail: "" }];
}

const isError = ({ covers = [] }: Headline): boolean => covers.includes("code");

const isViolationOfData = ({ tone, covers = [] }: Headline): boolean =>
  tone === "bad" && (covers.includes("durability") || covers.includes("consistency"));
