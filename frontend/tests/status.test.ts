import { describe, expect, it } from "vitest";
import { failureSince } from "../src/run/aftermath";
import { headlines } from "../src/run/headline";
import { lostPoints, propertiesAt } from "../src/run/history";
import { describePoints } from "../src/run/results";
import { type StatusInput, statusLines } from "../src/run/status";
import { describeNewestFault, exemptIn, findHarmedKey } from "../src/run/survival";
import { feedEvents } from "../src/views/events/feed";
import type { Check, PropertyChange, RunGrade, ToleranceReport } from "../src/wire";
import { violationMarks } from "../src/workbench/timeline/lanes";
import { mark, NO_SUBJECTS, operation, peer, snapshot } from "./fixtures";

const check = (over: Partial<Check> = {}) =>
  ({ id: "read.1", title: "Read", points: 0, max: 9, passed: null, tick: 75, starts_at: 45, ...over }) as Check;
const RED = check({ provisional: false, result_at: 49 });
const GREY = { ...RED, changed_premise: "expects no crash" };
const report = (result: ToleranceReport["result"], over: Partial<ToleranceReport> = {}): ToleranceReport => ({
  ...{ result, headline: "Answer", evidence: "evidence.", limit: "", guarantee: "", exempt: [] },
  ...{ tick: null, key: null, transaction: null, is_recovering: false },
  ...{ keys: null, blame: "", restored: 0, faults: [], misread: [], ...over },
});
const gradeOf = (checks: Check[], tolerance: ToleranceReport | null = null, over = {}) =>
  ({ tick: 51, mp1: { checks: [] }, mp2: { checks }, lacking_evidence: [], tolerance, ...over }) as unknown as RunGrade;
const change = (name: string, standing: PropertyChange["standing"]): PropertyChange => ({
  ...NO_SUBJECTS,
  tick: 48,
  name,
  standing,
  text: name,
  key: null,
});
const CRASHED = snapshot(51, { peers: [peer(1), peer(2), peer(3, { state: "failed", since: 45, suspected_by: 1 })] });
const JUDGED = { expected: new Set<number>(), wrong: new Set<number>() };

function linesOf(grade: RunGrade, properties: PropertyChange[] = [], over: Partial<StatusInput> = {}) {
  const state = { shown: CRASHED, operations: [], ...JUDGED, exempt: new Set(exemptIn(grade)), ...over };
  const isScripted = grade.mp2.checks.length > 0 && !grade.tolerance;
  return statusLines({
    ...{ grade, keptGrade: null, hasEnded: false, hasOwnFaults: false, subject: "", ...state },
    rows: propertiesAt(properties, 51),
    headlines: headlines({ ...state, properties, isScripted, keys: [], marks: [], node: null, role: undefined }),
  });
}
const tonesOf = (...input: Parameters<typeof linesOf>) => linesOf(...input).map(({ tone }) => tone);

describe("an untouched course test", () => {
  it("keeps its headline from its start to its success", () => {
    const waiting = linesOf(gradeOf([check()]), [change("replicas", "open")], {
      operations: [operation(1, { started: 45 })],
    });
    const operations = [operation(1, { started: 45, ended: 47, outcome: "success" })];
    const [passed] = linesOf(gradeOf([check({ provisional: true })]), [], { operations });
    expect(new Set(waiting.map(({ tone }) => tone))).toEqual(new Set(["plain"]));
    expect(passed).toMatchObject({ text: waiting[0]!.text, tone: "good", why: "operation=1" });
  });

  it("shows the trouble of wrong code first", () => {
    const grade = gradeOf([check()]);
    expect(tonesOf(grade, [change("completeness", "violated")])[0]).toBe("bad");
    expect(tonesOf(gradeOf([RED]))[0]).toBe("bad");
    for (const stuck of [{ started: 10 }, { started: 10, ended: 20, outcome: "timeout" as const }])
      expect(tonesOf(grade, [], { operations: [operation(1, stuck)] })[0]).toBe("doubtful");
  });
});

it("joining is not amber in any scenario", () => {
  expect(tonesOf(gradeOf([]), [change("completeness", "open")], { shown: snapshot(51) })).toEqual(["plain"]);
});

describe("after a user's fault", () => {
  it.each([
    ["survived", "good"],
    ["beyond_limits", "doubtful"],
    ["broken", "bad"],
    ["unchecked", "plain"],
  ] as const)("%s leads in the tone %s", (result, tone) => {
    for (const when of [{}, { hasEnded: true }, { keptGrade: gradeOf([check({ passed: true })]) }])
      expect(linesOf(gradeOf([GREY], report(result)), [], when)[0]).toMatchObject({
        text: "Answer:",
        detail: "evidence.",
        tone,
      });
  });

  it("the recovery shows its progress", () => {
    expect(linesOf(gradeOf([], report("unchecked", { is_recovering: true })))[0]!.detail).toContain("1 of 2");
  });

  it("a grey check and an exempt property make nothing red, and do not pause the run", () => {
    const grade = gradeOf([GREY], report("survived", { exempt: ["accuracy"] }));
    const marks = [mark(47, { lane: "property", kind: "violated", detail: "accuracy" })];
    expect(tonesOf(grade, [change("accuracy", "violated")])).not.toContain("bad");
    expect(tonesOf(grade, [change("agreement", "violated")])).toContain("bad");
    expect(feedEvents(marks, [], [], { ...JUDGED, exempt: new Set(["accuracy"]) })[0]!.tone).toBe("plain");
    expect(violationMarks(marks, ["accuracy"])[0]!.lane).toBe("expected");
    expect([describePoints(grade)!.tone, lostPoints(grade), failureSince(0, grade, true)]).toEqual(["plain", [], null]);
  });

  it("the ring follows the harmed key until the next operation", () => {
    const harm = report("beyond_limits", { key: "b", tick: 40 });
    expect([30, 41].map((started) => findHarmedKey(harm, [operation(1, { started })]))).toEqual(["b", null]);
  });

  it("a red check is not hidden by a green bar", () => {
    const grade = gradeOf([RED], report("survived"));
    expect(linesOf(grade)[0]).toMatchObject({ tone: "plain", why: "check=read.1" });
    expect(describePoints(grade)!.tone).toBe("bad");
  });

  it("the run pauses at a red check, at harm that costs points, and at a broken guarantee", () => {
    expect([45, 50].map((since) => failureSince(since, gradeOf([RED]), true))).toEqual([49, null]);
    expect(failureSince(45, gradeOf([GREY], report("beyond_limits")), true)).toBe(49);
    expect(failureSince(45, gradeOf([RED], report("broken", { tick: 50 })), false)).toBe(50);
  });
});

it("a scenario with its own faults leads with the answer that the server puts first", () => {
  const lead = (outcome: string, label: string) => {
    const verdict = { outcome, tolerance: report("survived"), answers: [{ label, headline: "Passed" }] };
    return linesOf(gradeOf([], null, { final: true, verdict }), [], { hasEnded: true, hasOwnFaults: true })[0];
  };
  expect(lead("passed", "")).toMatchObject({ text: "Passed.", detail: "Answer: evidence." });
  expect(lead("failed", "Faults")).toMatchObject({ label: "Faults", text: "Answer:" });
});

it("earlier harm does not hide the answer for the newest fault", () => {
  const span = { lines: [], began: 10, closed: 40 };
  const harm = { ...report("beyond_limits"), ...span };
  const survival = { ...report("survived", { headline: "Second" }), ...span };
  expect(describeNewestFault(report("beyond_limits", { faults: [harm] }))).toBeNull();
  expect(describeNewestFault(report("beyond_limits", { faults: [harm, survival] }))).toMatchObject({
    text: "Second",
    tone: "good",
  });
});
