import { expect, it } from "vitest";
import { challengeOf } from "../src/run/challenge";
import type { RunGrade } from "../src/wire";
import { info, operation } from "./fixtures";

const STORE = info({ tested_key: "a", peers: 10, replicas: 3, read_quorum: 2, write_quorum: 3 });
const graded = (mp1: number, mp2: number) =>
  ({ mp1: { checks: Array(mp1) }, mp2: { checks: Array(mp2) } }) as unknown as RunGrade;
const done = (kind: string, started: number) =>
  operation(started, { kind, started, ended: started + 4, outcome: "success" });

it.each([
  [[done("create", 100), done("read", 150)], 145, "FAIL REPLICAS 2 a"],
  [[done("create", 100), done("update", 107)], 105, "FAIL REPLICAS 1 a"],
  [[done("create", 100)], 95, "FAIL REPLICAS 1 a"],
])("a challenge starts just before its key is first needed: case %#", (operations, tick, line) => {
  expect(challengeOf(STORE, operations, graded(0, 1))).toMatchObject({ tick, suggestion: { line } });
});

it("a challenge for a membership test is a split that ends, even if the run has keys", () => {
  // `tests/tolerance/test_suggestions.py` checks the answer that this line gets.
  const suggestion = { line: "PARTITION HALVES UNTIL 250" };
  expect(challengeOf(STORE, [done("create", 100)], graded(3, 0))).toMatchObject({ tick: 150, key: null, suggestion });
});

it("a membership test has no challenge if it is too short or too small for a split", () => {
  expect(challengeOf({ ...STORE, ticks: 300 }, [], graded(3, 0))).toBeNull();
  expect(challengeOf({ ...STORE, peers: 2 }, [], graded(3, 0))).toBeNull();
});

it("a challenge does not mention replicas of a key that does not exist yet", () => {
  const { text } = challengeOf(STORE, [done("create", 100)], graded(0, 1))!.suggestion;
  expect(text).toBe("Crash 1 of the 3 peers that will store a");
});

it("there is no challenge without an operation on the tested key, or if no peer would be left", () => {
  expect(challengeOf(STORE, [], graded(0, 1))).toBeNull();
  expect(challengeOf({ ...STORE, peers: 2 }, [done("read", 9)], graded(0, 1))).toBeNull();
});

it("there is no challenge for a workload's own requests, whose quorum is unknown", () => {
  expect(challengeOf(STORE, [{ ...done("write", 10), request: "write a hot" }], graded(0, 0))).toBeNull();
});
