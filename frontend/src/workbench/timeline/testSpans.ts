/** Builds the spans of the course's tests, of expectations, and of the operations that belong to no test. */
import { groupBy } from "../../run/attributes";
import { type ExpectationState, expectationsOf, expectationState } from "../../run/expectations";
import { type Ending, endingOf, OUTCOME_WORDS, requestOf } from "../../run/operations";
import { capitalize, plural } from "../../run/phrasing";
import type { Judged } from "../../run/results";
import { checksOf, type CheckState, shortTitleOf, stateOf } from "../../run/score";
import type { Check, OperationView, RunGrade } from "../../wire";
import { byStart, type Span, type SpanAnswer, type SpanResult } from "./spans";

/** Shorter names of the checks, by their id. The tests of reads and of updates share the part after the first dot. */
const SHORT_NAMES: Readonly<Record<string, readonly string[]>> = {
  "create.1": ["create all keys", "create"],
  "delete.1": ["delete keys", "delete"],
  "delete.2": ["missing key", "missing"],
  "read.1": ["read"],
  "update.1": ["update"],
  "2": ["1 replica down", "1 down"],
  "3.1": ["2 down: must fail", "2 down"],
  "3.2": ["after the repair", "repair"],
  "4": ["other peer down", "other"],
  "5": ["missing key", "missing"],
  join: ["all join", "join"],
  completeness: ["crashed peers removed", "completeness"],
  accuracy: ["no live peer removed", "accuracy"],
};

const TEST_ANSWERS: Readonly<Record<CheckState, Omit<SpanAnswer, "since">>> = {
  pending: { result: "open", text: "No result yet." },
  passed: { result: "good", text: "It has full points." },
  failed: { result: "bad", text: "It has lost points." },
  inapplicable: { result: "plain", text: "It does not apply after your action." },
};

function labelsOfTest(check: Check, number: number): string[] {
  const names = SHORT_NAMES[check.id] ?? SHORT_NAMES[check.id.replace(/^\w+\./, "")] ?? [];
  return [shortTitleOf(check), ...names, `#${number}`];
}

/** Return the last tick of a test. A check that is watched until the run ends has its span end at its result. */
function findEnd({ starts_at, result_at, closes_at }: Check, lastTick: number): number | null {
  if (starts_at === null) return null;
  return closes_at !== null && closes_at < lastTick ? closes_at : result_at;
}

/**
 * Return a span for each check that has a tick.
 *
 * @param newest The newest grade, which gives the ticks. So the spans stay in place while the cursor moves.
 * @param shown The grade at the cursor, which gives the results.
 */
export function testSpans(newest: RunGrade | null, shown: RunGrade | null, lastTick: number): Span[] {
  const shownChecks = new Map(checksOf(shown).map((check) => [check.id, check]));
  const spans: Span[] = [];
  for (const [index, check] of checksOf(newest).entries()) {
    // The grade of a log does not say when a test starts, but only which tick its result refers to.
    const from = check.starts_at ?? check.tick;
    if (from === null) continue;
    const shownCheck = shownChecks.get(check.id);
    spans.push({
      kind: "test",
      from,
      to: findEnd(check, lastTick) ?? from,
      labels: labelsOfTest(check, index + 1),
      title: `Test ${index + 1}: ${check.title}.`,
      count: 1,
      answers: [{ since: from, ...TEST_ANSWERS[shownCheck ? stateOf(shownCheck) : "pending"] }],
    });
  }
  return spans.sort(byStart);
}

const EXPECTATION_ANSWERS: Readonly<Record<ExpectationState, Omit<SpanAnswer, "since">>> = {
  pending: TEST_ANSWERS.pending,
  running: TEST_ANSWERS.pending,
  passed: { result: "good", text: "It has held." },
  failed: { result: "bad", text: "It has failed." },
  undecided: { result: "doubtful", text: "It is not decided." },
};

/** Return a span for each expectation with an `AT`. The parameters are those of `testSpans`. */
export function expectationSpans(newest: RunGrade | null, shown: RunGrade | null, lastTick: number): Span[] {
  const shownChecks = new Map(expectationsOf(shown).map((check) => [check.id, check]));
  return expectationsOf(newest).flatMap((check): Span[] => {
    const { id, title, starts_at: from, result_at, expectation } = check;
    if (from === null || from >= lastTick) return [];
    const shownCheck = shownChecks.get(id);
    const state = shownCheck ? expectationState(shownCheck, from) : "pending";
    return [
      {
        kind: "test",
        from,
        to: result_at ?? from,
        labels: [`line ${expectation!.line}`, `${expectation!.line}`],
        title: `Line ${expectation!.line}: ${title}.`,
        count: 1,
        answers: [{ since: from, ...EXPECTATION_ANSWERS[state] }],
      },
    ];
  });
}

type Blame = Pick<Judged, "wrong" | "exempt">;

/** The results of the ways in which an operation can end, the worst first. */
const ENDING_RESULTS: readonly (readonly [Ending, SpanResult])[] = [
  ["wrong", "bad"],
  ["gave-up", "bad"],
  ["timeout", "doubtful"],
  ["lost", "doubtful"],
  ["failure", "plain"],
  ["success", "good"],
];

/** Return the answer for a batch in which all operations have ended. It names the worst ending. */
function answerOfBatch(batch: readonly OperationView[], since: number, judged: Blame): SpanAnswer {
  const endingIn = (operation: OperationView) =>
    judged.wrong.has(operation.transaction) ? "wrong" : endingOf(operation);
  const endings = batch.map(endingIn);
  const [ending, result] = ENDING_RESULTS.find(([candidate]) => endings.includes(candidate))!;
  const count = endings.filter((other) => other === ending).length;
  const subject = batch.length === 1 ? "It" : `${count} of ${batch.length}`;
  const text = `${subject} ${OUTCOME_WORDS[ending][count === 1 ? "one" : "many"]}.`;
  const isExempt = ending === "wrong" && judged.exempt?.has("consistency");
  return { since, result: isExempt ? "doubtful" : result, text };
}

function spanOfBatch(batch: readonly OperationView[], judged: Blame): Span {
  const first = batch[0]!;
  const isOneKind = batch.every(({ kind }) => kind === first.kind);
  const name = batch.length === 1 ? requestOf(first) : plural(batch.length, isOneKind ? first.kind : "operation");
  const answers: SpanAnswer[] = [{ since: first.started, result: "open", text: "No answer yet." }];
  let to: number | null = null;
  if (batch.every(({ ended }) => ended !== null)) {
    to = batch.reduce((last, { ended }) => Math.max(last, ended!), 0);
    answers.push(answerOfBatch(batch, to, judged));
  }
  return {
    kind: "operation",
    from: first.started,
    to,
    labels: batch.length === 1 ? [name, first.kind] : [name, `×${batch.length}`],
    title: `${capitalize(name)}.`,
    count: batch.length,
    answers,
  };
}

/** Return one span for the operations that start in the same tick. */
export function operationSpans(operations: readonly OperationView[], judged: Blame): Span[] {
  const batches = groupBy(operations, ({ started }) => started);
  return [...batches.values()].map((batch) => spanOfBatch(batch, judged)).sort(byStart);
}
