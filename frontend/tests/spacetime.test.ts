import { describe, expect, it, vi } from "vitest";
import { parseUrl, formatUrl } from "../src/routing/routes";
import { LatestQuery } from "../src/run/latestQuery.svelte";
import { fateOf, roleOf } from "../src/run/messages";
import { ALL, queryOf, readFilter, showOf, writeFilter } from "../src/views/messages/filter";
import {
  rangeAround, type Axis, edgeOf, rangeContaining, labelledTicks, layoutLanes, rangeLength, middleOf, moved, peersAt, rowAt, rangeShowing, tickAt, within, yOf, zoomed,
 placeBarLabels } from "../src/views/messages/messageLayout"; // prettier-ignore
import {
  barAt,
  barsOf,
  cellsOf,
  countBars,
  hitAt,
  lineAt,
  linesOf,
  linesOfExplanation,
  nextMessageLine,
  explainedMessages,
} from "../src/views/messages/messageScene";
import {
  describeAmount,
  describeRow,
  downIntervals,
  describeFate,
  paceIntervals,
} from "../src/views/messages/messageTexts";
import { whyOperation } from "../src/run/questions";
import { operationIn } from "../src/run/history";
import type { MessageWindow } from "../src/wire";
import { action, mark, messages, operation, step } from "./fixtures";

const range = (n: number): number[] => Array.from({ length: n }, (_, i) => i + 1);
/** Ten ticks from 100 on, 20 pixels wide; ten lanes, 40 pixels apart. */
const axis: Axis = { span: { first: 100, until: 110 }, left: 50, width: 200 };
const lanes = layoutLanes(range(10), new Set(), 20, 400);

describe("the shown ticks", () => {
  it("are within the run", () => {
    expect(rangeAround(5, 20, 700)).toEqual({ first: 0, until: 20 });
    expect(rangeAround(695, 20, 700)).toEqual({ first: 680, until: 700 });
    expect(within({ first: 0, until: 900 }, 700)).toEqual({ first: 0, until: 700 });
    expect(moved({ first: 100, until: 120 }, -500, 700)).toEqual({ first: 0, until: 20 });
  });

  it("are zoomed around a fixed tick", () => {
    const span = zoomed({ first: 100, until: 140 }, 0.5, 110, 700);
    expect(span).toEqual({ first: 105, until: 125 });
    expect(rangeLength(zoomed(span, 0.001, 110, 700))).toBe(6);
    expect(zoomed(span, 1000, 110, 700)).toEqual({ first: 0, until: 700 });
  });

  it("move with the cursor only if necessary", () => {
    const span = { first: 100, until: 120 };
    expect(rangeShowing(span, 110, 700)).toBe(span);
    expect(rangeShowing(span, 130, 700)).toEqual({ first: 112, until: 132 });
    expect(rangeShowing(span, 90, 700)).toEqual({ first: 88, until: 108 });
  });

  it("contain the steps of an explanation, or the last of them", () => {
    expect(rangeContaining([225, 235], 8, 60, 700)).toEqual({ first: 224, until: 237 });
    expect(rangeContaining([225], 13, 60, 700)).toEqual({ first: 219, until: 232 });
    expect(rangeContaining([10, 600], 8, 60, 700)).toEqual({ first: 542, until: 602 });
  });

  it("have events in the middle of their column, and snapshots at its edge", () => {
    expect(edgeOf(axis, 100)).toBe(50);
    expect(middleOf(axis, 100)).toBe(60);
    expect(tickAt(axis, 69.9)).toBe(100);
    expect(tickAt(axis, 70)).toBe(101);
    expect(labelledTicks(axis, 40)).toEqual([100, 102, 104, 106, 108]);
  });
});

describe("lanes", () => {
  it("exist for all peers, in the given order, if there is room", () => {
    const some = layoutLanes([3, 1, 2], new Set([1]), 10, 30);
    expect(some.peers).toEqual([3, 1, 2]);
    expect([yOf(some, 3), yOf(some, 1), yOf(some, 2), yOf(some, 4)]).toEqual([15, 25, 35, undefined]);
    expect([rowAt(some, 26), rowAt(some, 41), rowAt(some, 9)]).toEqual([1, null, null]);
  });

  it("exist only for the peers concerned if there are too many", () => {
    expect(layoutLanes(range(1000), new Set([7, 900]), 0, 500).peers).toEqual([7, 900]);
  });

  it("become bands if even those are too many", () => {
    const bands = layoutLanes(range(1000), new Set(range(400)), 0, 480);
    expect([bands.block, bands.pitch]).toEqual([25, 12]);
    expect(peersAt(bands, 1)).toEqual([26, 50]);
    expect(yOf(bands, 26)).toBe(yOf(bands, 50));
  });

  it("are closer together with a narrow filter", () => {
    const some = new Set(range(150));
    expect(layoutLanes(range(1000), some, 0, 500).block).toBeGreaterThan(1);
    expect(layoutLanes(range(1000), some, 0, 500, 1, true).block).toBe(1);
  });
});

describe("messages", () => {
  const sent = messages([
    ["102s0", "read", 1, 3, 0, 103],
    ["102s1", "read", 1, 2, 1, null],
    ["103s0", "reply", 3, 1, 2, null],
    ["104s0", "digest", 5, 6, 3, null],
    ["104s0+1", "digest", 5, 6, 0, 107],
    ["105m0", "gossip", 1, 99, 0, 106],
  ]);
  const lines = linesOf(sent, lanes, axis);

  it("go from sender and tick to receiver and tick", () => {
    expect(lines[0]).toMatchObject({ x1: 100, y1: 40, x2: 120, y2: 120, role: "query", fate: "arrives" });
  });

  it("stop halfway when they do not arrive", () => {
    expect(lines[1]).toMatchObject({ x2: 110, y2: 60, fate: "lost" });
    expect(lines.map((line) => line.fate)).toEqual(["arrives", "lost", "cut", "held", "arrives"]);
  });

  it("may be duplicated or late", () => {
    expect(lines.map((line) => line.isDuplicate)).toEqual([false, false, false, false, true]);
    expect(lines[3]!.isLate).toBe(true);
    expect(fateOf(3, 120)).toBe("arrives");
  });

  it("have no line without a lane", () => {
    expect(lines.some((line) => line.id === "105m0")).toBe(false);
  });

  it("have roles", () => {
    const roles = ["gossip", "read", "reply", "digest", "write"].map((kind) => roleOf(kind));
    expect(roles).toEqual(["gossip", "query", "reply", "repair", "write"]);
  });

  it("are found at a point", () => {
    expect(lineAt(lines, 110, 81)?.id).toBe("102s0");
    expect(lineAt(lines, 300, 300)).toBeNull();
  });

  it("are selected by the arrow keys, in order of time and from lane to lane", () => {
    const walk = [nextMessageLine(lines, null, "after")];
    while (walk.at(-1)) walk.push(nextMessageLine(lines, walk.at(-1)!, "after"));
    expect(walk.map((line) => line?.id)).toEqual(["102s0", "102s1", "103s0", "104s0", "104s0+1", undefined]);
    expect(nextMessageLine(lines, lines[0]!, "below")?.id).toBe("103s0");
    expect(nextMessageLine(lines, lines[2]!, "above")?.id).toBe("102s0");
  });

  it("are described with their fate, key and transaction", () => {
    expect(describeRow(sent, 1, [], lines[1]!.role)).toEqual({
      title: "read: peer 1 → peer 2",
      text: "Query round. Sent in tick 102, lost; key k, transaction 7.",
    });
    expect(describeRow(sent, 4, [], lines[4]!.role).text).toBe(
      "Sent in tick 104, arrives in tick 107, 2 ticks late; duplicated by a fault; key k, transaction 7.",
    );
    const ends = messages([
      ["5s0", "read", 1, 2, 2, null],
      ["5s1", "read", 1, 2, 3, null],
      ["5s2", "read", 1, 2, 0, 6],
      ["5s3", "read", 1, 2, 0, null],
    ]);
    expect(range(4).map((row) => describeFate(ends, row - 1, []))).toEqual([
      "cut off by the network",
      "delayed, has not arrived",
      "arrives in tick 6",
      "in flight",
    ]);
    expect(describeFate(ends, 2, [{ peer: 2, how: "down", from: 5, to: null }])).toBe(
      "arrives in tick 6, while the receiver is down",
    );
  });

  it("that are omitted are counted", () => {
    const window = { ...sent, first: 100, until: 104, counts: [7, 1, 2, 40_000] };
    expect(describeAmount(window, { first: 101, until: 103 })).toBe("3 messages in ticks 101 to 102");
    expect(describeAmount({ ...window, every: 12 }, { first: 101.5, until: 200 })).toBe(
      "40,003 messages in ticks 101 to 103. Only 1 in 12 is shown. Zoom in or filter to see more.",
    );
    expect(describeAmount(window, { first: 104, until: 120 })).toBe("");
  });
});

it("queries are sent one at a time, then the latest", async () => {
  vi.useFakeTimers();
  const answers: (() => void)[] = [];
  const asked: string[] = [];
  const diagram = new LatestQuery<MessageWindow>(
    (query) => {
      asked.push(query);
      return new Promise((resolve) => answers.push(() => resolve(messages([]))));
    },
    { interval: 500 },
  );
  diagram.request("from=1");
  await vi.runAllTimersAsync();
  for (const query of ["from=2", "from=3", "from=4"]) diagram.request(query);
  await vi.runAllTimersAsync();
  expect(asked).toEqual(["from=1"]);
  answers[0]!();
  await vi.runAllTimersAsync();
  expect(diagram.answer).not.toBeNull();
  expect(asked).toEqual(["from=1", "from=4"]);
  vi.useRealTimers();
});

describe("density", () => {
  it("counts the messages of each band, including unlisted ones", () => {
    const bands = layoutLanes(range(1000), new Set(range(400)), 0, 480);
    const sent = {
      ...messages([
        ["5m0", "gossip", 1, 3, 0, 6],
        ["5s4", "read", 25, 3, 1, null],
        ["5m8", "gossip", 26, 3, 2, null],
      ]),
      every: 4,
    };
    expect(cellsOf(sent, bands)).toEqual([
      { row: 0, tick: 5, sent: 8, gossip: 4, lost: 4 },
      { row: 1, tick: 5, sent: 4, gossip: 4, lost: 4 },
    ]);
  });

  it("has a bar per tick, or per several ticks", () => {
    const sent = { ...messages([]), first: 9, counts: [1, 2, 0, 4] };
    expect(countBars(sent, 1).map((bar) => bar.count)).toEqual([1, 2, 0, 4]);
    expect(countBars(sent, 10)).toEqual([
      { tick: 0, count: 1 },
      { tick: 10, count: 6 },
    ]);
  });
});

describe("the filter", () => {
  it("is unchanged after formatting and parsing", () => {
    for (const filter of [ALL, { show: "all", key: "a b:c", transaction: 12, peer: 3 }, { ...ALL, key: "50%" }])
      expect(readFilter(writeFilter(filter))).toEqual(filter);
    expect(writeFilter(ALL)).toBeNull();
  });

  it("ignores invalid words", () => {
    expect(readFilter("show:nonsense peer:-3 transaction:x key:%E0%A4%A hello")).toEqual(ALL);
  });

  it("is in the URL, together with the question of Why?", () => {
    const query = "?tick=240&tab=messages&messages=show%3Aall+peer%3A3&why=operation%3D103";
    expect(formatUrl(parseUrl("/runs/r", query)!)).toBe(`/runs/r${query}`);
  });

  it("hides gossip except in small clusters", () => {
    expect([showOf(ALL, 3), showOf(ALL, 10), showOf({ ...ALL, show: "all" }, 1000)]).toEqual(["all", "store", "all"]);
  });

  it("queries only existing ticks", () => {
    expect(queryOf(ALL, { first: 90.5, until: 130 }, 10, 100, 5)).toBe("from=89&to=100&layer=store&limit=5");
    expect(queryOf({ show: "reply", key: "k", transaction: 9, peer: 2 }, { first: 200, until: 230 }, 10, 100, 5)).toBe(
      "from=100&to=100&kind=reply&peer=2&key=k&transaction=9&limit=5",
    );
  });
});

describe("peers", () => {
  it("are down from a crash until their restart", () => {
    const marks = [
      mark(10),
      mark(12, { lane: "detection" }),
      mark(50, { lane: "peer", kind: "restarted" }),
      mark(70, { peer: 4 }),
    ];
    expect(downIntervals(marks)).toEqual([
      { peer: 3, how: "down", from: 10, to: 50 },
      { peer: 4, how: "down", from: 70, to: null },
    ]);
  });

  it("stay down when they are forgotten", () => {
    const marks = [mark(50), mark(80, { lane: "peer", kind: "forgotten" })];
    expect(downIntervals(marks)).toEqual([{ peer: 3, how: "down", from: 50, to: null }]);
  });

  it("are paused or slow according to the timeline", () => {
    const faults = [action(100, "PAUSE 3", { until: 140 }), action(120, "PAUSE 4"), action(200, "HEAL")];
    const injected = [action(130, "RESUME 3"), action(140, "SKEW 4 BY 2"), action(150, "SLOW 5 EVERY 4")];
    expect(paceIntervals({ faults, injected })).toEqual([
      { peer: 3, how: "paused", from: 100, to: 130 },
      { peer: 4, how: "paused", from: 120, to: 200 },
      { peer: 5, how: "slow", from: 150, to: 200 },
    ]);
  });
});

describe("operations", () => {
  const some = [
    operation(1, { started: 102, ended: 105, outcome: "timeout" }),
    operation(2, { started: 102, ended: 105, outcome: "timeout" }),
    operation(3, { started: 104, ended: null, coordinator: 2 }),
    operation(4, { started: 10, ended: 12 }),
  ];
  const bars = barsOf(some, lanes, axis, 108);

  it("are bars from start to end; identical ones share a bar", () => {
    expect(bars.map(({ operation: o, count, x1, x2 }) => [o.transaction, count, x1, x2])).toEqual([
      [1, 2, 100, 160],
      [3, 1, 140, 210],
    ]);
    expect(barAt(bars, 130, 41)?.count).toBe(2);
    expect(barAt(bars, 300, 41)).toBeNull();
  });

  it("have a bar of their own if they are wrong or expected", () => {
    const judged = barsOf(some, lanes, axis, 108, { expected: new Set([2]), wrong: new Set([3]) });
    expect(judged.map(({ judgement }) => judgement)).toEqual([null, "expected", "wrong"]);
  });

  it("have a tooltip and a question", () => {
    const scene = { axis, lanes, messages: messages([]), lines: [], bars, cells: [], intervals: [] };
    expect(hitAt(scene, 150, yOf(lanes, 2)!, 6)).toMatchObject({
      question: "operation=3",
      tooltip: { title: "read a through peer 2" },
    });
  });

  it("can be parsed back from their question", () => {
    expect([operationIn(whyOperation(12)), operationIn("message=1s0"), operationIn(null)]).toEqual([12, null, null]);
  });
});

it("a suspicion has a tooltip and a question", () => {
  const sent = { ...messages([]), moments: [{ tick: 104, observer: 7, member: 3, how: "suspects" as const }] };
  const scene = { axis, lanes, messages: sent, lines: [], bars: [], cells: [], intervals: [] };
  expect(hitAt(scene, middleOf(axis, 104), yOf(lanes, 7)!, 6)).toMatchObject({
    question: "suspect=3&by=7&tick=105",
    tooltip: { title: "Peer 7 suspects peer 3" },
  });
});

it("an explanation shows its messages even if the filter hides them", () => {
  const asked = ["102s1", "105s1"].map((id) => ({ id, source: 1, target: 2 }));
  const steps = [
    step(102, { part: "root", peers: [3] }),
    step(102, { part: "missing", peers: [1], messages: asked }),
    step(106, { part: "effect", peers: [1] }),
  ];
  const slice = explainedMessages({ question: "", answer: "", steps });
  expect([...slice.peers]).toEqual([3, 1, 2]);
  const listed = linesOf(
    messages([
      ["102s1", "read", 1, 2, 1, null],
      ["103s0", "read", 1, 2, 0, 104],
    ]),
    lanes,
    axis,
  );
  expect(linesOfExplanation(slice, listed, lanes, axis).map((line) => [line.id, line.fate])).toEqual([
    ["102s1", "lost"],
    ["105s1", "lost"],
  ]);
});

it("labels of overlapping operations are placed above and below their lane, and never overlap", () => {
  const labels = [...[0, 20, 40, 100].map((x) => ({ x, y: 50, width: 60 })), { x: 0, y: 90, width: 60 }];
  const places = (hasRoom: boolean) => placeBarLabels(labels, hasRoom).map(({ x, isBelow }) => [x, isBelow]);
  expect(places(true)).toEqual([[0, false], [20, true], [100, false], [0, false]]); // prettier-ignore
  expect(places(false).map(([x]) => x)).toEqual([0, 100, 0]);
});
