import { describe, expect, it } from "vitest";
import type { FaultPeriod, RunGrade } from "../src/wire";
import { faultSpans } from "../src/workbench/timeline/faultSpans";
import { problemSpans, roleSpans } from "../src/workbench/timeline/markSpans";
import {
  ARROW_WIDTH,
  type LaneFrame,
  layoutSpans,
  shareRows,
  type SpanBox,
} from "../src/workbench/timeline/spanLayout";
import {
  answerAt,
  findNextStart,
  foldLanes,
  resultAt,
  type Span,
  type SpanResult,
} from "../src/workbench/timeline/spans";
import { operationSpans, testSpans } from "../src/workbench/timeline/testSpans";
import { check, mark, operation, section } from "./fixtures";

const span = (from: number, over: Partial<Span> = {}): Span => ({
  kind: "fault",
  from,
  to: from + 5,
  labels: ["peer 3 crashes", "crash"],
  title: "Peer 3 crashes.",
  count: 1,
  noun: "crash",
  answers: [{ since: from, result: "good", text: "" }],
  ...over,
});
const rangesOf = (spans: readonly Span[]) => spans.map(({ from, to }) => [from, to]);
const resultsOf = (spans: readonly Span[], tick: number) => spans.map((each) => answerAt(each, tick).result);

describe("the layout of a lane", () => {
  /** One unit for each tick, and ten for each letter. */
  const FRAME: LaneFrame = {
    left: 0,
    right: 1000,
    xOf: (tick) => tick,
    getLiveTick: () => 600,
    widthOf: (label) => 10 * label.length,
    prefix: "",
  };
  const boxesOf = (spans: readonly Span[], maxRows = 1) => layoutSpans(spans, FRAME, maxRows).boxes;
  const labelsOf = (spans: readonly Span[]) => boxesOf(spans).map(({ label }) => label);
  const split = (from: number, to: number | null) => span(from, { to, noun: "split", labels: ["split"] });

  it("lets a label use the free room beside its span, and shortens it if there is none", () => {
    expect(labelsOf([span(0), span(200), span(270)])).toEqual(["peer 3 crashes", "crash", "peer 3 crashes"]);
  });

  it("puts a label inside its span if it fits, and before the span at the end of the lane", () => {
    const sides = boxesOf([span(0, { to: 50 }), span(100, { to: 149 }), span(990)]).map(({ side }) => side);
    expect(sides).toEqual(["inside", "after", "before"]);
  });

  it("keeps a label off the mark of the first suspicion", () => {
    const boxes = boxesOf([span(0, { to: 70, suspectedAt: 10 }), span(100, { to: 170, suspectedAt: 135 })]);
    expect(boxes).toMatchObject([
      { suspicion: 10, side: "inside", labelLeft: 14 },
      { suspicion: 135, side: "after", labelLeft: 170 },
    ]);
  });

  it("gives overlapping spans rows of their own, and lets an open span reach the newest tick", () => {
    expect(boxesOf([split(120, null), span(140, { to: 200 }), span(200, { to: 300 })], 4)).toMatchObject([
      { row: 0, left: 120, right: 600, goesOn: true },
      { row: 1, left: 140, right: 200, goesOn: false },
      { row: 1, left: 200, right: 300, goesOn: false },
    ]);
  });

  it("merges faults of the same kind if the rows run out, from the first start to the last end", () => {
    expect(boxesOf([span(0, { to: 300 }), split(5, 100), span(10, { to: 20 })], 2)).toMatchObject([
      { label: "2 crashes", left: 0, right: 300 },
      { label: "split", left: 5, right: 100 },
    ]);
    expect(labelsOf([split(0, 100), span(10)])).toEqual(["2 faults"]);
  });

  it("keeps the crashes of a churn in one row, and measures few labels", () => {
    const crashes = Array.from({ length: 20_000 }, (_, i) => span(i / 20, { to: i / 20 }));
    let measured = 0;
    const widthOf = (label: string) => {
      measured++;
      return FRAME.widthOf(label);
    };
    const { rowCount } = layoutSpans([split(0, null), ...crashes], { ...FRAME, widthOf }, 5);
    expect(rowCount).toBe(2);
    expect(measured).toBeLessThan(crashes.length / 10);
  });

  it("still names a new leader in a merged box", () => {
    const roles = ["candidate", "follower", "leader", "follower"].map((role, i) =>
      mark(i, { lane: "role", kind: "role", peer: i + 1, detail: `${role} in term 2` }),
    );
    expect(labelsOf(roleSpans(roles))).toEqual(["peer 3: leader in term 2 +3"]);
  });

  it("shares the rows between the lanes of faults", () => {
    const laneOf = (count: number) => ({ name: "", spans: Array.from({ length: count }, () => split(0, 99)) });
    const rowCounts = (...counts: number[]) =>
      shareRows(counts.map(laneOf), () => FRAME, 4).map(({ rowCount }) => rowCount);
    expect([rowCounts(1, 2), rowCounts(1, 9), rowCounts(9, 9), rowCounts(0)]).toEqual([[1, 2], [1, 3], [2, 2], [1]]);
  });

  /** Return the edges of a box's bar and label from left to right. They ascend if the label is where `side` says. */
  function edgesOf({ left, right, goesOn, side, labelLeft, labelWidth }: SpanBox): number[] {
    const tip = goesOn ? right + ARROW_WIDTH : right;
    const label = [labelLeft, labelLeft + labelWidth];
    if (side === "inside") return [left, ...label, right, tip];
    return side === "after" ? [left, tip, ...label] : [...label, left, tip];
  }

  it.each([1, 2])(
    "shows each span once with its true ends, and nothing overlaps or leaves the lane (seed %i)",
    (seed) => {
      let state = seed;
      const below = (limit: number) => {
        state = (state * 48271) % 2147483647;
        return state % limit;
      };
      for (let round = 0; round < 100; round++) {
        const right = 400 + below(3500);
        const ticks = 10 + below(5000);
        const xOf = (tick: number) => (tick * right) / ticks;
        const starts = Array.from({ length: [1, 6, 50, 1000][below(4)]! }, () => below(ticks + 1));
        const spans = starts
          .sort((a, b) => a - b)
          .map((from) =>
            span(from, {
              noun: ["crash", "split", "loss"][below(3)]!,
              to: below(30) ? Math.min(ticks, from + below(100)) : null,
              suspectedAt: from + below(20),
              labels: ["x".repeat(10 + below(40)), "y".repeat(1 + below(9))],
            }),
          );
        const maxRows = 1 + below(4);
        const { boxes, rowCount } = layoutSpans(spans, { ...FRAME, right, xOf, getLiveTick: () => ticks }, maxRows);

        const placed = boxes.flatMap((box) => box.spans);
        expect([placed.length, new Set(placed).size]).toEqual([spans.length, spans.length]);
        expect(rowCount).toBeLessThanOrEqual(maxRows);
        for (const box of boxes) {
          expect(box.label).not.toBe("");
          expect(box.left).toBe(xOf(Math.min(...box.spans.map(({ from }) => from))));
          const end = xOf(Math.max(...box.spans.map(({ to }) => to ?? ticks)));
          expect(box.right).toBeCloseTo(Math.max(end, box.left + 3));
        }
        for (let row = 0; row < rowCount; row++) {
          const edges = [0, ...boxes.filter((box) => box.row === row).flatMap(edgesOf), right + 3 + ARROW_WIDTH];
          expect(edges.filter((edge, i) => i > 0 && edge < edges[i - 1]! - 1e-5)).toEqual([]);
        }
      }
    },
  );

  it("keeps the spans that reach into the zoomed range, and drops those outside it", () => {
    const boxes = boxesOf([span(-90), span(-50, { to: 100 }), span(900, { to: 1100 }), span(1200)]);
    expect(boxes.map(({ left, right, goesOn }) => [left, right, goesOn])).toEqual([
      [0, 100, false],
      [900, 1000, true],
    ]);
  });
});

it("lanes are combined if there are more lanes than rows, but never those of faults", () => {
  const lane = (name: string, from: number) => ({ name, spans: [span(from)] });
  const lanes = [
    lane("Tests", 9),
    { ...lane("Yours", 0), faultsOf: "user" as const },
    lane("Roles", 5),
    lane("Problems", 1),
  ];
  expect(foldLanes(lanes, 4)).toBe(lanes);
  expect(foldLanes(lanes, 3).map(({ name, spans }) => [name, spans.map(({ from }) => from)])).toEqual([
    ["Tests", [9]],
    ["Yours", [0]],
    ["Roles, Problems", [1, 5]],
  ]);
});

describe("merged spans", () => {
  const ending = (result: SpanResult) => span(0, { answers: [{ since: 0, result, text: "" }] });

  it("show a success only if all have succeeded", () => {
    expect(resultAt([ending("good"), ending("good")], 9)).toBe("good");
    expect(resultAt([ending("good"), ending("bad")], 9)).toBe("bad");
    expect(resultAt([ending("good"), ending("plain")], 9)).toBe("plain");
    expect(resultAt([ending("good"), span(20)], 9)).toBe("open");
  });

  it("are visited one after the other by repeated clicks", () => {
    const spans = [span(10), span(12), span(15)];
    expect([99, 10, 12, 15].map((tick) => findNextStart(spans, tick))).toEqual([10, 12, 15, 10]);
  });
});

describe("the spans of tests and operations", () => {
  const gradeOf = (passed: boolean | null) => {
    const times = { starts_at: 150, result_at: passed === null ? null : 152, closes_at: 174 };
    return { mp1: section([]), mp2: section([check("read.1", { passed, ...times })]) } as RunGrade;
  };

  it("a test keeps its place, and shows its state at the cursor", () => {
    const pending = testSpans(gradeOf(false), gradeOf(null), 699);
    expect(rangesOf(pending)).toEqual([[150, 174]]);
    expect([149, 151].flatMap((tick) => resultsOf(pending, tick))).toEqual(["ahead", "open"]);
    expect(resultsOf(testSpans(gradeOf(false), gradeOf(false), 699), 160)).toEqual(["bad"]);
  });

  it("operations of one tick are a batch, which shows its worst ending", () => {
    const batch = [1, 2, 3].map((id) =>
      operation(id, { kind: "read", started: 10, ended: 10 + id, outcome: "success" }),
    );
    const spans = operationSpans(batch, { wrong: new Set([2]) });
    expect(spans).toMatchObject([{ from: 10, to: 13, labels: ["3 reads", "×3"] }]);
    expect([12, 13].flatMap((tick) => resultsOf(spans, tick))).toEqual(["open", "bad"]);
  });
});

describe("the span of a fault", () => {
  const crash = (peer: number, over: Partial<FaultPeriod> = {}): FaultPeriod => ({
    number: peer,
    kind: "crash",
    peer,
    is_added: false,
    began: 100,
    ended: 122,
    ending: "removed",
    suspected: 111,
    verb: "",
    text: "",
    ...over,
  });

  it("is active from its start until its end, wherever the run is", () => {
    const spans = faultSpans([crash(3)]);
    expect(spans).toMatchObject([{ from: 100, to: 122, suspectedAt: 111 }]);
    expect([99, 100, 121, 122].flatMap((tick) => resultsOf(spans, tick))).toEqual([
      "ahead",
      "active",
      "active",
      "over",
    ]);
    expect(resultsOf(faultSpans([crash(3, { ended: null, ending: "" })]), 9999)).toEqual(["active"]);
  });

  it("covers the peers that crash together, until the last one is removed", () => {
    const spans = faultSpans([crash(10, { ended: 124 }), crash(2, { suspected: 110 })]);
    expect(spans).toMatchObject([{ to: 124, suspectedAt: 110, count: 2, labels: ["crash 2, 10"] }]);
    expect(rangesOf(faultSpans([crash(2, { ended: null, ending: "" }), crash(10)]))).toEqual([[100, null]]);
  });

  it("is separate for the user's crash, for a peer that restarts early, and for each lasting fault", () => {
    const loss = (number: number) => crash(0, { number, kind: "lasting", peer: null, verb: "DROP", text: "x" });
    const restarted = crash(4, { ended: 105, ending: "restarted" });
    const spans = faultSpans([crash(2), crash(3, { is_added: true }), restarted, loss(5), loss(6)]);
    expect(spans.map(({ kind, labels }) => [kind, labels.at(-1)])).toEqual([
      ["fault", "crash 2"],
      ["yours", "crash 3"],
      ["fault", "crash 4"],
      ["fault", "loss"],
      ["fault", "loss"],
    ]);
  });

  it("has no moment of suspicion if the peer was suspected before it crashed", () => {
    expect(faultSpans([crash(3, { suspected: 100 })])[0]!.suspectedAt).toBeUndefined();
  });

  it("makes a merged box active as long as one of its faults is", () => {
    const spans = faultSpans([crash(3), crash(4, { began: 130, ended: 150 })]);
    expect([99, 110, 125, 140, 150].map((tick) => resultAt(spans, tick))).toEqual([
      "ahead",
      "active",
      "over",
      "active",
      "over",
    ]);
  });
});

it("exceptions and violations are red at every tick, unless the faults are to blame", () => {
  const violated = (detail: string) => mark(50, { lane: "property", kind: "violated", detail });
  const marks = [mark(9, { lane: "error", detail: "on_ping" }), violated("accuracy"), violated("invariant")];
  const spans = problemSpans(marks, ["accuracy"]);
  expect(spans.map(({ labels }) => labels[0])).toEqual(["error in on_ping", "invariant violated"]);
  expect(resultsOf(spans, 0)).toEqual(["bad", "bad"]);
});
