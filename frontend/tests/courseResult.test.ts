import { describe, expect, it } from "vitest";
import { courseResultOf, type CppStatus, findOfficialPoints, type GradedScenario } from "../src/app/courseResult";
import type { Confirmation, RunGrade, RunVerdict, Standing } from "../src/wire";
import { check, section } from "./fixtures";

/** Return a scenario whose live run has earned 3 of 3 points, and has this verdict. */
function graded(verdict: Partial<RunVerdict>, kind: GradedScenario["kind"] = "mp2"): GradedScenario {
  const checks = [check("create", { passed: true, points: 3, max: 3 })];
  const grade = { mp1: section([]), mp2: section(checks), verdict } as RunGrade;
  return { name: "create", kind, words: "", grade };
}

const OFFICIAL_POINTS = [{ name: "create", points: 1, max: 3, text: "" }];

function cppWith(confirmation: Partial<Confirmation>, over: Partial<CppStatus> = {}): CppStatus {
  const standing = { scenarios: OFFICIAL_POINTS, confirmation } as unknown as Standing;
  return { standing, hasRequestFailed: false, hasLiveRuns: true, ...over };
}

const PASSED = graded({ outcome: "passed" });
const FAILED = graded({ outcome: "failed" });
const UNDECIDED = graded({ outcome: "undecided" });

const resultOf = (scenarios: GradedScenario[], cpp: CppStatus | null = null) => courseResultOf("It", scenarios, cpp);

describe("the result of a Python node", () => {
  it("is the worst outcome of its runs", () => {
    expect(resultOf([PASSED, PASSED]).outcome).toBe("passed");
    expect(resultOf([PASSED, UNDECIDED]).outcome).toBe("undecided");
    expect(resultOf([UNDECIDED, FAILED]).outcome).toBe("failed");
  });

  it("has the points of each assignment", () => {
    const membership = graded({ outcome: "passed" }, "mp1");
    expect(resultOf([membership, PASSED, PASSED]).text).toBe("It earns 3 + 6 of 3 + 6 points");
  });

  it("mentions a problem that the tests miss only if it is a pass", () => {
    const harmful = graded({ outcome: "passed", cause: "missed-harm" });
    expect(resultOf([harmful]).text).toBe("It earns 3 of 3 points, but the tests miss a problem");
    expect(resultOf([harmful, FAILED]).text).toBe("It earns 6 of 6 points");
  });
});

describe("the result of C++", () => {
  it("is provisional until the official runs end", () => {
    const result = resultOf([FAILED], cppWith({ state: "pending" }));
    expect(result).toEqual({ outcome: "undecided", text: "It earns 3 of 3 points (provisional)" });
  });

  it("is that of the official runs", () => {
    const result = resultOf([PASSED], cppWith({ state: "failed", done: 1 }));
    expect(result).toEqual({ outcome: "failed", text: "It earns 1 of 3 points with the course's driver" });
  });

  it("blames the build if it fails without any official run", () => {
    expect(resultOf([PASSED], cppWith({ state: "failed", done: 0 })).text).toBe("It does not build in the course");
  });

  it("can fail without official runs, but passes only if the server lets the live runs decide", () => {
    const unconfirmed = cppWith({ state: "unconfirmed" });
    expect(resultOf([FAILED], unconfirmed).outcome).toBe("failed");
    expect(resultOf([PASSED], unconfirmed).outcome).toBe("undecided");
    expect(resultOf([PASSED], cppWith({ state: "unconfirmed", live_runs_decide: true })).outcome).toBe("passed");
  });

  it("is not confirmed if the server's grade cannot be fetched", () => {
    const cpp = cppWith({}, { standing: null, hasRequestFailed: true });
    expect(resultOf([PASSED], cpp).text).toBe("It earns 3 of 3 points (not confirmed)");
  });

  it("has no points if a limit has stopped the code, or if there is no live run", () => {
    const noPoints = { outcome: "undecided", text: "It has no points yet" };
    expect(resultOf([FAILED], cppWith({ state: "unconfirmed", limit: "time" }))).toEqual(noPoints);
    const withoutRuns = cppWith({ state: "unconfirmed", live_runs_decide: true }, { hasLiveRuns: false });
    expect(resultOf([], withoutRuns)).toEqual(noPoints);
  });
});

it("official points replace the live runs only if they are final, and a live run is missing or stopped", () => {
  const stopped = graded({ outcome: "undecided", check: check("code", { kind: "code", passed: null }) });
  const final = cppWith({ state: "passed", done: 1 });
  expect(findOfficialPoints([stopped], final)).toEqual(OFFICIAL_POINTS);
  expect(findOfficialPoints([], { ...final, hasLiveRuns: false })).toEqual(OFFICIAL_POINTS);
  expect(findOfficialPoints([PASSED], final)).toBeNull();
  expect(findOfficialPoints([stopped], cppWith({ state: "pending", done: 1 }))).toBeNull();
  expect(findOfficialPoints([stopped], cppWith({ state: "failed", done: 0 }))).toBeNull();
});
