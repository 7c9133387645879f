import { describe, expect, it } from "vitest";
import type { DamageChange, Mark, PropertyChange, RunGrade } from "../src/wire";
import { type FaultHistory, faultSpans, type UserFault } from "../src/workbench/timeline/faultSpans";
import { problemSpans, roleSpans } from "../src/workbench/timeline/markSpans";
import { type LaneFrame, layoutSpans } from "../src/workbench/timeline/spanLayout";
import { answerAt, findNextStart, resultAt, type Span, type SpanResult } from "../src/workbench/timeline/spans";
import { operationSpans, testSpans } from "../src/workbench/timeline/testSpans";
import { action, check, mark, NO_SUBJECTS, operation, section } from "./fixtures";

const span = (from: number, over: Partial<Span> = {}): Span => ({
  kind: "fault",
  from,
  to: from + 5,
  labels: ["peer 3 crashes", "crash"],
  title: "Peer 3 crashes.",
  count: 1,
  answers: [{ since: from, result: "good", text: "" }],
  ...over,
});
const rangesOf = (spans: readonly Span[]) => spans.map(({ from, to }) => [from, to]);
const resultsOf = (spans: readonly Span[], tick: number) => spans.map((each) => answerAt(each, tick).result);

describe("the layout of a lane", () => {
  /** One unit for each tick, and ten for each letter. */
  const FRAME: LaneFrame = { left: 0, right: 1000, xOf: (tick) => tick, widthOf: (label) => 10 * label.length };
  const labelsOf = (spans: readonly Span[]) => layoutSpans(spans, FRAME).map(({ label }) => label);

  it("lets a label use the free room beside its span, and shortens it if there is none", () => {
    expect(labelsOf([span(0), span(200), span(260)])).toEqual(["peer 3 crashes", "crash", "peer 3 crashes"]);
  });

  it("merges spans that are too close for any label", () => {
    expect(labelsOf([0, 10, 20, 30, 40, 500].map((tick) => span(tick)))).toEqual(["5 faults", "peer 3 crashes"]);
  });

  it("still names the user's fault, or a new leader, in a merged box", () => {
    const yours = span(10, { kind: "yours", labels: ["you: crash 9"] });
    expect(labelsOf([span(0), yours, span(20), span(30)])).toEqual(["you: crash 9 +3"]);
    expect(labelsOf([yours, span(11)])).toEqual(["you: crash 9 +1"]);
    const roles = ["candidate", "follower", "leader", "follower"].map((role, i) =>
      mark(i, { lane: "role", kind: "role", peer: i + 1, detail: `${role} in term 2` }),
    );
    expect(labelsOf(roleSpans(roles))).toEqual(["peer 3: leader in term 2 +3"]);
  });

  it.each([1, 2])("shows each span once, and no labels overlap or leave the lane (seed %i)", (seed) => {
    let state = seed;
    const below = (limit: number) => {
      state = (state * 48271) % 2147483647;
      return state % limit;
    };
    for (let round = 0; round < 60; round++) {
      const right = 300 + below(3500);
      const ticks = 10 + below(5000);
      const starts = Array.from({ length: [1, 6, 50, 3000][below(4)]! }, () => below(ticks + 1));
      const spans = starts
        .sort((a, b) => a - b)
        .map((from) =>
          span(from, {
            kind: below(10) ? "fault" : "yours",
            to: below(10) ? from + below(100) : null,
            labels: ["x".repeat(10 + below(40)), "y".repeat(1 + below(9))],
          }),
        );
      const boxes = layoutSpans(spans, { ...FRAME, right, xOf: (tick) => (tick * right) / ticks });

      const placed = boxes.flatMap((box) => box.spans);
      expect(placed.length === spans.length && placed.every((each, i) => each === spans[i])).toBe(true);
      const edges = [0, ...boxes.flatMap(({ labelLeft, label }) => [labelLeft, labelLeft + 10 * label.length]), right];
      expect(edges.filter((edge, i) => i > 0 && edge < edges[i - 1]! - 1e-6)).toEqual([]);
    }
  });

  it("keeps a span that began before the zoomed range, and drops those outside it", () => {
    const boxes = layoutSpans([span(-90), span(-50, { to: null }), span(1200)], FRAME);
    expect(boxes.map(({ left, right }) => [left, right])).toEqual([[0, null]]);
  });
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
  /** The property has this status from the end of `tick` on. */
  const status = (tick: number, name: string, standing: PropertyChange["standing"]): PropertyChange => ({
    ...NO_SUBJECTS,
    tick: tick + 1,
    name,
    standing,
    text: "",
    key: null,
  });
  const unheld = (tick: number, count: number): DamageChange => ({
    tick,
    kind: "unheld",
    count,
    total: 100,
    added: [],
    restored: [],
    positions: [],
  });
  const lasting = (tick: number, kind: Mark["kind"], detail: string) =>
    mark(tick, { lane: "network", kind, detail, peer: null });
  const CRASH: FaultHistory = {
    marks: [mark(100)],
    properties: [
      status(100, "completeness", "open"),
      status(100, "replicas", "open"),
      status(120, "completeness", "holds"),
      status(125, "replicas", "holds"),
    ],
    damage: [],
    planned: [],
    injected: [],
    userFaults: [],
    activeSince: [],
  };
  const SURVIVED: UserFault = {
    lines: ["AT 100 FAIL 3"],
    began: 100,
    closed: 128,
    shown: { result: "good", text: "" },
  };
  const YOUR_CRASH: FaultHistory = { ...CRASH, injected: [action(100, "FAIL 3")], userFaults: [SURVIVED] };

  it("ends when the member lists and the copies are right again", () => {
    const spans = faultSpans(CRASH);
    expect(rangesOf(spans)).toEqual([[100, 125]]);
    expect([99, 124, 125].flatMap((tick) => resultsOf(spans, tick))).toEqual(["ahead", "open", "good"]);
  });

  it.each([
    ["the test", CRASH],
    ["the user", YOUR_CRASH],
  ])("of %s stays open until lost keys are back", (_, history) => {
    const lost = faultSpans({ ...history, damage: [unheld(100, 13)] });
    expect([rangesOf(lost), resultsOf(lost, 500)]).toEqual([[[100, null]], ["doubtful"]]);
    const back = faultSpans({ ...history, damage: [unheld(100, 13), unheld(200, 0)] });
    expect(rangesOf(back)).toEqual([[100, 200]]);
    expect([199, 200].flatMap((tick) => resultsOf(back, tick))).toEqual(["doubtful", "good"]);
  });

  it("of the user is apart from the test's crash in the same tick", () => {
    const spans = faultSpans({ ...YOUR_CRASH, marks: [mark(100), mark(100, { peer: 7 })] });
    expect(spans.map(({ kind, to, labels }) => [kind, to, labels[0]])).toEqual([
      ["yours", 128, "you: peer 3 crashes"],
      ["fault", 125, "peer 7 crashes"],
    ]);
  });

  it("that lasts ends with its end or its replacement, and is open while it is active", () => {
    const marks = [
      lasting(10, "fault-began", "DROP"),
      lasting(20, "fault-began", "DROP"),
      lasting(30, "fault-ended", "DROP"),
      lasting(40, "fault-began", "DELAY"),
    ];
    expect(rangesOf(faultSpans({ ...CRASH, marks, activeSince: [40] }))).toEqual([
      [10, 20],
      [20, 30],
      [40, null],
    ]);
  });

  it("claims no recovery if no property is checked", () => {
    const marks = [mark(100), mark(122, { lane: "detection", kind: "removed" })];
    const spans = faultSpans({ ...CRASH, marks, properties: [] });
    expect([rangesOf(spans), resultsOf(spans, 500)]).toEqual([[[100, 122]], ["plain"]]);
    const lost = faultSpans({ ...CRASH, marks, properties: [], damage: [unheld(100, 13)] });
    expect([rangesOf(lost), resultsOf(lost, 500)]).toEqual([[[100, null]], ["doubtful"]]);
  });
});

it("exceptions and violations are red at every tick, unless the faults are to blame", () => {
  const violated = (detail: string) => mark(50, { lane: "property", kind: "violated", detail });
  const marks = [mark(9, { lane: "error", detail: "on_ping" }), violated("accuracy"), violated("invariant")];
  const spans = problemSpans(marks, ["accuracy"]);
  expect(spans.map(({ labels }) => labels[0])).toEqual(["error in on_ping", "invariant violated"]);
  expect(resultsOf(spans, 0)).toEqual(["bad", "bad"]);
});
