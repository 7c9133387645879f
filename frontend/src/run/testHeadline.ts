/**
 * The headline of a course scenario in which nothing is wrong. It names the current test, and then its success.
 *
 * The text changes only when the next test starts, so that the user has time to read it.
 */
import type { Check, OperationView, PeerView, RunGrade, Snapshot } from "../wire";
import { type Headline, peersAre } from "./headline";
import { endingOf, hasFailed, OUTCOME_WORDS } from "./operations";
import { joinWords } from "./phrasing";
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
  // Tests that start together share a headline.
  const current = tests.filter(({ starts_at }) => starts_at === start);
  if (!current.length)
    return {
      text: `The first test starts at tick ${Math.min(...starts)}.`,
      detail: "Until then, the peers join and get ready.",
      tone: "plain",
    };
  if (current.some((test) => stateOf(test) === "failed" || stateOf(test) === "inapplicable")) return null;
  const numbers = joinWords(current.map((test) => tests.indexOf(test) + 1));
  const titles = current.map(({ title }) => `${title}.`).join(" ");
  const text = `${current.length > 1 ? "Tests" : "Test"} ${numbers} of ${tests.length}: ${titles}`;
  if (current.some((test) => stateOf(test) === "pending"))
    return { text, detail: describeWait(start, shown.peers), tone: "plain" };
  const tested = operations.filter(
    ({ kind, started, ended }) => started === start && ended !== null && current[0]!.id.startsWith(`${kind}.`),
  );
  return { text, tone: "good", ...describeSuccess(current, tested) };
}

function describeWait(start: number, peers: readonly PeerView[]): string {
  const crashed = peers.filter(({ state, since }) => state === "failed" && since === start);
  return `${crashed.length ? `${peersAre(crashed)} down, as part of the test. ` : ""}Waiting for the result.`;
}

function describeSuccess(tests: readonly Check[], tested: readonly OperationView[]): Pick<Headline, "detail" | "why"> {
  if (tested.length !== tests.length) {
    const tick = Math.max(...tests.map(({ result_at }) => result_at!));
    const open = tests.find(({ passed }) => passed === null);
    const aside = open ? ` The grader keeps checking until tick ${open.closes_at}.` : "";
    return { detail: `Passed at tick ${tick}.${aside}` };
  }
  const endings = tested.map(
    (operation) =>
      `the ${operation.kind} of ${operation.key} ${OUTCOME_WORDS[endingOf(operation)].past} at tick ${operation.ended}`,
  );
  const aside = tested.some(hasFailed) ? " This is expected in the course's test." : "";
  return { detail: `Passed: ${endings.join(", and ")}.${aside}`, why: whyOperation(tested[0]!.transaction) };
}
