import { describe, expect, it } from "vitest";
import { type Damage, NO_DAMAGE } from "../src/run/damage";
import type { PropertyRow } from "../src/run/history";
import { scoreOf } from "../src/run/score";
import { decidingRows, guaranteesRow, keysRow } from "../src/views/grade/resultRows";
import type { Check, FaultPeriod, KeyCounts, RunGrade } from "../src/wire";
import { check } from "./fixtures";

const NO_KEYS = { intact: 0, lost: 0, wrong: 0, returned: 0, unanswered: 0, unchecked: 0 };
const gradeOf = (over: object, checks: Check[] = []) =>
  ({
    final: false,
    verdict: null,
    tolerance: null,
    mp1: { checks: [] },
    mp2: { checks },
    ...over,
  }) as unknown as RunGrade;
const ended = (outcome: string, keys: Partial<KeyCounts> = {}, decidingCheck: Check | null = null) =>
  gradeOf({ final: true, verdict: { outcome, check: decidingCheck, tolerance: { keys: { ...NO_KEYS, ...keys } } } });
const DAMAGE = { keys: new Map([["a", {}]]), total: 9, restored: [] } as unknown as Damage;

it("the total is the server's, which also counts a check that does not apply", () => {
  const checks = [
    check("a", { passed: true, points: 3, max: 3 }),
    check("b", { passed: false, points: 4, max: 9, changed_premise: "expects no crash", applies: false }),
    check("c", { passed: false, points: 0, max: 6 }),
  ];
  const grade = gradeOf({ mp1: { total: 0, max: 0, checks: [] }, mp2: { total: 7, max: 18, checks } });
  expect(scoreOf(grade)).toEqual({ won: 7, open: 0, max: 18 });
});

it("an undecided check of the course gets no second row", () => {
  expect(decidingRows(ended("undecided", {}, check("a", { passed: null })), [])).toEqual([]);
});

describe("the row for the keys", () => {
  it("has passed only after an audit has read all keys", () => {
    expect(keysRow(gradeOf({}), NO_DAMAGE, []).state).toBe("pending");
    expect(keysRow(ended("passed", { intact: 8, unchecked: 1 }), NO_DAMAGE, []).state).toBe("pending");
    expect(keysRow(ended("passed", { intact: 9 }), NO_DAMAGE, [])).toMatchObject({
      state: "passed",
      summary: "9 of 9 intact",
    });
  });

  it("does not use the audit of an earlier fault", () => {
    const tolerance = { keys: { ...NO_KEYS, intact: 9 }, faults: [{ closed: null }] };
    expect(keysRow(gradeOf({ tolerance }), NO_DAMAGE, []).state).toBe("pending");
  });

  it("does not use an audit after a later crash of the test", () => {
    const tolerance = { keys: { ...NO_KEYS, intact: 9 }, faults: [{ closed: 150 }] };
    const faults = [{ began: 120 }, { began: 175 }] as FaultPeriod[];
    const stateAt = (tick: number) => keysRow(gradeOf({ tick, tolerance }), NO_DAMAGE, faults).state;
    expect([175, 176].map(stateAt)).toEqual(["passed", "pending"]);
  });

  it("is red only if the run has failed", () => {
    expect(keysRow(gradeOf({}), DAMAGE, [])).toMatchObject({ state: "doubtful", summary: "1 of 9 damaged" });
    expect(keysRow(ended("passed", { intact: 7, lost: 2 }), DAMAGE, []).state).toBe("doubtful");
    expect(keysRow(ended("failed", { intact: 7, lost: 2 }), DAMAGE, [])).toMatchObject({
      ...{ state: "failed", summary: "2 of 9 lost" },
    });
  });
});

it("the row for the guarantees leaves out those that do not apply, and names those that are violated", () => {
  const row = (name: string, standing: string) => ({ name, title: name, standing }) as PropertyRow;
  const rows = [row("accuracy", "violated"), row("replicas", "holds")];
  expect(guaranteesRow(rows, new Set(["accuracy"]), ended("passed"), NO_DAMAGE).state).toBe("passed");
  expect(guaranteesRow(rows, new Set(), ended("failed"), NO_DAMAGE)).toMatchObject({
    state: "failed",
    note: "accuracy",
  });
  expect(guaranteesRow([rows[0]!], new Set(["accuracy"]), ended("passed"), NO_DAMAGE).state).toBe("inapplicable");
});

it.each(["holds", "open"])("durability that %s does not hide damaged keys", (standing) => {
  const rows = [{ name: "durability", title: "Durability", standing }] as PropertyRow[];
  expect(guaranteesRow(rows, new Set(), gradeOf({}), DAMAGE)).toMatchObject({ summary: "keys are damaged" });
});

it("a result that no other row shows gets a row of its own", () => {
  const grade = ended("undecided", {}, check("read.survival", { max: 0, kind: "survival" }));
  expect(decidingRows(grade, [{ state: "passed" }])).toMatchObject([{ name: "Survival", state: "doubtful" }]);
  expect(decidingRows(grade, [{ state: "doubtful" }])).toEqual([]);
});
