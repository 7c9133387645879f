/**
 * The headline that narrates a course scenario. It names the current test, and then its points.
 *
 * The text changes only when the next test starts, so that the user has time to read it.
 */
import type { Check, OperationView, PeerView, RunGrade, Snapshot } from "../wire";
import { joinSentences, peersAre } from "./findings";
import type { Headline } from "./headline";
import { endingOf, hasFailed, OUTCOME_WORDS } from "./operations";
import { joinWords } from "./phrasing";
import { whyOperation } from "./questions";
import { checksOf, shortTitleOf, stateOf } from "./score";

/** The headline stays with the last test for this many ticks after its end, so that the user can read it. */
const READING_TICKS = 10;

/** Return whether all tests of `grade` ended well before snapshot `tick`. */
export const areTestsLongOver = (grade: RunGrade, tick: number): boolean =>
  checksOf(grade).every((test) => stateOf(test) !== "pending" && (test.result_at ?? 0) + READING_TICKS < tick);

/** Return the headline for the test that started last, or null if the grade does not say when its tests start. */
export function describeCurrentTest(
  grade: RunGrade | null,
  shown: Snapshot,
  operations: readonly OperationView[],
): Headline | null {
  const tests = checksOf(grade).filter(({ starts_at }) => starts_at != null);
  if (!tests.length) return null;
  const starts = tests.map(({ starts_at }) => starts_at!);
  const start = Math.max(...starts.filter((tick) => tick < shown.tick));
  // Tests that start together share a headline.
  const current = tests.filter(({ starts_at }) => starts_at === start);
  if (!current.length)
    return { text: `The first test starts at tick ${Math.min(...starts)}.`, tone: "plain", isTest: true };
  const numbers = joinWords(current.map((test) => tests.indexOf(test) + 1));
  const titles = current.map((test) => `${shortTitleOf(test)}.`).join(" ");
  const text = `${current.length > 1 ? "Tests" : "Test"} ${numbers} of ${tests.length}: ${titles}`;
  const crashed = listCrashedByTest(start, shown.peers, grade!);
  const crash = crashed.length ? `${peersAre(crashed)} down for the test.` : "";
  const headline = { text, tone: "plain", isTest: true } as const;
  if (current.some((test) => stateOf(test) === "pending"))
    return { ...headline, detail: joinSentences(crash, "Waiting for the result.") };

  const tested = operations.filter(
    ({ kind, started, ended }) => started === start && ended !== null && current[0]!.id.startsWith(`${kind}.`),
  );
  // The create and delete tests have too many operations to name.
  const named = tested.length === current.length ? tested : [];
  const endings = named.map((operation) => describeEnding(operation, current));
  const detail = joinSentences(describePoints(current), ...endings, crash);
  return { ...headline, isOver: true, detail, ...(named[0] && { why: whyOperation(named[0].transaction) }) };
}

/** Return the peers that the test has crashed at its `start`. A user's fault in that tick makes them unknown. */
function listCrashedByTest(start: number, peers: readonly PeerView[], { tolerance }: RunGrade): PeerView[] {
  const addedLines = tolerance?.faults.flatMap(({ lines }) => lines) ?? [];
  if (addedLines.some((line) => line.startsWith(`AT ${start} `))) return [];
  return peers.filter(({ state, since }) => state === "failed" && since === start);
}

function describePoints(tests: readonly Check[]): string {
  const tick = Math.max(...tests.map(({ result_at }) => result_at!));
  const points = joinWords(tests.map(({ points, max }) => `${points} of ${max}`));
  const changed = tests.filter((test) => stateOf(test) === "inapplicable");
  const asides = changed.map((test) => `“${shortTitleOf(test)}” does not apply (${test.changed_premise}).`);
  return joinSentences(`Ended at tick ${tick}: ${points} points.`, ...asides);
}

function describeEnding(operation: OperationView, tests: readonly Check[]): string {
  const { kind, key, ended, transaction } = operation;
  const isRequired = hasFailed(operation) && tests.some((test) => test.expected_failures.includes(transaction));
  const aside = isRequired ? ", as the test requires" : "";
  return `The ${kind} of ${key} ${OUTCOME_WORDS[endingOf(operation)].past} at tick ${ended}${aside}.`;
}
