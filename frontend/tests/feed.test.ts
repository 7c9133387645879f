import { describe, expect, it } from "vitest";
import { findAddedFaults } from "../src/views/events/addedFaults";
import { chooseLines, feedEvents } from "../src/views/events/feed";
import type { FeedEvent, FeedLine } from "../src/views/events/feedLine";
import { feedLines } from "../src/views/events/mergeEvents";
import type { ActionInfo, DamageChange, Mark, OperationView, PropertyChange } from "../src/wire";
import { mark, operation } from "./fixtures";

function describeLine({ tick, lastTick = tick, text, tone }: FeedLine): string {
  return `${lastTick > tick ? `${tick}–${lastTick}` : tick} ${tone}: ${text}`;
}

function lines(marks: Mark[], operations: OperationView[], expected: number[] = [], wrong: number[] = []): string[] {
  const events = feedEvents(marks, operations, [], { expected: new Set(expected), wrong: new Set(wrong) });
  return feedLines(events).map(describeLine);
}
const crash = (tick: number, peer: number) => mark(tick, { peer, text: "Never read." });
const creates = (ended: (n: number) => number) =>
  Array.from({ length: 100 }, (_, n) => operation(n + 1, { kind: "create", ended: ended(n), outcome: "success" }));

it("the feed groups a hundred creates into one line, whether they end together or in sequence", () => {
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
  ).toEqual(["10–109 good: 100 creates succeed"]);
});

it("the feed lists failures separately from a group of successes", () => {
  const all = creates(() => 104).map((op) => (op.transaction === 50 ? { ...op, outcome: "timeout" as const } : op));
  expect(lines([], all, [], [70])).toEqual([
    "104 bad: Create of a gets a wrong answer",
    "104 doubtful: Create of a times out",
    "104 good: 98 creates succeed",
  ]);
});

it("the feed shows neither an expected failure nor a crash in red", () => {
  expect(lines([crash(5, 2)], [operation(1, { ended: 15, outcome: "timeout" })], [1])).toEqual([
    "15 plain: Read of a times out, as the test requires",
    "5 fault: Peer 2 crashes",
  ]);
});

it("the feed shows interleaved groups of events as one line each", () => {
  const marks = Array.from({ length: 40 }, (_, n) =>
    mark(50 + (n >> 3), {
      lane: "detection",
      peer: n,
      kind: n % 2 ? "wrongly-suspected" : "suspected",
    }),
  );
  expect(lines(marks, [])).toEqual([
    "50–54 doubtful: 20 peers are wrongly suspected",
    "50–54 doubtful: 20 peers are suspected",
  ]);
});

it("the feed distinguishes the user's crash from the scenario's crash", () => {
  expect(lines([crash(5, 2), { ...crash(5, 3), injected: true }], [])).toEqual([
    "5 fault: You crash peer 3",
    "5 fault: Peer 2 crashes",
  ]);
});

it("a line that merges the user's crashes of different ticks has the first and the last tick", () => {
  const crashes = [crash(145, 8), crash(148, 10)].map((event) => ({ ...event, injected: true }));
  expect(lines(crashes, [])).toEqual(["145–148 fault: You crash peers 8 and 10"]);
});

it("the feed names peers that crash together, or counts them if there are many", () => {
  const half = Array.from({ length: 500 }, (_, n) => crash(100, n + 20));
  expect(lines([crash(5, 10), crash(5, 2), ...half], [])).toEqual([
    "100 fault: 500 peers crash",
    "5 fault: Peers 2 and 10 crash",
  ]);
});

it("the feed shows a peer's own text unchanged, instead of the generated line about its role", () => {
  const said = mark(7, { lane: "said", kind: "said", peer: 9, text: "Peer 9: I suspect peer 5." });
  expect(lines([mark(7, { lane: "role", kind: "role", peer: 9, text: "Peer 9 becomes leader." }), said], [])).toEqual([
    "7 plain: Peer 9: I suspect peer 5",
  ]);
});

it("the feed shows only the brief text of an exception", () => {
  const text = "mine.py:3: KeyError: 1. Peer 2 crashed in on_ping at tick 4, while it handled ping() from peer 1.";
  expect(
    lines(
      [mark(4, { lane: "error", kind: "exception", peer: 2, text, brief: "Peer 2 raised an exception in on_ping." })],
      [],
    ),
  ).toEqual(["4 bad: Peer 2 raised an exception in on_ping"]);
});

it("the feed does not call a failure logged by a student's code a timeout", () => {
  const logged = operation(1, { ended: 15, outcome: "timeout", logged: "fail" });
  expect(lines([], [logged])).toEqual(["15 bad: Read of a is logged as failed"]);
});

describe("a refused operation", () => {
  const refusals = (count: number) => [1, 2, 3].slice(0, count).map((peer) => ({ tick: 14, peer, ok: false }));
  const textOf = (over: Partial<OperationView>, facts = {}) => {
    const refused = operation(1, { ended: 15, outcome: "failure", quorum: 2, answers: refusals(2), ...over });
    return feedEvents([], [refused], [], { ...NOT_JUDGED, ...facts })[0]!.text;
  };

  it("names the cause if a quorum of the built-in store has replied", () => {
    expect(textOf({ kind: "read" })).toBe("Read of a fails: no such key");
    expect(textOf({ kind: "create" })).toBe("Create of a fails: the key already exists");
  });

  it("names no cause without a quorum, for a user's node, or in the replay of a log", () => {
    const texts = [textOf({ answers: refusals(1) }), textOf({}, { node: {} }), textOf({}, { isReplay: true })];
    expect(new Set(texts)).toEqual(new Set(["Read of a is refused"]));
  });
});

it("the feed shows a violation with its tick but without its details", () => {
  const text = "Accuracy is violated. Peer 1 removed peer 2.";
  const violated = mark(61, { kind: "violated", lane: "property", detail: "accuracy", text });
  expect(lines([violated], [])).toEqual(["61 bad: Accuracy is violated"]);
});

const NOT_JUDGED = { expected: new Set<number>(), wrong: new Set<number>() };

it("the feed names the peers that the store waits for, but omits the suggested fix", () => {
  const wait = mark(60, { kind: "wait", detail: "progress", text: "The store waits for peers 2 and 3. Restart them." });
  const change = { tick: 61, name: "progress", kind: "wait", peers: [2, 3] } as unknown as PropertyChange;
  expect(feedEvents([wait], [], [change], NOT_JUDGED)[0]!.text).toBe("The store waits for peers 2 and 3");
});

describe("a list that has no room for all lines", () => {
  const split = mark(30, { kind: "fault-began", lane: "network", detail: "PARTITION", text: "It is split." });
  const suspicions = [40, 50, 60, 70, 80].map((tick) => mark(tick, { kind: "suspected", lane: "detection", peer: 1 }));
  const operations = [12, 24].map((ended, i) => operation(i + 1, { started: ended - 2, ended, outcome: "success" }));
  const injected = [
    { tick: 10, verb: "READ", text: "READ a", is_fault: false },
    { tick: 30, verb: "PARTITION", text: "PARTITION 1 | 2", is_fault: true },
  ] as ActionInfo[];
  const events = feedEvents([crash(5, 2), split, ...suspicions], operations, [], NOT_JUDGED, injected);
  const all = feedLines(events);
  const ticks = (room: number, size = 1) => chooseLines(all, room, () => size).map(({ tick }) => tick);

  it("keeps the operation with the focus even if it does not fit", () => {
    expect(ticks(0)).not.toContain(24);
    expect(chooseLines(all, 0, () => 1, 2).map(({ tick }) => tick)).toContain(24);
  });

  it("recognizes the user's faults and operations", () => {
    expect(all.filter(({ isOwn }) => isOwn).map(({ tick }) => tick)).toEqual([30, 12]);
  });

  it("does not take the scenario's operation on a similar key for the user's", () => {
    const isOwn = (key: string, text: string) => {
      const read = operation(1, { key, started: 10, ended: 12, outcome: "success" });
      return feedEvents([], [read], [], NOT_JUDGED, [{ ...injected[0]!, text }])[0]!.isOwn;
    };
    expect([isOwn("a", "READ tea"), isOwn("tea", "READ tea VIA 3"), isOwn("a b", 'READ "a b"')]).toEqual([
      false,
      true,
      true,
    ]);
  });

  it("keeps the faults, the user's actions and the newest line, even if they do not fit", () => {
    expect(ticks(0)).toEqual([80, 30, 12, 5]);
  });

  it("fills the rest with the newest operation, and then with the newest lines", () => {
    expect(ticks(5)).toEqual([80, 30, 24, 12, 5]);
    expect(ticks(14, 2)).toEqual([80, 70, 60, 30, 24, 12, 5]);
    expect(ticks(99)).toHaveLength(all.length);
  });
});

const describeAll = (events: FeedEvent[]) => feedLines(events).map(describeLine);

it("the feed has one line for all guarantees that do not apply, with their plain names", () => {
  const violated = (tick: number, detail: string) => mark(tick, { kind: "violated", lane: "property", detail });
  const marks = [violated(20, "accuracy"), violated(30, "consistency"), violated(90, "replicas")];
  expect(describeAll(feedEvents(marks, [], [], { ...NOT_JUDGED, exempt: new Set(["accuracy", "replicas"]) }))).toEqual([
    "30 bad: Consistency is violated",
    "20–90 plain: Do not apply under these faults: “No live peer is removed”, “Keys are on their replicas”",
  ]);
});

describe("damaged keys", () => {
  const change = (tick: number, added: string, restored: string, count: number, kind = "unheld") =>
    ({
      tick,
      kind,
      added: [...added],
      restored: [...restored],
      positions: [],
      count,
      total: 100,
      holders: [],
    }) as DamageChange;
  const eventsOf = (damage: DamageChange[], marks: Mark[] = [], properties: PropertyChange[] = []) =>
    feedEvents(marks, [], properties, NOT_JUDGED, [], damage);

  it("get one line for neighbouring ticks, and another when none is left", () => {
    const damage = [change(10, "ab", "", 2), change(11, "c", "", 3), change(40, "", "a", 2), change(42, "", "bc", 0)];
    expect(describeAll(eventsOf(damage))).toEqual([
      "42 plain: No key is missing any more",
      "40 bad: 2 of 100 keys are on no running peer",
      "10–11 bad: 3 of 100 keys are on no running peer",
    ]);
  });

  it("stay red while only some are back", () => {
    expect(describeAll(eventsOf([change(10, "abc", "", 3), change(40, "", "a", 2)]))[0]).toBe(
      "40 bad: 2 of 100 keys are on no running peer",
    );
  });

  it("are not called back if they return with a wrong value", () => {
    const damage = [change(10, "a", "", 1), change(40, "", "a", 0), change(40, "a", "", 1, "wrong")];
    expect(describeAll(eventsOf(damage))).toEqual([
      "40 bad: 1 of 100 keys has a wrong value",
      "40 plain: No key is missing any more",
      "10 bad: 1 of 100 keys is on no running peer",
    ]);
  });

  it("replace the line about a value on crashed peers, and a recovery is not called a repair", () => {
    const wait = mark(10, { kind: "wait", detail: "durability" });
    const repair = [
      { tick: 11, name: "replicas", standing: "open" },
      { tick: 35, name: "replicas", standing: "holds" },
    ] as PropertyChange[];
    const texts = (damage: DamageChange[]) => eventsOf(damage, [wait], repair).map(({ text }) => text);
    expect(texts([])).toEqual(["A written value exists only on crashed peers"]);
    expect(texts([change(10, "ab", "", 2)])).toEqual(["2 of 100 keys are on no running peer"]);
  });

  it("link to the question about a key, as of their tick", () => {
    expect(eventsOf([change(10, "&b", "", 2)])).toMatchObject([{ why: "key=%26&tick=11" }]);
  });

  it("stay in a list that has no room", () => {
    const events = eventsOf([change(10, "a", "", 1)], [mark(50, { kind: "suspected", lane: "detection", peer: 1 })]);
    expect(chooseLines(feedLines(events), 0, () => 1).map(({ tick }) => tick)).toEqual([50, 10]);
  });
});

it("the feed calls a crash the user's if the answers name its line, unless the test may have caused it", () => {
  const faults = [
    { tick: 120, verb: "FAIL", text: "FAIL 3", peers: [3] },
    { tick: 140, verb: "FAIL RANDOM", text: "FAIL RANDOM", peers: [] },
    { tick: 175, verb: "FAIL RANDOM", text: "FAIL RANDOM", peers: [] },
  ] as unknown as ActionInfo[];
  const added = findAddedFaults(faults, ["AT 120 FAIL 3", "AT 140 FAIL RANDOM", "AT 175 FAIL RANDOM"], [120, 175]);
  const marks = [crash(120, 2), crash(120, 3), crash(140, 4), crash(175, 5), crash(175, 6)];
  expect(describeAll(feedEvents(marks, [], [], NOT_JUDGED, [], [], added))).toEqual([
    "175 fault: Peers 5 and 6 crash",
    "140 fault: You crash peer 4",
    "120 fault: You crash peer 3",
    "120 fault: Peer 2 crashes",
  ]);
});

describe("an event is never listed before its cause", () => {
  const suspicion = (tick: number, peer: number) => mark(tick, { kind: "suspected", lane: "detection", peer });

  it("a merged line stands at its first tick", () => {
    const marks = [crash(109, 1), crash(113, 2), suspicion(115, 1), crash(117, 3)];
    expect(lines(marks, [])).toEqual(["115 doubtful: Peer 1 is suspected", "109–117 fault: Peers 1, 2 and 3 crash"]);
  });

  it("a violation follows the answer of the same tick that has caused it", () => {
    const violated = mark(15, { kind: "violated", lane: "property", detail: "consistency" });
    const events = feedEvents([violated], [operation(1, { ended: 15, outcome: "success" })], [], NOT_JUDGED);
    expect(events.map(({ stage }) => stage)).toEqual(["success", "guarantee"]);
  });

  /** Each peer goes through these steps again and again, and each step is the cause of the next. */
  const CHAIN: Partial<Mark>[] = [
    { kind: "crashed", lane: "failure" },
    { kind: "suspected", lane: "detection" },
    { kind: "removed", lane: "detection" },
    { kind: "violated", lane: "property", detail: "accuracy" },
    { kind: "restarted", lane: "peer" },
  ];
  const RESTART = CHAIN.length - 1;

  it.each(Array.from({ length: 100 }, (_, seed) => seed + 1))("in random chains with seed %i", (seed) => {
    let state = seed;
    const random = (limit: number) => (state = (state * 48271) % 2147483647) % limit;
    const marks: Mark[] = [];
    /** Pairs of a cause and its effect. A mark is identified by its question. */
    const pairs: [string, string][] = [];
    for (let peer = 1; peer <= 6; peer++) {
      let tick = random(30);
      for (let step = 0; step < 2 * CHAIN.length; step++) {
        const index = step % CHAIN.length;
        // A restart depends on the crash, and not on its detection.
        const causeStep = index === RESTART ? step - RESTART : step - 1;
        if (step) pairs.push([`${peer}.${causeStep}`, `${peer}.${step}`]);
        tick += index === RESTART ? 1 + random(4) : random(4);
        marks.push(mark(tick, { ...CHAIN[index], peer, why: `${peer}.${step}`, injected: random(4) === 0 }));
      }
    }
    const many = (all: readonly FeedEvent[]) => all.map(({ why }) => why).join(" ");
    const events = feedEvents(marks, [], [], NOT_JUDGED).map((event) => ({ ...event, text: event.why, many }));
    const oldestFirst = feedLines(events).reverse();
    const rowOf = (name: string) => oldestFirst.findIndex(({ text }) => text.split(" ").includes(name));
    expect(oldestFirst.flatMap(({ text }) => text.split(" "))).toHaveLength(marks.length);
    expect(pairs.filter(([cause, effect]) => rowOf(cause) >= rowOf(effect))).toEqual([]);
    const ticks = oldestFirst.map(({ tick }) => tick);
    expect(ticks).toEqual(ticks.toSorted((a, b) => a - b));
  });
});

it("a paused peer that crashes is not said to resume", () => {
  const marks = [mark(9, { kind: "fault-ended", detail: "PAUSE", peer: 3 }), mark(9, { kind: "crashed", peer: 3 })];
  const judged = { expected: new Set<number>(), wrong: new Set<number>() };
  expect(feedEvents(marks, [], [], judged)).toHaveLength(1);
  expect(feedEvents(marks.slice(0, 1), [], [], judged)).toHaveLength(1);
});
