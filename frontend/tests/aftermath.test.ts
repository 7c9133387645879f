import { describe, expect, it } from "vitest";
import { chooseVictim } from "../src/faults/formValues";
import { isPlayedOut, settledAt } from "../src/run/aftermath";
import type { RunModel } from "../src/run/runModel";
import type { ActionInfo, PropertyChange } from "../src/wire";
import { info, key, peer, NO_SUBJECTS } from "./fixtures";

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

describe("the effect of a fault", () => {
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

it("the crash button picks the selected peer, else a live holder of the shown key, else the last member", () => {
  const [peers, keys] = [[peer(1), peer(2), peer(3, { state: "failed" }), peer(4)], [key("a", { holders: [1, 2, 3] })]];
  expect(chooseVictim(peers, keys, { type: "peer", peer: 1 }, "a")).toBe(1);
  expect([chooseVictim(peers, keys, null, "a"), chooseVictim(peers, keys, { type: "key", key: "a" })]).toEqual([2, 2]);
  expect([chooseVictim(peers, keys, null), chooseVictim([], [], null)]).toEqual([4, null]);
});

it("a paused run waits for the answer to a fault that ends by itself, but not forever for another", () => {
  const grade = {
    tick: 400,
    mp1: { checks: [] },
    mp2: { checks: [] },
    tolerance: { faults: [{ is_recovering: true }] },
  };
  const model = { live: { tick: 400 }, info: info(), operations: [], properties: [], grade } as unknown as RunModel;
  const isOver = (until: number | null) => isPlayedOut({ tick: 150, until, is_fault: true } as ActionInfo, model);
  expect([isOver(250), isOver(null)]).toEqual([false, true]);
});
