import { expect, it } from "vitest";
import { withSetting } from "../src/run/confSettings";
import { expectedFailures } from "../src/run/results";
import { scoreOf } from "../src/run/score";
import type { Check, OperationView, RunGrade } from "../src/wire";
import { check } from "./fixtures";

const NO_CHECKS = { total: 0, max: 0, checks: [] };

function stated(passed: boolean | null, result_at: number | null, transaction: number | null = null): Check {
  const expectation = { line: 1, expected: "", seen: "", transaction, key: null, peers: [], guarantee: "" };
  return check("test.line-1", { passed, starts_at: 5, result_at, expectation });
}

function gradeOf(total: number, ...checks: Check[]): RunGrade {
  const sections: Partial<RunGrade> = { mp1: NO_CHECKS, mp2: NO_CHECKS, expectations: { total, max: 20, checks } };
  return sections as RunGrade;
}

it.each([
  ["stay open while one is pending", gradeOf(0, stated(true, 9), stated(null, null)), 0, 20],
  ["are lost with the first failure", gradeOf(0, stated(false, 9), stated(null, null)), 0, 0],
  ["cannot be won if one is not decided", gradeOf(0, stated(null, 9), stated(null, null)), 0, 0],
  ["are won when all have passed", gradeOf(20, stated(true, 9)), 20, 0],
])("the points of expectations %s", (_, grade, won, open) => {
  expect(scoreOf(grade)).toEqual({ won, open, max: 20 });
});

it("a timeout counts as required only if its expectation has passed", () => {
  const operations = [1, 2].map((transaction) => ({ transaction, outcome: "timeout" }) as OperationView);
  expect([...expectedFailures(operations, gradeOf(0, stated(true, 9, 1), stated(false, 9, 2)))]).toEqual([1]);
});

it("a new setting leaves each expectation in its line", () => {
  expect(withSetting("MAX_NNB: 3\nEXPECT members 3", "NODE", "store")).toBe(
    "MAX_NNB: 3\nEXPECT members 3\nNODE: store\n",
  );
});
