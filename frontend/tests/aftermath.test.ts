import { describe, expect, it } from "vitest";
import { chooseVictim } from "../src/faults/formValues";
import { type AftermathInput, describeAftermath, interventionAt, settledAt } from "../src/run/aftermath";
import type { Check, PropertyChange } from "../src/wire";
import { action, key, mark, operation, peer, NO_SUBJECTS } from "./fixtures";

const change = (tick: number, name: string, standing: PropertyChange["standing"]): PropertyChange => ({
  tick,
  name,
  standing,
  text: "",
  key: null,
  ...NO_SUBJECTS,
  kind: name === "replicas" && standing !== "holds" ? "misplaced" : "",
});
const REPAIR = [change(101, "replicas", "open"), change(126, "replicas", "holds")];
const REMOVAL = mark(122, { lane: "detection", kind: "removed", peer: 7 });
const CRASH = action(100, "FAIL 7");

describe("an intervention", () => {
  const [read, second] = [action(104, "READ k", { is_fault: false }), action(120, "FAIL 8")];
  const ACTIONS = [action(10, "FAIL 1"), CRASH, read, second];

  it("joins faults that are close together, and omits operations and future faults", () => {
    expect(interventionAt(ACTIONS, 200, 30)).toEqual({ first: 100, last: 120, faults: [CRASH, second] });
    expect(interventionAt(ACTIONS, 120, 30)?.faults).toEqual([CRASH]);
    expect(interventionAt([read], 200, 30)).toBeNull();
  });

  it("ends after the recovery time if no property is open, and at the latest after four times as long", () => {
    const late = [REPAIR[0]!, change(150, "replicas", "holds")];
    expect([settledAt(100, REPAIR, 30, 129), settledAt(100, REPAIR, 30, 500)]).toEqual([null, 130]);
    expect([settledAt(100, late, 30, 149), settledAt(100, late, 30, 500)]).toEqual([null, 150]);
    expect([settledAt(100, [REPAIR[0]!], 30, 219), settledAt(100, [REPAIR[0]!], 30, 500)]).toEqual([null, 220]);
  });

  it("is over as soon as the member lists and the copies are right again", () => {
    const crash = [
      change(101, "completeness", "open"),
      REPAIR[0]!,
      change(123, "completeness", "holds"),
      REPAIR[1]!,
      change(128, "completeness", "open"),
    ];
    expect(settledAt(100, crash, 30, 500)).toBe(126);
  });
});

describe("the summary of a fault's consequences", () => {
  const SAME = { operations: [], checks: [], marks_a: [], marks_b: [] };
  const violation = (tick: number, detail: string) => mark(tick, { kind: "violated", detail });
  const failed = [{ id: "read.1", max: 9, points: 0 }] as Check[];
  const timedOut = operation(1, { ended: 111, outcome: "timeout" });
  const told = (over: Partial<AftermathInput>) =>
    describeAftermath({
      intervention: { first: 100, last: 100, faults: [CRASH] },
      until: 130,
      isOver: true,
      marks: [mark(100, { peer: 7, injected: true }), REMOVAL],
      properties: REPAIR,
      comparison: SAME,
      grade: null,
      ...over,
    });

  it("reports the removal, the repair and the grade", () => {
    expect(told({ grade: { failed: [], isFinal: true } })).toEqual({
      text: "You crashed peer 7 at tick 100: all peers had removed it 22 ticks later, every key had all its copies again 25 ticks later, and no points were lost.",
      isBad: false,
    });
  });

  it("reports only events up to the given tick", () => {
    expect(told({ until: 105, isOver: false }).text).toBe(
      "You crashed peer 7 at tick 100: some keys have too few copies.",
    );
  });

  it("reports a lost key as lost, not as repaired", () => {
    const properties = [...REPAIR, change(101, "durability", "violated")];
    expect(
      told({
        marks: [],
        properties,
        comparison: {
          operations: [{ a: { ...timedOut, outcome: "success" }, b: timedOut }],
          checks: [{ section: "mp2", check: "read.1", a: 9, b: 0, most: 9 }],
          marks_a: [],
          marks_b: [violation(100, "durability")],
        },
        grade: { failed, isFinal: false },
      }),
    ).toEqual({
      text: "You crashed peer 7 at tick 100: at least one key was lost, 1 operation got no answer, and 1 check failed, which costs 9 points.",
      isBad: true,
    });
  });

  it("predicts a failing check, but omits harm that happens after the shown tick", () => {
    const comparison = {
      operations: [111, 125].map((ended) => ({ a: null, b: { ...timedOut, ended } })),
      checks: [{ section: "mp2", check: "read.1", a: 9, b: 0, most: 9 }],
      marks_a: [],
      marks_b: [violation(112, "accuracy")],
    };
    const at = (aheadOf: number) => told({ comparison, grade: { failed, isFinal: false }, aheadOf }).text;
    expect(at(112)).toBe(
      "You crashed peer 7 at tick 100: 1 operation got no answer, and 1 check will fail, which costs 9 points.",
    );
    expect(at(113)).toContain("live peers were considered dead");
  });

  it("does not say that a timeout cost no points while the checks are undecided", () => {
    const comparison = { ...SAME, operations: [{ a: { ...timedOut, outcome: "success" as const }, b: timedOut }] };
    expect(told({ comparison, grade: { failed: [], isFinal: false } }).text).toBe(
      "You crashed peer 7 at tick 100: 1 operation got no answer, and the checks are not decided yet.",
    );
  });

  it("does not blame an injected fault for failures that also happen without it", () => {
    const marks = [mark(100, { peer: 7, injected: true }), mark(110, { peer: 1 }), REMOVAL];
    const operations = [{ a: timedOut, b: { ...timedOut, ended: 112 } }];
    const comparison = {
      ...SAME,
      operations,
      marks_a: [violation(110, "progress")],
      marks_b: [violation(112, "progress")],
    };
    expect(told({ marks, comparison, grade: { failed, isFinal: true } })).toEqual({
      text: "You crashed peer 7 at tick 100: all peers had removed it 22 ticks later, and no points were lost.",
      isBad: false,
    });
  });

  it("does not call a fault harmless before the runs are compared", () => {
    expect(told({ marks: [], properties: [], comparison: null }).text).toBe("You crashed peer 7 at tick 100.");
  });

  it("lists several faults of different kinds", () => {
    const intervention = {
      first: 100,
      last: 110,
      faults: [
        action(100, "FAIL 2"),
        action(105, "FAIL 4"),
        action(110, "HEAL", { deed: "", words: "ended the faults" }),
      ],
    };
    expect(told({ intervention, marks: [], properties: [] }).text).toBe(
      "You crashed peers 2 and 4 and ended the faults at ticks 100, 105 and 110: nothing that you did caused a lost answer or violated a guarantee.",
    );
  });
});

it("the crash button picks the selected peer, else a live holder of the shown key, else the last member", () => {
  const [peers, keys] = [[peer(1), peer(2), peer(3, { state: "failed" }), peer(4)], [key("a", { holders: [1, 2, 3] })]];
  expect(chooseVictim(peers, keys, { type: "peer", peer: 1 }, "a")).toBe(1);
  expect([chooseVictim(peers, keys, null, "a"), chooseVictim(peers, keys, { type: "key", key: "a" })]).toEqual([2, 2]);
  expect([chooseVictim(peers, keys, null), chooseVictim([], [], null)]).toEqual([4, null]);
});
