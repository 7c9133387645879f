import { describe, expect, it } from "vitest";
import {
  eventsOf,
  groupDifferences,
  keyDifferences,
  peerDifferences,
  settingsOf,
  sharedMarks,
  splitBands,
} from "../src/compare/differences";
import { distinctTitles } from "../src/compare/titles";
import type { Comparison, RunInfo } from "../src/wire";
import { key, mark, peer, snapshot } from "./fixtures";

describe("two snapshots of one tick", () => {
  const before = snapshot(9);

  it("have no differences if they are equal", () => {
    expect(peerDifferences(before, snapshot(9))).toEqual([]);
    expect(keyDifferences(before.keys!, snapshot(9).keys!)).toEqual([]);
  });

  it("differ in a peer's state, suspicions and copies", () => {
    const after = snapshot(9, { peers: [peer(1), peer(2), peer(3, { state: "failed", suspected_by: 2, copies: 0 })] });
    expect(peerDifferences(before, after)).toEqual([
      {
        what: 3,
        a: ["member", "suspected by none", "stores 30 copies"],
        b: ["crashed", "suspected by 2", "stores 0 copies"],
      },
    ]);
  });

  it("differ in a peer's member list", () => {
    const after = snapshot(9, { ages: btoa("\x00\x01\xff\x01\x00\x02\xff\x19\x00") });
    expect(peerDifferences(before, after)).toEqual([{ what: 1, a: ["lists 3"], b: ["does not list 3"] }]);
  });

  it("differ in a peer that exists in only one", () => {
    const after = snapshot(9, { peers: [...before.peers, peer(4)], ages: null });
    expect(peerDifferences(before, after)).toEqual([{ what: 4, a: ["does not exist"], b: ["member"] }]);
  });

  it("differ in the value and the copies of a key", () => {
    expect(keyDifferences([key("a")], [key("a", { value: "w", holders: [1], stale: [2] }), key("b")])).toEqual([
      { what: "a", a: ["= v", "on 1, 2, 3", "no stale copies"], b: ["= w", "on 1", "stale on 2"] },
      { what: "b", a: ["does not exist"], b: ["= v"] },
    ]);
  });
});

it("equal differences are grouped, the largest group first", () => {
  const [a, b] = [
    ["holds 3", "lists 3"],
    ["holds 4", "does not list 3"],
  ];
  expect(
    groupDifferences([
      { what: 1, a, b },
      { what: 2, a: ["lists 3"], b: ["does not list 3"] },
    ]),
  ).toEqual([
    { what: [1, 2], a: "lists 3", b: "does not list 3" },
    { what: [1], a: "holds 3", b: "holds 4" },
  ]);
});

it("events of only one run are sorted by tick", () => {
  const events = eventsOf([mark(3), mark(9)], [mark(5)]).map(({ letter, tick }) => `${letter}${tick}`);
  expect(events).toEqual(["A3", "B5", "A9"]);
});

it("shared marks exclude marks that only one run has", () => {
  expect(sharedMarks([mark(1), mark(2)], [mark(2)])).toEqual([mark(1)]);
});

it("a differing setting is listed with its value in each run", () => {
  const found = (...settings: Comparison["settings"]) => ({ settings }) as Comparison;
  const fanout = (b: string) => ({ name: "FANOUT", a: "1", b });
  expect(settingsOf([found(fanout("2")), found(fanout("3"))])).toEqual([{ name: "FANOUT", values: ["1", "2", "3"] }]);
  expect(settingsOf([found(), found({ name: "SEED", a: "7", b: "8" })])).toEqual([
    { name: "SEED", values: ["7", "7", "8"] },
  ]);
});

it("the ticks in which both runs lose messages belong to neither run alone", () => {
  const band = (from: number, to: number) => ({ from, to, share: 0.5 });
  expect(splitBands([band(10, 30)], [band(10, 50)])).toEqual({
    both: [band(10, 30)],
    onlyA: [],
    onlyB: [band(30, 50)],
  });
});

it("runs with the same title are told apart by a setting, an action or the id", () => {
  const run = (id: string, name: string, ...injected: object[]) => ({ id, name, injected }) as unknown as RunInfo;
  const nameOf = ({ name }: RunInfo) => name;
  const runs = [run("x", "read"), run("y", "read"), run("z", "create")];
  const seeds = [{ name: "SEED", values: ["7", "8", "7"] }];
  expect(distinctTitles(runs, nameOf, seeds)).toEqual(["read (SEED 7)", "read (SEED 8)", "create"]);
  expect(distinctTitles(runs, nameOf)).toEqual(["read (run x)", "read (run y)", "create"]);
  expect(distinctTitles([runs[0]!, run("y", "read", { tick: 9, words: "FAIL 3" })], nameOf)).toEqual([
    "read (no added action)",
    "read (FAIL 3 at tick 9)",
  ]);
});
