/**
 * The headline that narrates a course scenario. It names the current test, and then its result.
 *
 * The text changes only when the next test starts, so that the user has time to read it.
 */
import type { Check, OperationView, PeerView, RunGrade, Snapshot } from "../wire";
import { peersAre } from "./findings";
import type { Headline } from "./headline";
import { endingOf, hasFailed, OUTCOME_WORDS } from "./operations";
import { capitalize, joinWords, namePeers } from "./phrasing";
import { whyOperation } from "./questions";
import { checksOf, shortTitleOf, stateOf } from "./score";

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
      isTest: true,
    };
  const numbers = joinWords(current.map((test) => tests.indexOf(test) + 1));
  const titles = current.map((test) => `${shortTitleOf(test)}.`).join(" ");
  const text = `${current.length > 1 ? "Tests" : "Test"} ${numbers} of ${tests.length}: ${titles}`;
  const crashed = listCrashedByTest(start, shown.peers, grade!);
  const state = describeUnlessPassed(current);
  if (state) return { text, detail: describeCrash(crashed) + state, tone: "plain", isTest: true };
  const tested = operations.filter(
    ({ kind, started, ended }) => started === start && ended !== null && current[0]!.id.startsWith(`${kind}.`),
  );
  return { text, tone: "good", isTest: true, ...describeSuccess(current, tested, crashed) };
}

/** Return the peers that the test has crashed at its `start`. A user's fault in that tick makes them unknown. */
function listCrashedByTest(start: number, peers: readonly PeerView[], { tolerance }: RunGrade): PeerView[] {
  const addedLines = tolerance?.faults.flatMap(({ lines }) => lines) ?? [];
  if (addedLines.some((line) => line.startsWith(`AT ${start} `))) return [];
  return peers.filter(({ state, since }) => state === "failed" && since === start);
}

function describeCrash(crashed: readonly PeerView[]): string {
  return crashed.length ? `${peersAre(crashed)} down, as part of the test. ` : "";
}

/** Return a sentence on the state of `tests`, or null if all of them have passed. */
function describeUnlessPassed(tests: readonly Check[]): string | null {
  const about = (test: Check, result: string) =>
    tests.length > 1 ? `“${shortTitleOf(test)}” ${result}.` : `${capitalize(result)}.`;
  const failed = tests.find((test) => stateOf(test) === "failed");
  if (failed) return about(failed, "failed");
  const changed = tests.find((test) => stateOf(test) === "inapplicable");
  if (changed) return about(changed, `does not apply (${changed.changed_premise})`);
  return tests.some((test) => stateOf(test) === "pending") ? "Waiting for the result." : null;
}

function describeSuccess(
  tests: readonly Check[],
  tested: readonly OperationView[],
  crashed: readonly PeerView[],
): Pick<Headline, "detail" | "why"> {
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
  if (crashed.length) endings.unshift(`the test crashed ${namePeers(crashed.map(({ peer }) => peer))}`);
  const aside = tested.some(hasFailed) ? " The test requires that." : "";
  return { detail: `Passed: ${endings.join(", and ")}.${aside}`, why: whyOperation(tested[0]!.transaction) };
}
