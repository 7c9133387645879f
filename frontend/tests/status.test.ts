import { describe, expect, it } from "vitest";
import { failureSince } from "../src/run/aftermath";
import { type Damage, NO_DAMAGE } from "../src/run/damage";
import { headlines } from "../src/run/headline";
import { lostPoints, propertiesAt } from "../src/run/history";
import { findResult } from "../src/run/runResult";
import { type StatusInput, statusLines } from "../src/run/status";
import { exemptIn, findHarmedKey } from "../src/run/survival";
import { feedEvents } from "../src/views/events/feed";
import type { Check, FaultAnswer, PropertyChange, RunGrade, RunVerdict, ToleranceReport } from "../src/wire";
import { problemSpans } from "../src/workbench/timeline/markSpans";
import { mark, NO_SUBJECTS, operation, peer, snapshot } from "./fixtures";

const check = (over: Partial<Check> = {}) =>
  ({
    id: "read.1",
    title: "Read",
    points: 0,
    max: 9,
    passed: null,
    tick: 75,
    starts_at: 45,
    expected_failures: [],
    ...over,
  }) as Check;
const RED = check({ provisional: false, result_at: 49 });
const GREY = { ...RED, changed_premise: "expects no crash", applies: false };
const report = (result: ToleranceReport["result"], over: Partial<ToleranceReport> = {}): ToleranceReport => ({
  ...{ result, headline: "Answer", evidence: "evidence.", limit: "", guarantee: "", exempt: [] },
  ...{ tick: null, key: null, transaction: null, is_recovering: false },
  ...{ keys: null, blame: "", restored: 0, faults: [], misread: [], ending: null, ...over },
});
const answer = (result: FaultAnswer["result"], began = 10): FaultAnswer => ({
  ...report(result),
  ...{ lines: [`AT ${began} FAIL 3`], began, closed: null, name: "crash of peer 3" },
});
/** Return the answer for a run in which the user has added one fault. */
const afterFault = (result: FaultAnswer["result"], over: Partial<ToleranceReport> = {}) =>
  report(result, { faults: [answer(result)], ...over });
const gradeOf = (checks: Check[], tolerance: ToleranceReport | null = null, over = {}) =>
  ({
    tick: 51,
    mp1: { total: 0, max: 0, checks: [] },
    mp2: { total: 9, max: 9, checks },
    lacking_evidence: [],
    tolerance,
    ...over,
  }) as unknown as RunGrade;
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
const lost = { kind: "unheld", position: 0, since: 45 } as const;
const damage: Damage = { keys: new Map(["a", "b"].map((key) => [key, { key, ...lost }])), total: 9, restored: [] };

function linesOf(grade: RunGrade, properties: PropertyChange[] = [], over: Partial<StatusInput> = {}) {
  const state = { shown: CRASHED, operations: [], ...JUDGED, exempt: new Set(exemptIn(grade)), ...over };
  const isNarrated = grade.mp2.checks.length > 0;
  const narration = { isNarrated, isScripted: isNarrated && !grade.tolerance };
  return statusLines({
    ...{ grade, hasEnded: false, result: null, subject: "", damage: NO_DAMAGE, ...state },
    rows: propertiesAt(properties, 51),
    headlines: headlines({ ...state, properties, ...narration, keys: [], marks: [], node: null, role: undefined }),
  });
}
const tonesOf = (...input: Parameters<typeof linesOf>) => linesOf(...input).map(({ tone }) => tone);

describe("an untouched course test", () => {
  it("keeps its headline from its start to its success", () => {
    const waiting = linesOf(gradeOf([check()]), [change("replicas", "open")], {
      operations: [operation(1, { started: 45 })],
    });
    const operations = [operation(1, { started: 45, ended: 47, outcome: "success" })];
    const [passed] = linesOf(gradeOf([check({ provisional: true, points: 9, result_at: 47 })]), [], { operations });
    expect(new Set(waiting.map(({ tone }) => tone))).toEqual(new Set(["plain"]));
    expect(passed).toMatchObject({ text: waiting[0]!.text, isOver: true, why: "operation=1" });
    expect(passed!.detail).toMatch(/^Ended at tick 47: 9 of 9 points. The read of a succeeded at tick 47./);
  });

  it("gives way to the total some ticks after the last test", () => {
    const [first] = linesOf(gradeOf([{ ...GREY, starts_at: 20, result_at: 30 }]));
    expect(first).toMatchObject({ text: "The run has 9 of 9 points so far.", tone: "plain" });
  });

  it("shows the trouble of wrong code first", () => {
    const grade = gradeOf([check()]);
    expect(tonesOf(grade, [change("completeness", "violated")])[0]).toBe("bad");
    expect(tonesOf(gradeOf([RED]))[0]).toBe("bad");
    for (const stuck of [{ started: 10 }, { started: 10, ended: 20, outcome: "timeout" as const }])
      expect(tonesOf(grade, [], { operations: [operation(1, stuck)] })[0]).toBe("doubtful");
  });
});

it("a guarantee that is violated again has the tick of that violation, which its text is about", () => {
  const standings = ["violated", "open", "violated", "violated"] as const;
  const changes = standings.map((standing, index) => ({ ...change("completeness", standing), tick: 10 * index + 10 }));
  expect([15, 25, 45].map((tick) => propertiesAt(changes, tick)[0]!.changedAt)).toEqual([10, 10, 30]);
});

it("joining is not amber in any scenario", () => {
  expect(tonesOf(gradeOf([]), [change("completeness", "open")], { shown: snapshot(51) })).toEqual(["plain"]);
});

describe("after a user's fault", () => {
  const [narration] = linesOf(gradeOf([check()]));

  it.each(["survived", "beyond_limits", "unchecked"] as const)("%s leaves the headline to the test", (result) => {
    expect(linesOf(gradeOf([check()], afterFault(result)))[0]).toEqual(narration);
  });

  it("a timeout leads only while it is recent", () => {
    const leadAfter = (ended: number) =>
      linesOf(gradeOf([check()], afterFault("beyond_limits")), [], {
        operations: [operation(1, { started: ended - 10, ended, outcome: "timeout" })],
      })[0];
    expect(leadAfter(45)).toMatchObject({ tone: "doubtful", why: "operation=1" });
    expect(leadAfter(30)).toEqual(narration);
  });

  it("a bug of an earlier fault leads, and the test follows it", () => {
    const lines = linesOf(gradeOf([check()], afterFault("broken", { headline: "Earlier" })));
    expect(lines.slice(0, 2)).toMatchObject([{ tone: "bad", tolerance: "broken" }, narration!]);
  });

  it.each([
    ["survived", "doubtful"],
    ["beyond_limits", "doubtful"],
    ["broken", "bad"],
  ] as const)("damaged keys lead beside the answer %s, in the tone %s", (result, tone) => {
    expect(linesOf(gradeOf([check()], afterFault(result)), [], { damage })[0]).toEqual({
      ...{ text: "2 of 9 keys are on no running peer.", key: "a", why: "key=a&tick=46", tone },
    });
  });

  it("an error in the code does not hide the damaged keys", () => {
    expect(linesOf(gradeOf([check()]), [change("code", "violated")], { damage })[0]).toMatchObject({
      ...{ covers: ["code"], detail: "2 of 9 keys are on no running peer." },
    });
  });

  it("a test that does not apply or has failed is still named", () => {
    expect(linesOf(gradeOf([GREY], afterFault("survived")))[0]).toMatchObject({ text: narration!.text, tone: "plain" });
    expect(linesOf(gradeOf([RED], afterFault("survived"))).slice(0, 2)).toMatchObject([
      { tone: "bad", why: "check=read.1" },
      { text: narration!.text, isTest: true },
    ]);
  });

  it("a crash of the user in the tick of the test is not called part of the test", () => {
    expect(narration!.detail).toContain("Peer 3");
    const tolerance = report("unchecked", { faults: [answer("unchecked", 45)] });
    expect(linesOf(gradeOf([check()], tolerance))[0]!.detail).not.toContain("Peer 3");
  });

  it("nothing is called passed while keys are damaged", () => {
    const grade = gradeOf([check({ passed: true, points: 9, result_at: 47 })], afterFault("beyond_limits"));
    expect(JSON.stringify(linesOf(grade, [], { damage }))).not.toMatch(/passed/i);
  });

  it("a grey check and an exempt property make nothing red, and do not pause the run", () => {
    const grade = gradeOf([GREY], report("survived", { exempt: ["accuracy"] }));
    const marks = [mark(47, { lane: "property", kind: "violated", detail: "accuracy" })];
    expect(tonesOf(grade, [change("accuracy", "violated")])).not.toContain("bad");
    expect(tonesOf(grade, [change("agreement", "violated")])).toContain("bad");
    expect(feedEvents(marks, [], [], { ...JUDGED, exempt: new Set(["accuracy"]) })[0]!.tone).toBe("plain");
    expect(problemSpans(marks, ["accuracy"])).toEqual([]);
    expect([lostPoints(grade), failureSince(0, grade)]).toEqual([[], null]);
  });

  it("the ring follows the harmed key until the next operation", () => {
    const harm = report("beyond_limits", { key: "b", tick: 40 });
    expect([30, 41].map((started) => findHarmedKey(harm, [operation(1, { started })]))).toEqual(["b", null]);
  });

  it("a check with a changed premise is red if an earlier release has counted it", () => {
    expect(failureSince(45, gradeOf([{ ...GREY, applies: true }]))).toBe(49);
  });

  it("the run pauses at a red check, at harm that costs points, and at a broken guarantee", () => {
    expect([45, 50].map((since) => failureSince(since, gradeOf([RED])))).toEqual([49, null]);
    expect(failureSince(45, gradeOf([GREY], report("beyond_limits")))).toBe(49);
    expect(failureSince(45, gradeOf([], report("broken", { tick: 50 })))).toBe(50);
  });
});

describe("at the end of a run", () => {
  const TESTED = "Tested code: your file a.py.";
  const WORDS = { headline: "Word (9 of 9)", brief: "Word", detail: "Cause.", advice: "Advice." };
  function ended(verdict: Partial<RunVerdict>, note = ""): RunGrade {
    const answers = [{ ...WORDS, parts: ["Part.", TESTED, "Note."] }];
    const usual = { outcome: "failed", cause: "bug", answers, check: null, subject: { text: "your file a.py" } };
    return gradeOf([], verdict.tolerance, { final: true, note, verdict: { ...usual, ...verdict } });
  }
  const resultOf = (verdict: Partial<RunVerdict>, properties: PropertyChange[] = []) =>
    findResult(ended(verdict), propertiesAt(properties, 51), [])!;

  it.each([
    ["passed", "beyond_limits", "good"],
    ["failed", "survived", "bad"],
    ["undecided", "survived", "doubtful"],
  ] as const)("the result %s leads after the answer %s, in the tone %s", (outcome, answer, tone) => {
    const grade = ended({ outcome, tolerance: afterFault(answer) });
    const result = findResult(grade, [], []);
    const lines = linesOf(grade, [change("code", "violated")], { hasEnded: true, result, damage });
    expect(lines[0]).toBe(result);
    expect(lines[0]).toMatchObject({ outcome, tone, text: "Word.", detail: "Cause.", advice: "Advice." });
    expect(lines.slice(1, 3)).toMatchObject([{ key: "a" }, { covers: ["code"] }]);
  });

  it("the name of the tested code is set apart from the other parts", () => {
    expect(resultOf({})).toMatchObject({ tested: TESTED, parts: ["Part.", "Note."] });
    const answers = [{ ...WORDS, label: "" as const, detail: "Your file a.py survived.", parts: [TESTED] }];
    expect(resultOf({ answers })).toMatchObject({ tested: "", parts: [TESTED] });
  });

  it.each([
    ["Passed.", "Passed.", ""],
    ["Undecided. Raise TICKS in a.conf. Or not.", "Undecided.", "Raise TICKS in a.conf. Or not."],
  ])("an earlier release's verdict shows its summary %s and the grade's note", (summary, text, detail) => {
    const grade = ended({ outcome: "undecided", cause: null, summary }, "Note.");
    expect(findResult(grade, [], [])).toMatchObject({ text, detail, advice: "Note.", tone: "doubtful" });
  });

  it("the result links to the evidence for its cause", () => {
    const timeout = report("beyond_limits", { transaction: 7 });
    const violated = [change("accuracy", "violated")];
    const guarantee = check({ max: 0, guarantee: "accuracy" });
    expect(resultOf({ cause: "points", check: RED, tolerance: timeout }).why).toBe("check=read.1");
    expect(resultOf({ cause: "guarantee", check: guarantee, tolerance: timeout }, violated).why).toBe(
      "violated=accuracy",
    );
    expect(resultOf({ cause: "excused", tolerance: timeout }).why).toBe("operation=7");
    expect(resultOf({ cause: "data", check: RED, tolerance: report("broken", { key: "a" }) }).key).toBe("a");
    expect(resultOf({ cause: "bug", check: RED, tolerance: report("broken") }).why).toBe("check=read.1");
    expect(resultOf({ cause: "survived", tolerance: report("survived") })).not.toHaveProperty("tick");
  });

  it("the result links to a key of the harm that it names first", () => {
    const harms = [
      { kind: "timeout", tick: 20, transaction: 7, key: "a" },
      { kind: "data", tick: 50, transaction: null, key: "b" },
    ];
    const tolerance = report("beyond_limits", { transaction: 7, ending: { harms } as never });
    expect(resultOf({ cause: "data", tolerance })).toMatchObject({ key: "b", why: "key=b" });
    expect(resultOf({ cause: "bug", tolerance }).why).toBe("operation=7");
  });

  it("the server says which guarantees do not apply, unless an earlier release has graded the run", () => {
    const tolerance = report("beyond_limits", { exempt: ["accuracy", "consistency"] });
    expect(exemptIn(ended({ inapplicable: ["accuracy"], tolerance }))).toEqual(["accuracy"]);
    expect(exemptIn(ended({ inapplicable: null, tolerance }))).toEqual(tolerance.exempt);
  });
});
