/** Summarises a run's result in headlines: its points, the status of its properties, and its final verdict. */
import type { Check, OperationView, ResultLine, RunGrade, RunInfo } from "../wire";
import type { Headline } from "./headline";
import type { PropertyRow } from "./history";
import { hasFailed } from "./operations";
import { joinWords, plural } from "./phrasing";
import { whyViolated } from "./questions";
import { type CheckState, checksOf, scoreOf, stateOf } from "./score";
import { exemptIn } from "./survival";

/** The transaction numbers of operations that failed as the test expects, and of those that got a wrong answer. */
export interface Judged {
  readonly expected: ReadonlySet<number>;
  readonly wrong: ReadonlySet<number>;
  /** The names of the violated properties for which the peers are not to blame. */
  readonly exempt?: ReadonlySet<string>;
}

/** Return the transaction numbers of the failed operations that a check expects to fail. */
export function expectedFailures(operations: readonly OperationView[], grade: RunGrade | null): Set<number> {
  const wanted = new Set(checksOf(grade).flatMap(({ expected_failures }) => expected_failures));
  const failed = operations.filter((operation) => wanted.has(operation.transaction) && hasFailed(operation));
  return new Set(failed.map(({ transaction }) => transaction));
}

const isViolated = ({ standing, before }: PropertyRow): boolean => standing === "violated" || before;

const isUndecided = ({ standing, isUntested }: PropertyRow): boolean => standing === "open" && !isUntested;

/** Summarise all properties in a few words, such as "2 violated" or "all hold". Returns null if there are none. */
export function propertiesResult(rows: readonly PropertyRow[], exempt?: ReadonlySet<string>): Headline | null {
  const [violated, open] = [rows.filter(isViolated), rows.filter(isUndecided)];
  const blamed = violated.filter(({ name }) => !exempt?.has(name));
  if (blamed.length) return { text: `${blamed.length} violated`, tone: "bad" };
  if (violated.length) return { text: `${violated.length} not promised here`, tone: "plain" };
  const outside = open.find(({ name }) => name === "assumptions");
  if (outside) return { text: "outside the node's assumptions", tone: "doubtful", tick: outside.changedAt - 1 };
  if (open.length) return { text: `${open.length} not decided yet`, tone: "doubtful" };
  const untested = rows.filter(({ isUntested }) => isUntested).length;
  if (untested) return { text: `${untested} not checked, ${rows.length - untested} hold`, tone: "plain" };
  return rows.length ? { text: "all hold", tone: "good" } : null;
}

export const whyCheck = ({ id }: Check): string => `check=${id}`;

const checksIn = (grade: RunGrade | null, state: CheckState): Check[] =>
  checksOf(grade).filter((check) => stateOf(check) === state);

/** Return a headline about the failed checks, or null if there are none. */
export function failedChecks(grade: RunGrade | null): Headline | null {
  const failed = checksIn(grade, "failed");
  const [first] = failed;
  if (!first) return null;
  const which =
    failed.length > 1
      ? `${failed.length} checks have failed, starting with “${first.title}”`
      : `The check “${first.title}” has failed`;
  return {
    text: `${which}.`,
    tone: "bad",
    tick: first.result_at ?? first.tick ?? undefined,
    why: whyCheck(first),
  };
}

/** Return a short name for the code of a run, to start a sentence with. The verdict's detail has its exact version. */
export function nameOfCode(info: RunInfo | null): string {
  if (!info) return "";
  if (!info.node) return "The built-in store";
  return info.subject?.kind === "example"
    ? `The example ${info.subject.name}`
    : (info.subject?.name ?? info.node.source);
}

/** Return a headline saying that all checks have passed, or null if they have not. `subject` names the tested code. */
export function passedChecks(grade: RunGrade | null, subject = ""): Headline | null {
  const score = scoreOf(grade);
  // A provisional result can still change.
  if (!score || score.won < score.max || checksOf(grade).some(({ passed }) => passed === null)) return null;
  const passed = subject ? `${subject} has passed all checks` : "All checks have passed";
  return { text: `${passed}.`, tone: "good" };
}

/** Return the start of a clause about properties, such as "accuracy was" or "3 guarantees were". */
function propertiesWere(rows: readonly { readonly name: string }[]): string {
  const names = rows.length > 2 ? `${rows.length} guarantees` : joinWords(rows.map(({ name }) => name));
  return `${names} ${rows.length > 1 ? "were" : "was"}`;
}

function describeViolations(violated: readonly PropertyRow[]): Headline | null {
  if (!violated.length) return null;
  // Prefer a violation that concerns a key, because clients notice a wrong answer or a lost key.
  const { changedAt, key, name, standing } = violated.find(({ key }) => key !== null) ?? violated[0]!;
  const question = standing === "violated" && name !== "code" ? { why: whyViolated(name) } : {};
  return {
    text: `${propertiesWere(violated)} violated`,
    tone: "bad",
    tick: changedAt - 1,
    key,
    covers: [name],
    ...question,
  };
}

/** Return a clause about properties that are undecided, or required but unchecked. Returns null if there are none. */
function describeUndecided({ lacking_evidence }: RunGrade, rows: readonly PropertyRow[]): Headline | null {
  const [open, lacking] = [rows.filter(isUndecided), lacking_evidence.map((name) => ({ name }))];
  const outside = open.find(({ name }) => name === "assumptions");
  if (outside)
    return { text: "the run did not meet the node's assumptions", tone: "doubtful", tick: outside.changedAt - 1 };
  if (open.length) {
    const which = open.length > 1 ? `${open.length} guarantees hold` : `the guarantee “${open[0]!.name}” holds`;
    return { text: `it is not known whether ${which}`, tone: "doubtful", tick: open[0]!.changedAt - 1 };
  }
  return lacking.length ? { text: `${propertiesWere(lacking)} not checked`, tone: "doubtful" } : null;
}

/** Return a clause about the most serious flaw in a run that has passed, or null if it has no flaws. */
function describeWorstFlaw(
  grade: RunGrade,
  operations: readonly OperationView[],
  { expected }: Judged,
  rows: readonly PropertyRow[],
): Headline | null {
  const recovered = describeViolations(rows.filter(({ before }) => before));
  if (recovered) return { ...recovered, text: `${recovered.text} for a while`, tone: "doubtful" };
  // A membership test crashes coordinators in the middle of operations, so a lost operation is not the code's fault.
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
  return (
    describeUndecided(grade, rows) ??
    (hasMissed ? { text: "a line of the scenario had no effect", tone: "doubtful" } : null)
  );
}

/** Return the first sentence of an answer. It leaves the points to the Grade panel. */
function titleOf({ label, headline, brief }: ResultLine): string {
  if (brief) return `${brief}.`;
  return label ? `${label}: ${headline}.` : `${headline}.`;
}

/**
 * Return the headline for a finished run. The server writes its words, and the worst problem sets its tone and links.
 *
 * @param subject The name of the tested code, to start the sentence with. It may be empty.
 */
export function verdictOf(
  grade: RunGrade | null,
  operations: readonly OperationView[],
  judged: Judged,
  rows: readonly PropertyRow[],
  subject = "",
): Headline {
  if (!grade?.final) return { text: "Finished. The grade is being computed.", tone: "plain" };
  const failed = failedChecks(grade);
  // The replay of a log has only its points.
  if (!grade.verdict) return failed ?? passedChecks(grade, subject) ?? { text: "Finished.", tone: "good" };

  const { outcome, summary, answers } = grade.verdict;
  // The answer on faults has its own place in the status bar.
  const answer = answers.find(({ label }) => label !== "Faults");
  // An older release has stored only the summary.
  const text = [subject, answer ? titleOf(answer) : summary].filter(Boolean).join(": ");
  const violations = rows.filter(({ standing }) => standing === "violated");
  const blamed = describeViolations(violations.filter(({ name }) => !exemptIn(grade).includes(name)));
  const exempt = describeViolations(violations);
  const violated = blamed ?? (exempt && { ...exempt, tone: "doubtful" as const });
  if (outcome === "passed") {
    const flaw = violated ?? describeWorstFlaw(grade, operations, judged, rows);
    const tested = grade.verdict.subject ? ` Tested code: ${grade.verdict.subject.text}.` : "";
    if (flaw) return { ...flaw, text, detail: `But ${flaw.text}.${tested}` };
    const isExercised = rows.every(({ unchanged }) => !unchanged.length);
    return { text, detail: answer?.detail ?? "", tone: isExercised ? "good" : "doubtful" };
  }
  const words = { text, detail: answer?.detail ?? "" };
  if (outcome === "undecided") return { ...describeUndecided(grade, rows), ...words, tone: "doubtful" };
  return { tone: scoreOf(grade)?.inapplicable ? "plain" : "bad", ...(failed ?? violated), ...words };
}

/**
 * Return the headlines with `verdict` inserted at the front, dropping "good" headlines and any that repeat it.
 *
 * Errors in the user's code and a store that waits for peers stay ahead of the verdict, because they need fixing first.
 */
export function withVerdict(verdict: Headline | null, lines: readonly Headline[]): readonly Headline[] {
  if (!verdict) return lines;
  const isMistake = ({ covers, cures }: Headline) =>
    cures ? !covers?.includes("durability") : covers?.some((name) => name === "code" || name === "invariant");
  const rest = lines.filter(
    (line) => !isMistake(line) && line.tone !== "good" && (line.why === undefined || line.why !== verdict.why),
  );
  return [...lines.filter(isMistake), verdict, ...rest];
}
