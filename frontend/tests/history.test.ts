import { describe, expect, it } from "vitest";
import { parseUrl, runRoute, formatUrl } from "../src/routing/routes";
import {
  operationsAround, type EdgeAxis, truncate, edgeAt, copyValues, labelsOf, layoutAxis, layoutBands, layoutOperations, axisLength, MAX_OPERATIONS, placeOf, describeOrder, describeTicks, operationLabel,
} from "../src/views/history/operationLayout"; // prettier-ignore
import type { Disturbance, OperationView } from "../src/wire";
import { operation } from "./fixtures";

/** A successful operation of peer `via` in these ticks. */
const done = (
  transaction: number,
  via: number,
  [started, ended]: readonly [number, number],
  over: Partial<OperationView>,
) => operation(transaction, { coordinator: via, started, ended, outcome: "success", ...over });

/** Two concurrent writes, then a read; then another write, and a read that misses it. */
const OPERATIONS = [
  done(1, 1, [10, 12], { kind: "create", value: "a" }),
  done(2, 1, [11, 13], { kind: "update", value: "b" }),
  done(3, 2, [100, 102], { value: "b" }),
  done(4, 3, [110, 112], { kind: "delete", value: "b" }),
  done(5, 2, [120, 122], { value: "b" }),
];
const scene = layoutOperations(OPERATIONS, [1, 2, 3, 4], 200, 600);
const at = (transaction: number) => scene.bars.find((bar) => bar.operation.transaction === transaction)!;

describe("the time axis of a history", () => {
  const axis = layoutAxis(
    [
      { from: 10, to: 13, room: 90 },
      { from: 12, to: 13, room: 0 },
      { from: 5000, to: 5003, room: 90 },
    ],
    0,
  );

  it("has room for labels, and compresses long gaps", () => {
    const [start, end, next] = [10, 13, 5000].map((edge) => placeOf(axis, edge));
    expect(end! - start!).toBe(90);
    expect(next! - end!).toBeLessThan(60);
    expect(axisLength(axis)).toBe(placeOf(axis, 5003));
  });

  it("is monotonic, and converts positions back to ticks", () => {
    const ticks = [10, 11, 12, 13, 2000, 5000, 5003];
    const places = ticks.map((tick) => placeOf(axis, tick));
    expect([...places].sort((a, b) => a - b)).toEqual(places);
    expect(ticks.map((tick) => edgeAt(axis, placeOf(axis, tick)))).toEqual(ticks);
    expect([edgeAt(axis, -50), edgeAt(axis, 1e6)]).toEqual([10, 5003]);
  });

  it("grows to fill the width, within limits", () => {
    const stretch = [{ from: 0, to: 2, room: 100 }];
    expect(axisLength(layoutAxis(stretch, 180))).toBe(180);
    expect(axisLength(layoutAxis(stretch, 1e5))).toBe(250);
    expect(axisLength(layoutAxis([], 500))).toBe(0);
  });
});

describe("the bars of a history", () => {
  it("are in the lane of their coordinator, in separate rows if concurrent", () => {
    expect(scene.lanes).toEqual([
      { peer: 1, row: 0, rows: 2 },
      { peer: 2, row: 2, rows: 1 },
      { peer: 3, row: 3, rows: 1 },
    ]);
    expect(scene.bars.map(({ row }) => row)).toEqual([0, 1, 2, 3, 2]);
  });

  it("of a contradiction are in the top lanes", () => {
    const { lanes } = layoutOperations(OPERATIONS, [], 200, 600, 1, 1, [5, 4]);
    expect(lanes.map(({ peer, row }) => [peer, row])).toEqual([
      [2, 0],
      [3, 1],
      [1, 2],
    ]);
  });

  it("have the numbers of the linearization at possible points", () => {
    expect(scene.order.map(({ number }) => number)).toEqual([1, 2, 3, 4]);
    expect(at(5).number).toBeNull();
    const points = scene.order.map(({ point }) => point);
    expect([...points].sort((a, b) => a - b)).toEqual(points);
    for (const { from, to, point } of scene.order) expect(from <= point && point <= to).toBe(true);
  });

  it("may take effect after a timeout", () => {
    const late = layoutOperations(
      [
        operation(1, { kind: "create", value: "a", started: 10, ended: 20, outcome: "timeout" }),
        done(2, 1, [30, 32], { outcome: "failure" }),
        done(3, 2, [40, 42], { value: "a" }),
      ],
      [2, 1, 3],
      50,
      900,
    );
    const [given, ...rest] = late.bars;
    expect(given!.open).toBe(true);
    expect(given!.point).toBeGreaterThan(given!.to);
    expect(rest.map(({ row }) => row)).toEqual([1, 2]); // later ones do not overlap it
  });

  it("determine the values of a linearized register, up to the contradiction", () => {
    const held = copyValues(scene.order, at(5).to);
    expect(held.map(({ value }) => value)).toEqual(["a", "b", null]);
    expect(held.map(({ from }) => from)).toEqual([at(1).point, at(2).point, at(4).point]);
    expect(held.at(-1)!.to).toBe(at(5).to);
  });

  it("extend to the end of the run while there is no answer", () => {
    const { axis, bars } = layoutOperations([operation(1, { started: 10 }), done(2, 2, [10, 12], {})], [], 90, 300);
    expect(bars.map(({ open, to }) => [open, to === axisLength(axis)])).toEqual([
      [true, true],
      [false, false],
    ]);
    expect(layoutOperations([], [], 15, 300).bars).toEqual([]);
  });

  it("are limited to those around the cursor, with unchanged numbers", () => {
    const many = Array.from({ length: 3 * MAX_OPERATIONS }, (_, i) =>
      done(i + 1, (i % 10) + 1, [i, i + 3], { value: "x" }),
    );
    expect(operationsAround(many.slice(0, MAX_OPERATIONS), 5)).toHaveLength(MAX_OPERATIONS);
    for (const at of [0, 700, 1234, many.length - 1]) expect(operationsAround(many, at)).toContain(many[at]);
    const some = operationsAround(many, 1234);
    expect(operationsAround(many, 1240)).toEqual(some);
    const [first] = layoutOperations(
      some,
      many.map(({ transaction }) => transaction),
      many.length,
      800,
    ).order;
    expect(first!.number).toBe(first!.operation.transaction);
  });
});

describe("the texts of a history", () => {
  it("contain the operation and its outcome", () => {
    const words = (over: Partial<OperationView>) => operationLabel(operation(1, { value: "v", ...over }));
    expect(words({ outcome: "success" })).toBe("read → v");
    expect(words({ outcome: "failure" })).toBe("read: no such key");
    expect(words({ kind: "create", outcome: "failure" })).toBe("create v: exists");
    expect(words({ kind: "update", outcome: "timeout" })).toBe("update v: timed out");
    expect(words({ kind: "delete", outcome: "success" })).toBe("delete");
    expect(words({})).toBe("read …");
  });

  it("contain the ticks, the coordinator and the number in the linearization", () => {
    expect(describeTicks(OPERATIONS[0]!)).toBe("via peer 1, ticks 10 to 12");
    expect(describeTicks(operation(1))).toBe("via peer 1, from tick 10 on");
    expect([describeOrder(at(1), false), describeOrder(at(5), false), describeOrder(at(5), true)]).toEqual([
      "number 1 in the order",
      "not in the order",
      "part of the contradiction",
    ]);
  });

  it("are truncated if there is no room", () => {
    expect([truncate("read → coffee", 20), truncate("read → coffee", 8), truncate("read", 2)]).toEqual([
      "read → coffee",
      "read → …",
      "",
    ]);
  });

  it("label the starts first, without overlaps", () => {
    const labels = labelsOf(scene.bars);
    expect(labels.filter(({ anchor }) => anchor === "start").map(({ tick }) => tick)).toContain(120);
    expect(labels.map(({ tick }) => tick)).toContain(122);
    const both = labelsOf([at(1), { ...at(2), from: at(1).from + 1 }]);
    expect(both.map(({ tick }) => tick)).not.toContain(11);
  });
});

describe("a disturbance", () => {
  const axis: EdgeAxis = { edges: [0, 100], places: [0, 1000] };
  const fault = (since: number, until: number | null, says = "x"): Disturbance => ({
    title: "Title",
    says,
    does: "cuts",
    peer: null,
    since,
    until,
  });

  it("has a band, in a separate row if concurrent", () => {
    const { shown, rows } = layoutBands([fault(10, 50), fault(20, null), fault(60, 70)], axis, 100);
    expect(shown.map(({ row, from, to }) => [row, from, to])).toEqual([
      [0, 100, 500],
      [1, 200, 1000],
      [0, 600, 700],
    ]);
    expect(rows).toBe(2);
  });

  it("has a short text if there is no room, and none if it ended before", () => {
    const [wide, narrow] = layoutBands([fault(10, 50, "says more"), fault(60, 61, "says more")], axis, 100).shown;
    expect([wide!.text, narrow!.text]).toEqual(["says more", "Title"]);
    expect(layoutBands([fault(10, 50)], { edges: [60, 100], places: [0, 500] }, 100).shown).toEqual([]);
  });

  it("is only counted if there are too many at the same time", () => {
    const crowd = Array.from({ length: 9 }, () => fault(10, 50));
    expect(layoutBands(crowd, axis, 100)).toMatchObject({ rows: 4, more: 5 });
  });
});

it("the URL contains a selected operation, with its key", () => {
  const page = runRoute("r", { selection: { type: "key", key: "a b", operation: 7 }, tab: "history" });
  const address = formatUrl(page);
  expect(address).toBe("/runs/r?key=a+b&operation=7&tab=history");
  expect(parseUrl(...(address.split("?") as [string, string]))).toEqual(page);
});
