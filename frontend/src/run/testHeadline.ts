/**
 * The headline of a course scenario in which nothing is wrong. It names the current test, and then its success.
 *
 * The text changes only when the next test starts, so that the user has time to read it.
 */
import type { Check, OperationView, PeerView, RunGrade, Snapshot } from "../wire";
import { type Headline, peersAre } from "./headline";
import { endingOf, hasFailed, OUTCOME_WORDS } from "./operations";
import { plural } from "./phrasing";
import { whyOperation } from "./questions";
import { checksOf, stateOf } from "./score";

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
  const test = tests[starts.indexOf(start)];
  if (!test)
    return {
      text: `The first test starts at tick ${Math.min(...starts)}.`,
      detail: "Until then, the peers join and get ready.",
      tone: "plain",
    };
  const text = `Test ${tests.indexOf(test) + 1} of ${tests.length}: ${test.title}.`;
  const tested = operations.filter(({ kind, started }) => started === start && test.id.startsWith(`${kind}.`));
  const operation = tested.length === 1 ? tested[0] : undefined;
  switch (stateOf(test)) {
    case "pending":
      return { text, detail: describeWait(start, shown.peers), tone: "plain" };
    case "passed":
      return { text, tone: "good", ...describeSuccess(test, operation) };
    default:
      return null;
  }
}

function describeWait(start: number, peers: readonly PeerView[]): string {
  const crashed = peers.filter(({ state, since }) => state === "failed" && since === start);
  return `${crashed.length ? `${peersAre(crashed)} down, as part of the test. ` : ""}Waiting for the result.`;
}

function describeSuccess(test: Check, operation: OperationView | undefined): Pick<Headline, "detail" | "why"> {
  if (!operation || operation.ended === null)
    return { detail: `Passed${test.passed ? "" : " so far"}: ${plural(test.max, "point")}.` };
  const { kind, key, ended, transaction } = operation;
  const aside = hasFailed(operation) ? " This is expected in the course's test." : "";
  return {
    detail: `Passed: the ${kind} of ${key} ${OUTCOME_WORDS[endingOf(operation)].past} at tick ${ended}.${aside}`,
    why: whyOperation(transaction),
  };
}
