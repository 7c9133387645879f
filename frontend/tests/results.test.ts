import { expect, it } from "vitest";
import { continuedRun } from "../src/run/family";
import type { Headline } from "../src/run/headline";
import { expectedFailures, sumUp } from "../src/run/results";
import type { Mark, RunGrade, RunInfo } from "../src/wire";
import { operation } from "./fixtures";

const graded = (passed: boolean) =>
  ({ mp1: { total: 0, max: 0, checks: [] }, mp2: { total: passed ? 9 : 0, max: 9, checks: [{ id: "read.3.1", max: 9, passed }] } }) as unknown as RunGrade;
const CRASH = [{ lane: "failure", tick: 30 }] as Mark[];
const READS = [1, 2, 3].map((n) => operation(n, { started: 10 * n, ended: 10 * n + 5, outcome: n > 2 ? "timeout" : "success" }));
const first = (expected: number[], wrong: number[], lines: Headline[] = []) =>
  sumUp(lines, graded(true), READS, { expected: new Set(expected), wrong: new Set(wrong) }, [])[0]!;

it("a failure is expected only where the rubric asks for it", () => {
  expect([...expectedFailures(READS, CRASH, graded(true))]).toEqual([3]);
  expect([...expectedFailures(READS, CRASH, graded(false)), ...expectedFailures(READS, [], graded(true)), ...expectedFailures(READS, CRASH, null)]).toEqual([]);
});

it("the sum of a run is good only if nothing is wrong, and begins with the worst", () => {
  expect(first([3], [])).toEqual({ tone: "good", text: "Finished: 9 of 9 points; of 3 operations, 2 succeeded, 1 failed as expected." });
  expect(first([], [2])).toEqual({ tone: "bad", text: "Finished: of 3 operations, 1 found wrong, 1 unanswered, 1 succeeded; 9 of 9 points." });
  expect(first([3], [], [{ tone: "bad", text: "Peer 3 is down." }])).toEqual({ tone: "bad", text: expect.stringMatching(/^Finished.* Peer 3 is down.$/) });
  expect(first([], [2], [{ tone: "bad", text: "KeyError", covers: ["code"] }]).text).toBe("KeyError");
});

it("a branch keeps the grade of a run only if it contains all of it", () => {
  const family = [
    { id: "a", parent: null, forked_at: null, ticks: 700 },
    { id: "b", parent: "a", forked_at: 700, ticks: 1200 },
    { id: "c", parent: "b", forked_at: 1200, ticks: 1700 },
    { id: "d", parent: "b", forked_at: 100, ticks: 1200 },
  ] as RunInfo[];
  expect(family.map((run) => continuedRun(run, family)?.id)).toEqual([undefined, "a", "a", undefined]);
});
