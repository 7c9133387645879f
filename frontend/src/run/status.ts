/**
 * Chooses the status lines, from which banner.ts composes the banner. They depend only on the run's state at the cursor.
 *
 * At the end of a run, its result leads (runResult.ts). Until then, the leading line is the first of these that exists:
 *
 * 1. Damaged keys (damage.ts).
 * 2. A bug that was found before the user's newest fault, which has an answer of its own (survival.ts).
 * 3. The checks that have failed (results.ts).
 * 4. A problem (headline.ts).
 * 5. The course's current test (testHeadline.ts), or the total after its last test (results.ts). Without such a
 *    test, the number of expectations that have held.
 */
import type { OperationView, RunGrade, Snapshot } from "../wire";
import { type Damage, damageHeadlines } from "./damage";
import { type Headline, isError, isTrouble } from "./headline";
import type { PropertyRow } from "./history";
import { describeEndWithoutResult, describeExpectations, describeTotal, failedChecks, withVerdict } from "./results";
import type { RunResult } from "./runResult";
import { checksOf } from "./score";
import { describeSurvival, isDamageAllowed, reportIn } from "./survival";
import { areTestsLongOver, describeCurrentTest } from "./testHeadline";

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
}

const soften = (line: Headline): Headline =>
  line.tone === "bad" && !isError(line) ? { ...line, tone: "doubtful" } : line;

/** Return the status lines, with the leading line first. */
export function statusLines(input: StatusInput): readonly Headline[] {
  if (!isDamageAllowed(input.grade)) return listLines(input);
  const lines = listLines({ ...input, headlines: input.headlines.map(soften) });
  // A failed expectation decides the result, so it comes before damage that fails nothing.
  return input.result ? lines : withVerdict(failedChecks(input.grade), lines);
}

function listLines(input: StatusInput): readonly Headline[] {
  if (input.result) {
    const problems = input.headlines.filter(({ isFallback }) => !isFallback);
    return [input.result, ...describeDamagedKeys(problems, input), ...problems];
  }
  return withHarm(tellStory(input), input);
}

/** Return the lines on the run itself, including the one that tells how far the course's test is. */
function tellStory(input: StatusInput): readonly Headline[] {
  const { headlines, grade, subject, hasEnded } = input;
  if (hasEnded) return withVerdict({ ...describeEndWithoutResult(grade, subject), isTest: true }, headlines);
  return withVerdict(failedChecks(grade), afterTrouble(describeTest(input), headlines));
}

function describeTest({ shown, operations, grade, subject }: StatusInput): Headline | null {
  if (!checksOf(grade).length) return describeExpectations(grade);
  // The grade of a replayed log belongs to the end of the log.
  const hasTotal = grade!.tick <= shown.tick && areTestsLongOver(grade!, shown.tick);
  return hasTotal ? describeTotal(grade, subject) : describeCurrentTest(grade, shown, operations);
}

/** Return `lines`, with the line on the `test` after the problems. */
function afterTrouble(test: Headline | null, lines: readonly Headline[]): readonly Headline[] {
  if (!test) return lines;
  return [...lines.filter(isTrouble), test, ...lines.filter((line) => !isTrouble(line) && !line.isFallback)];
}

function describeDamagedKeys(lines: readonly Headline[], { grade, damage }: StatusInput): Headline[] {
  const isRed = reportIn(grade)?.result === "broken" || lines.some(isViolationOfData);
  return damageHeadlines(damage, isRed ? "bad" : "doubtful");
}

/** Return `lines` after the damaged keys, and after the answer on faults if that reports a bug. */
function withHarm(lines: readonly Headline[], input: StatusInput): readonly Headline[] {
  const damaged = describeDamagedKeys(lines, input);
  // An error in the user's code may explain everything else, so it leads. The damage is then its second line.
  const errors = lines.filter(isError).map((error) => (damaged[0] ? { ...error, detail: damaged[0].text } : error));
  const others = lines.filter((line) => !isError(line));
  return [...errors, ...damaged, ...describeEarlierBug(input), ...others];
}

function describeEarlierBug({ grade, rows, headlines }: StatusInput): Headline[] {
  const report = grade?.tolerance;
  if (report?.result !== "broken" || report.faults.at(-1)?.headline === report.headline) return [];
  return [describeSurvival(report, rows, headlines)];
}

const isViolationOfData = ({ tone, covers = [] }: Headline): boolean =>
  tone === "bad" && (covers.includes("durability") || covers.includes("consistency"));
