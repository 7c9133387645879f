import { expect, it } from "vitest";
import type { Headline } from "../src/run/headline";
import { describeEndWithoutResult, expectedFailures, failedChecks, nameOfCode, withVerdict } from "../src/run/results";
import { shortTitleOf } from "../src/run/score";
import type { NodeInfo, RunGrade } from "../src/wire";
import { check as checkOf, info, operation } from "./fixtures";

const graded = (passed: boolean | null) =>
  ({
    final: passed !== null,
    lacking_evidence: [],
    mp1: { total: 0, max: 0, checks: [] },
    mp2: {
      total: passed ? 9 : 0,
      max: 9,
      checks: [
        {
          id: "read.3.1",
          title: "Read it",
          tick: 35,
          points: passed ? 9 : 0,
          max: 9,
          passed,
          expected_failures: passed === false ? [] : [2, 3],
        },
      ],
    },
  }) as unknown as RunGrade;
const READS = [1, 2, 3].map((n) =>
  operation(n, { started: 10 * n, ended: 10 * n + 5, outcome: n > 2 ? "timeout" : "success" }),
);

it("a failure is expected only where the rubric asks for it", () => {
  expect([...expectedFailures(READS, graded(true))]).toEqual([3]);
  expect([...expectedFailures(READS, graded(false)), ...expectedFailures(READS, null)]).toEqual([]);
});

it("the end of a log replay shows only the checks", () => {
  expect(describeEndWithoutResult(graded(true), "").text).toBe("The run has 9 of 9 points.");
  expect(describeEndWithoutResult(graded(false), "")).toEqual(failedChecks(graded(false)));
});

it("an incomplete grade is shown as neither passed nor failed", () => {
  expect([graded(null), null].map((grade) => describeEndWithoutResult(grade, "").tone)).toEqual(["plain", "plain"]);
  expect(failedChecks(graded(null))).toBeNull();
  expect(failedChecks(graded(false))).toMatchObject({
    text: "The check “Read it” has failed.",
    why: "check=read.3.1",
  });
});

it("only a mistake in a user's code comes before the verdict", () => {
  const lines: Headline[] = [
    { tone: "doubtful", text: "Peer 3 is down." },
    { tone: "bad", text: "KeyError", covers: ["code"] },
    { tone: "plain", text: "3 peers are running.", isFallback: true },
  ];
  expect(withVerdict({ tone: "good", text: "Passed." }, lines).map(({ text }) => text)).toEqual([
    "KeyError",
    "Passed.",
    "Peer 3 is down.",
  ]);
});

it("tells an example from the user's file of the same name", () => {
  const node = { source: "store.py" } as NodeInfo;
  const subject = { name: "store.py", reference: "store@0", text: "", membership: null };
  expect(nameOfCode(info())).toBe("The built-in store");
  expect(nameOfCode(info({ node, subject: { ...subject, kind: "example" } }))).toBe("The example store.py");
  expect(nameOfCode(info({ node, subject: { ...subject, kind: "user" } }))).toBe("store.py");
});

it("shortens only the titles of the membership tests", () => {
  expect(shortTitleOf(checkOf("multi.join", { title: "Half the group fails: all peers join" }))).toBe("All peers join");
  expect(shortTitleOf(checkOf("multi.join", { title: "All peers join" }))).toBe("All peers join");
  expect(shortTitleOf(checkOf("read.3.1", { title: "Read, 2 down: must fail" }))).toBe("Read, 2 down: must fail");
});
