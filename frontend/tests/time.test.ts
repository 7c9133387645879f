import { describe, expect, it } from "vitest";
import { lossBands, lostPoints, type MarkKind, nextSnapshot, previousSnapshot, ticksOf } from "../src/run/history";
import { asOf, matches, operationsAt, votes, votesMislead, failureReason } from "../src/run/history";
import { lanePaths, marksNear } from "../src/workbench/timeline/lanes";
import { roundNumbers } from "../src/ui/axis";
import { check, mark, operation, section } from "./fixtures";

describe("operations at a tick", () => {
  const done = operation(1, {
    started: 10,
    answers: [
      { tick: 11, peer: 1, ok: true },
      { tick: 12, peer: 3, ok: false },
    ],
    ended: 13,
    outcome: "success",
  });

  it("have only the answers up to that tick", () => {
    expect(operationsAt([done], 10)).toEqual([]);
    expect(asOf(done, 12)).toMatchObject({ answers: [{ peer: 1 }], ended: null, outcome: null });
    expect(asOf(done, 14)).toBe(done);
  });

  it("have one vote per replica", () => {
    expect(votes(done)).toEqual(["yes", "waiting", "no"]);
    expect(votes({ ...done, ended: done.answers[0]!.tick })).toEqual(["late", "waiting", "late"]);
  });

  it("hide votes that would seem to contradict a timeout", () => {
    const timedOut = { ...done, outcome: "timeout" as const };
    expect(votesMislead(done)).toBe(false);
    expect(votesMislead(timedOut)).toBe(true);
    expect(votesMislead({ ...timedOut, answers: done.answers.slice(1) })).toBe(false);
    expect(votesMislead({ ...timedOut, kind: "read", answers: [] })).toBe(false);
    expect(votesMislead({ ...timedOut, kind: "update", answers: [] })).toBe(true);
  });

  it("say why they did not succeed", () => {
    const no = (peer: number) => ({ ...done.answers[0]!, peer, ok: false });
    const timedOut = { ...done, outcome: "timeout" as const };
    expect(failureReason({ ...timedOut, kind: "read", answers: [] })).toBe("none answered, 2 needed");
    expect(failureReason({ ...timedOut, kind: "update", answers: [] })).toBe("no quorum of 2");
    expect(failureReason({ ...timedOut, quorum: 0, answers: [1, 2].map(no) })).toBe("2 of 3 refused it");
    expect(failureReason({ ...timedOut, replicas: [no(1).peer], answers: [no(1)] })).toBe("1 answered, 2 needed");
    expect(failureReason({ ...done, kind: "read", outcome: "failure", answers: [1, 2, 3].map(no) })).toBe(
      "there is no such key",
    );
    const refused = { ...done, kind: "create", outcome: "failure", answers: [1, 2, 3].map(no) } as const;
    expect([refused, { ...refused, quorum: 0 }].map(failureReason)).toEqual([
      "the key already exists",
      "3 of 3 refused it",
    ]);
  });

  it("are found by words in any order", () => {
    expect(matches(operation(7, { coordinator: 3 }), "peer3 read")).toBe(true);
    expect(matches(operation(7), "success")).toBe(false);
  });
});

describe("marks", () => {
  const marks = [mark(10), mark(10), mark(25)];

  it("are in the snapshot after their tick", () => {
    const ticks = [10, 10, 25];
    expect(nextSnapshot(ticks, 0)).toBe(11);
    expect(nextSnapshot(ticks, 11)).toBe(26);
    expect(nextSnapshot(ticks, 26)).toBeNull();
    expect(previousSnapshot(ticks, 26)).toBe(11);
    expect(previousSnapshot(ticks, 11)).toBeNull();
  });

  it("are filtered by kind", () => {
    const all = [mark(1), mark(2, { lane: "peer" }), mark(3, { lane: "detection" }), mark(4, { lane: "operation" })];
    const broken = [mark(5, { lane: "property" }), mark(6, { lane: "network" }), mark(8, { lane: "unserved" })];
    const lost = [check("a", { passed: false, tick: 7 }), check("b", { passed: null, tick: 8 })];
    const grade = {
      run: "r",
      tick: 9,
      final: false,
      lacking_evidence: [],
      verdict: null,
      tolerance: null,
      audit_progress: null,
      note: "",
      mp1: section(lost),
      mp2: section([]),
      expectations: section([]),
    };
    const of = (kind: MarkKind) => ticksOf(kind, [...all, ...broken], grade);
    expect(of("failure")).toEqual([1, 2]);
    expect(of("detection")).toEqual([3]);
    expect(of("operation")).toEqual([4, 8]);
    expect(of("unserved")).toEqual([8]);
    expect(of("property")).toEqual([5]);
    expect(of("lost")).toEqual([7]);
    expect(of("any")).toEqual([1, 2, 3, 4, 5, 6, 8, 7]);
  });

  it("of lost points belong to failed checks only", () => {
    const lost = check("t", { points: 0, max: 3, reason: "r", tick: 9 });
    const section = {
      total: 0,
      max: 3,
      checks: [
        { ...lost, passed: false },
        { ...lost, passed: null },
      ],
    };
    const grade = {
      run: "r",
      tick: 9,
      final: false,
      lacking_evidence: [],
      verdict: null,
      tolerance: null,
      audit_progress: null,
      note: "",
      mp1: section,
      mp2: { ...section, checks: [] },
      expectations: { ...section, checks: [] },
    };
    expect(lostPoints(grade)).toEqual([{ tick: 9, text: "t: r", lane: "lost" }]);
  });

  it("near a tick are listed nearest first", () => {
    const lane = { name: "", marks, bands: [] };
    expect(marksNear([lane], 24, 20).map((m) => m.tick)).toEqual([25, 10, 10]);
  });

  it("in one pixel are drawn once", () => {
    expect([...lanePaths(marks, 4, (tick) => tick).values()].join("").match(/M/g)).toHaveLength(2);
  });
});

describe("bands of loss", () => {
  it("bridge short gaps only", () => {
    const lost = [0, 1, 0, 0, 1, ...Array<number>(20).fill(0), 5, 5];
    const bands = lossBands(
      100,
      lost.map(() => 10),
      lost,
    );
    expect(bands.map((band) => [band.from, band.to])).toEqual([
      [101, 105],
      [125, 127],
    ]);
    expect(bands.map((band) => band.share)).toEqual([2 / 40, 10 / 20]);
  });

  it("are none when nothing is lost", () => {
    expect(lossBands(0, [5, 5], [0, 0])).toEqual([]);
  });
});

describe("the axis", () => {
  it("has round steps", () => {
    expect(roundNumbers(0, 700, 70)).toEqual([0, 100, 200, 300, 400, 500, 600, 700]);
    expect(roundNumbers(0, 5, 0.5)).toEqual([0, 1, 2, 3, 4, 5]);
    expect(roundNumbers(101, 111.9, 4)).toEqual([105, 110]);
  });
});
