/** What a run has come to: its points and properties in a few words each. */
import type { Check, OperationView, RunGrade, RunVerdict } from "../wire";
import type { Headline } from "./headline";
import type { PropertyRow } from "./history";
import { hasFailed } from "./operations";
import { capitalize, joinWords, plural } from "./phrasing";
import { whyViolated } from "./questions";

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

const isViolated = ({ standing, before }: PropertyRow): boolean => standing === "violated" || before;

const isUndecided = ({ standing, isUntested }: PropertyRow): boolean => standing === "open" && !isUntested;

export function propertiesResult(rows: readonly PropertyRow[]): Headline | null {
  const [violated, open] = [rows.filter(isViolated), rows.filter(isUndecided)];
  if (violated.length) return { text: `${violated.length} violated`, tone: "bad" };
  const outside = open.find(({ name }) => name === "assumptions");
  if (outside) return { text: "outside the node's assumptions", tone: "doubtful", tick: outside.changedAt - 1 };
  if (open.length) return { text: `${open.length} not decided yet`, tone: "doubtful" };
  const untested = rows.filter(({ isUntested }) => isUntested).length;
  if (untested) return { text: `${untested} not checked, ${rows.length - untested} hold`, tone: "plain" };
  return rows.length ? { text: "all hold", tone: "good" } : null;
}

export const checksOf = (grade: RunGrade | null): Check[] => (grade ? [...grade.mp1.checks, ...grade.mp2.checks] : []);

/** Return the undecided check that is due first; undefined: all are decided. */
export const nextCheck = (grade: RunGrade | null): Check | undefined =>
  checksOf(grade)
    .filter(({ passed }) => passed === null)
    .toSorted((a, b) => (a.tick ?? Number.MAX_VALUE) - (b.tick ?? Number.MAX_VALUE))[0];

/** Return the question of *Why?* about a check. `end`: the snapshot at which the graded part ended, if the run goes on. */
export const whyCheck = ({ id }: Check, end: number | null = null): string =>
  `check=${id}${end === null ? "" : `&tick=${end}`}`;

/** Return the tick of the first failed check from `since` on, or the end of the operation that it is about; null: none. */
export function failureSince(
  since: number,
  grade: RunGrade | null,
  operations: readonly OperationView[],
): number | null {
  const ticks = checksOf(grade).flatMap(({ passed, tick }) =>
    passed === false && tick !== null && tick >= since ? tick : [],
  );
  if (!ticks.length) return null;
  const tick = Math.min(...ticks);
  return operations.find((one) => hasFailed(one) && one.started <= tick && tick <= one.ended!)?.ended ?? tick;
}

/** Return the headline about the checks that have failed so far; null: none has. `isAhead`: after the cursor. */
export function failedChecks(grade: RunGrade | null, isAhead = false): Headline | null {
  const failed = checksOf(grade).filter(({ passed }) => passed === false);
  const [first] = failed;
  if (!first) return null;
  const which =
    failed.length > 1
      ? `${failed.length} checks ${isAhead ? "will fail" : "have failed"}, first “${first.title}”`
      : `The check “${first.title}” ${isAhead ? "will fail" : "has failed"}`;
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

function were(some: readonly PropertyRow[]): string {
  const names = some.length > 2 ? `${some.length} guarantees` : joinWords(some.map(({ name }) => name));
  return `${names} ${some.length > 1 ? "were" : "was"}`;
}

/** Return the clause about violated properties; null: there are none. */
function violation(violated: readonly PropertyRow[]): Headline | null {
  if (!violated.length) return null;
  // Clients feel a wrong answer or a lost key; the other violations only lead to these.
  const { changedAt, key, name, standing } = violated.find(({ key }) => key !== null) ?? violated[0]!;
  const asks = standing === "violated" && name !== "code" ? { why: whyViolated(name) } : {};
  return { text: `${were(violated)} violated`, tone: "bad", tick: changedAt - 1, key, covers: [name], ...asks };
}

/** Return the clause about properties that are open, or had to be checked; null: there are none. */
function doubt({ lacking_evidence }: RunGrade, rows: readonly PropertyRow[]): Headline | null {
  const [open, lacking] = [rows.filter(isUndecided), rows.filter(({ name }) => lacking_evidence.includes(name))];
  const outside = open.find(({ name }) => name === "assumptions");
  if (outside) return { text: "the run left the node's assumptions", tone: "doubtful", tick: outside.changedAt - 1 };
  if (open.length) return { text: `${were(open)} still open`, tone: "doubtful", tick: open[0]!.changedAt - 1 };
  return lacking.length ? { text: `${were(lacking)} not checked`, tone: "doubtful" } : null;
}

/** Return the clause about the worst that is known of a run that has passed; null: there is nothing. */
function blemish(
  grade: RunGrade,
  operations: readonly OperationView[],
  { expected }: Judged,
  rows: readonly PropertyRow[],
): Headline | null {
  const recovered = violation(rows.filter(({ before }) => before));
  if (recovered) return { ...recovered, text: `${recovered.text} for a while`, tone: "doubtful" };
  // A test of the member lists crashes peers in the middle of operations, which no code could answer then.
  const settled = ["success", "failure", ...(grade.mp1.checks.length ? ["lost"] : [])];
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
  const hasMissed = rows.some(({ name, isUntested }) => name === "faults" && isUntested);
  return doubt(grade, rows) ?? (hasMissed ? { text: "a line had no effect", tone: "doubtful" } : neverAtStake(rows));
}

/** Return the clause about invariants whose values never changed; null: there are none. */
function neverAtStake(rows: readonly PropertyRow[]): Headline | null {
  const claims = rows.flatMap(({ unchanged }) => unchanged);
  if (!claims.length) return null;
  const which = claims.length > 1 ? `${claims.length} invariants were` : `“${claims[0]!.replace(/\.$/, "")}” was`;
  return { text: `${which} never at stake`, tone: "doubtful" };
}

/**
 * Return the headline of a run that has ended: the server's verdict, then the worst that is known, which gives the tone.
 * `whose`: the code to name.
 */
export function verdictOf(
  grade: RunGrade | null,
  operations: readonly OperationView[],
  judged: Judged,
  rows: readonly PropertyRow[],
  whose = "",
): Headline {
  if (!grade?.final) return { text: "Finished. The grade is on its way.", tone: "plain" };
  const did = (words: string) => (whose ? `${whose} ${words}` : capitalize(words));
  const [score, failed] = [scoreOf(grade), failedChecks(grade)];
  const points = score && `${score.won} of ${score.max} points`;
  const count = checksOf(grade).filter(({ passed }) => passed === false).length;
  if (failed) return { ...failed, text: did(`failed ${plural(count, "check")}: ${points}.`) };
  // The replay of a log has only its points.
  if (!grade.verdict) return { text: did(points ? `passed: ${points}.` : "finished."), tone: "good" };

  const { outcome, check } = grade.verdict;
  const word = outcome === "undecided" && whose ? "is undecided" : outcome;
  const violated = violation(rows.filter(({ standing }) => standing === "violated"));
  const reasons: Record<RunVerdict["outcome"], Headline | null> = {
    failed: violated ?? { text: `the check “${check?.title}” has failed`, tone: "bad" },
    undecided: doubt(grade, rows) ?? { text: `the check “${check?.title}” is open`, tone: "doubtful" },
    passed: violated ?? blemish(grade, operations, judged, rows),
  };
  const worst = reasons[outcome];
  if (worst) {
    const link = points ? `: ${points}, but` : outcome === "passed" ? ", but" : ":";
    return { ...worst, text: did(`${word}${link} ${worst.text}.`) };
  }
  const held = rows.filter(({ standing }) => standing === "holds").length;
  const guarantees =
    held === rows.length
      ? "all guarantees held"
      : `${plural(held, "guarantee")} held, ${rows.length - held} not checked`;
  return { text: did(`passed: ${points ?? guarantees}.`), tone: "good" };
}

/** Put a verdict before the other headlines. Only mistakes in a user's code and a store that waits stay first: they are what to mend. */
export function withVerdict(verdict: Headline | null, lines: readonly Headline[]): readonly Headline[] {
  if (!verdict) return lines;
  const isMistake = ({ covers, cures }: Headline) =>
    cures ? !covers?.includes("durability") : covers?.some((name) => name === "code" || name === "invariant");
  const rest = lines.filter(
    (one) => !isMistake(one) && one.tone !== "good" && (one.why === undefined || one.why !== verdict.why),
  );
  return [...lines.filter(isMistake), verdict, ...rest];
}
