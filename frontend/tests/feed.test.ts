import { expect, it } from "vitest";
import { feedEvents, feedLines, newestLines } from "../src/views/events/feed";
import type { Mark, OperationView } from "../src/wire";
import { mark, operation } from "./fixtures";

function lines(marks: Mark[], operations: OperationView[], expected: number[] = [], wrong: number[] = []): string[] {
  const events = feedEvents(marks, operations, [], { expected: new Set(expected), wrong: new Set(wrong) });
  return feedLines(events, events.length, 30).map(({ tick, text, tone }) => `${tick} ${tone}: ${text}`);
}
const crash = (tick: number, peer: number) => mark(tick, { peer, text: "Never read." });
const creates = (ended: (n: number) => number) =>
  Array.from({ length: 100 }, (_, n) => operation(n + 1, { kind: "create", ended: ended(n), outcome: "success" }));

it("a hundred creates are one line, whether they end together or one after the other", () => {
  expect(
    lines(
      [],
      creates(() => 104),
    ),
  ).toEqual(["104 good: 100 creates succeed"]);
  expect(
    lines(
      [],
      creates((n) => 10 + n),
    ),
  ).toEqual(["109 good: 100 creates succeed"]);
});

it("no failure hides in a crowd of successes", () => {
  const all = creates(() => 104).map((one) => (one.transaction === 50 ? { ...one, outcome: "timeout" as const } : one));
  expect(lines([], all, [], [70])).toEqual([
    "104 bad: Create of a gets a wrong answer",
    "104 bad: Create of a times out",
    "104 good: 98 creates succeed",
  ]);
});

it("a failure that the course's test wants is not red, and neither is a crash", () => {
  expect(lines([crash(5, 2)], [operation(1, { ended: 15, outcome: "timeout" })], [1])).toEqual([
    "15 plain: Read of a times out, as expected",
    "5 fault: Peer 2 crashes",
  ]);
});

it("crowds that are mixed in time are still one line each", () => {
  const marks = Array.from({ length: 40 }, (_, n) =>
    mark(50 + (n >> 3), {
      lane: "detection",
      peer: n,
      kind: n % 2 ? "wrongly-suspected" : "suspected",
    }),
  );
  expect(lines(marks, [])).toEqual([
    "54 doubtful: 20 peers are wrongly suspected",
    "54 doubtful: 20 peers are suspected",
  ]);
});

it("a person's own crash is told from the scenario's", () => {
  expect(lines([crash(5, 2), { ...crash(5, 3), injected: true }], [])).toEqual([
    "5 fault: You crash peer 3",
    "5 fault: Peer 2 crashes",
  ]);
});

it("peers that fall together are named, or counted if they are many", () => {
  const half = Array.from({ length: 500 }, (_, n) => crash(100, n + 20));
  expect(lines([crash(5, 10), crash(5, 2), ...half], [])).toEqual([
    "100 fault: 500 peers crash",
    "5 fault: Peers 2 and 10 crash",
  ]);
});

it("what a peer says stays its own words, and replaces ours about its role", () => {
  const said = mark(7, { lane: "said", kind: "said", peer: 9, text: "Peer 9: I suspect peer 5." });
  expect(lines([mark(7, { lane: "role", kind: "role", peer: 9, text: "Peer 9 becomes leader." }), said], [])).toEqual([
    "7 plain: Peer 9: I suspect peer 5",
  ]);
});

it("an exception is only mentioned", () => {
  const text = "mine.py:3: KeyError: 1. Peer 2 crashed in on_ping at tick 4, while it handled ping() from peer 1.";
  expect(
    lines(
      [mark(4, { lane: "error", kind: "exception", peer: 2, text, brief: "Peer 2 raised an exception in on_ping." })],
      [],
    ),
  ).toEqual(["4 bad: Peer 2 raised an exception in on_ping"]);
});

it("a fail that a student's code has logged is not called a timeout", () => {
  const logged = operation(1, { ended: 15, outcome: "timeout", logged: "fail" });
  expect(lines([], [logged])).toEqual(["15 bad: Read of a is logged as a fail"]);
});

it("a violation is dated, and left to the guarantees", () => {
  const text = "Accuracy is violated. Peer 1 removed peer 2.";
  const violated = mark(61, { kind: "violated", lane: "property", detail: "accuracy", text });
  expect(lines([violated], [])).toEqual(["61 bad: Accuracy is violated"]);
});

it("a wait of the store is dated, and left to the headline", () => {
  const wait = mark(60, { kind: "wait", detail: "progress", text: "The store waits for peers 2 and 3. Restart them." });
  expect(lines([wait], [])[0]).toMatch(/: The store waits for peers$/);
});

it("the newest operation stays among the few lines, however much has happened since", () => {
  const ticks = (ended: number) => {
    const read = operation(1, { ended, outcome: "success" });
    const marks = [20, 40, 60].map((tick, i) => crash(tick, i + 1));
    const events = feedEvents(marks, [read], [], { expected: new Set(), wrong: new Set() });
    return newestLines(feedLines(events, events.length, 30), 2).map(({ tick }) => tick);
  };
  expect(ticks(12)).toEqual([60, 12]);
  expect(ticks(30)).toEqual([60, 30]);
  expect(ticks(70)).toEqual([70, 60]);
});
