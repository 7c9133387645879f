/** What a run has come to: its points, operations and properties in a few words each. */
import type { Check, OperationView, RunGrade } from "../wire";
import type { Headline } from "./headline";
import type { PropertyRow } from "./history";
import { hasFailed } from "./operations";
import { capitalize, joinWords, plural } from "./phrasing";

/** Transactions whose outcome would mislead: failures that the course's test asks for, and wrong answers. */
export interface Judged {
  readonly expected: ReadonlySet<number>;
  readonly wrong: ReadonlySet<number>;
}

/** Return the operations that have failed because a check wants them to. */
export function expectedFailures(operations: readonly OperationView[], grade: RunGrade | null): Set<number> {
  const wanted = new Set(checksOf(grade).flatMap(({ expected_failures }) => expected_failures));
  const failed = operations.filter((one) => wanted.has(one.transaction) && hasFailed(one));
  return new Set(failed.map(({ transaction }) => transaction));
}

/** Return the points of both assignments; `open`: not decided yet. null: the rubrics have no checks. */
export function scoreOf(grade: RunGrade | null): { won: number; lost: number; open: number; max: number } | null {
  const checks = checksOf(grade);
  if (!grade || !checks.length) return null;
  const [won, max] = [grade.mp1.total + grade.mp2.total, grade.mp1.max + grade.mp2.max];
  const open = checks.reduce((sum, check) => sum + (check.passed === null ? check.max : 0), 0);
  return { won, lost: max - won - open, open, max };
}

export function operationsResult(operations: readonly OperationView[], { expected, wrong }: Judged): Headline | null {
  const counts = { "found wrong": 0, unanswered: 0, succeeded: 0, refused: 0, "failed as expected": 0, open: 0 };
  const WORDS = { success: "succeeded", failure: "refused", timeout: "unanswered", lost: "unanswered" } as const;
  for (const { transaction, outcome } of operations)
    counts[
      !outcome
        ? "open"
        : wrong.has(transaction)
          ? "found wrong"
          : expected.has(transaction)
            ? "failed as expected"
            : WORDS[outcome]
    ]++;
  const parts = Object.entries(counts).flatMap(([word, count]) => (count ? `${count} ${word}` : []));
  const tone = counts["found wrong"] || counts.unanswered ? "bad" : "good";
  return parts[0] ? { text: parts.join(", "), brief: parts[0], tone } : null;
}

const isViolated = ({ standing, before }: PropertyRow): boolean => standing === "violated" || before;

const isUndecided = ({ standing, isUntested }: PropertyRow): boolean => standing === "open" && !isUntested;

export function propertiesResult(rows: readonly PropertyRow[]): Headline | null {
  const [violated, open] = [rows.filter(isViolated), rows.filter(isUndecided)];
  if (violated.length) return { text: `${violated.length} violated`, tone: "bad" };
  const outside = open.find(({ name }) => name === "assumptions");
  if (outside) return { text: "outside the node's assumptions", tone: "doubtful", tick: outside.changedAt - 1 };
  if (open.length) return { text: `${open.length} not decided yet`, tone: "doubtful" };
  const untested = rows.filter(({ isUntested }) => isUntested).length;
  const brief = `${untested} not checked`;
  if (untested) return { text: `${brief}, ${rows.length - untested} hold`, brief, tone: "plain" };
  return rows.length ? { text: "all hold", tone: "good" } : null;
}

export const checksOf = (grade: RunGrade | null): Check[] => (grade ? [...grade.mp1.checks, ...grade.mp2.checks] : []);

/** Return the question of *Why?* about a check. `end`: the snapshot at which the graded part ended, if the run goes on. */
export const whyCheck = ({ id }: Check, end: number | null = null): string =>
  `check=${id}${end === null ? "" : `&tick=${end}`}`;

/** Return the headline about the checks that have failed so far; null: none has. */
export function failedChecks(grade: RunGrade | null): Headline | null {
  const failed = checksOf(grade).filter(({ passed }) => passed === false);
  const [first] = failed;
  if (!first) return null;
  const which =
    failed.length > 1
      ? `${failed.length} checks have failed, first “${first.title}”`
      : `The check “${first.title}” has failed`;
  return {
    text: `${which}: ${plural(scoreOf(grade)!.lost, "point")} lost.`,
    tone: "bad",
    tick: first.tick ?? undefined,
    why: whyCheck(first),
  };
}

/** Return the headline that all checks have passed, before the run ends; null: some are open or have failed. */
export function passedChecks(grade: RunGrade | null, whose = ""): Headline | null {
  const score = scoreOf(grade);
  if (!score || score.won < score.max) return null;
  const passed = whose ? `${whose} has passed all checks` : "All checks have passed";
  return { text: `${passed}: ${score.won} of ${score.max} points.`, tone: "good" };
}

/** Return the worst that the points do not show; null: nothing. */
function flaw(
  grade: RunGrade | null,
  operations: readonly OperationView[],
  { expected }: Judged,
  rows: readonly PropertyRow[],
): Headline | null {
  const names = (some: readonly PropertyRow[]) =>
    `${some.length > 2 ? `${some.length} guarantees` : joinWords(some.map(({ name }) => name))} ${some.length > 1 ? "were" : "was"}`;
  const [violated, open] = [rows.filter(isViolated), rows.filter(isUndecided)];
  if (violated.length) {
    // Clients feel a wrong answer or a lost key; the other violations only lead to these.
    const { changedAt, key, name } = violated.find(({ key }) => key !== null) ?? violated[0]!;
    return { text: `${names(violated)} violated`, tone: "bad", tick: changedAt - 1, key, covers: [name] };
  }
  // A test of the member lists crashes peers in the middle of operations, which no code could answer then.
  const settled = ["success", "failure", ...(grade?.mp1.checks.length ? ["lost"] : [])];
  const unanswered = operations.filter(
    ({ transaction, outcome }) => !settled.includes(outcome ?? "") && !expected.has(transaction),
  );
  const [first] = unanswered;
  if (first)
    return {
      text: `${plural(unanswered.length, "operation")} got no answer`,
      tone: "doubtful",
      tick: first.ended ?? first.started,
      why: `operation=${first.transaction}`,
    };
  if (open.length) return { text: `${names(open)} not decided yet`, tone: "doubtful", tick: open[0]!.changedAt - 1 };
  if (rows.some(({ name, isUntested }) => name === "faults" && isUntested))
    return { text: "a fault never struck", tone: "doubtful" };
  const lacking = rows.filter(({ name }) => grade?.lacking_evidence.includes(name));
  return lacking.length ? { text: `${names(lacking)} not checked`, tone: "doubtful" } : null;
}

/** Return the verdict on a run that has ended: one short sentence, whose tone is the worst that is known. `whose`: the code to name. */
export function verdictOf(
  grade: RunGrade | null,
  operations: readonly OperationView[],
  judged: Judged,
  rows: readonly PropertyRow[],
  whose = "",
): Headline {
  const did = (words: string) => (whose ? `${whose} ${words}` : capitalize(words));
  const [score, failed, worst] = [scoreOf(grade), failedChecks(grade), flaw(grade, operations, judged, rows)];
  if (!grade || score?.open) return { text: "Finished. The grade is on its way.", tone: "plain" };
  if (score) {
    const points = `${score.won} of ${score.max} points`;
    const count = checksOf(grade).filter(({ passed }) => passed === false).length;
    if (failed) return { ...failed, text: did(`failed ${plural(count, "check")}: ${points}.`) };
    return worst
      ? { ...worst, text: `${whose && `${whose} got `}${points}, but ${worst.text}.` }
      : { text: did(`passed: ${points}.`), tone: "good" };
  }
  if (worst) return { ...worst, text: did(`finished: ${worst.text}.`) };
  const held = rows.filter(({ standing }) => standing === "holds").length;
  if (held === rows.length) return { text: did(held ? "finished: all guarantees held." : "finished."), tone: "good" };
  return { text: did(`finished: ${plural(held, "guarantee")} held, ${rows.length - held} not checked.`), tone: "good" };
}

/** Put a verdict before the other headlines. Only mistakes in a user's code and a store that waits stay first: they are what to mend. */
export function withVerdict(verdict: Headline | null, lines: readonly Headline[]): readonly Headline[] {
  if (!verdict) return lines;
  const isMistake = ({ covers, cures }: Headline) =>
    cures !== undefined || covers?.some((name) => name === "code" || name === "invariant");
  const rest = lines.filter(
    (one) => !isMistake(one) && one.tone !== "good" && (one.why === undefined || one.why !== verdict.why),
  );
  return [...lines.filter(isMistake), verdict, ...rest];
}
