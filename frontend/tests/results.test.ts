import { expect, it } from "vitest";
import type { Headline } from "../src/run/headline";
import type { PropertyRow } from "../src/run/history";
import { expectedFailures, failedChecks, nameOfCode, verdictOf, withVerdict } from "../src/run/results";
import { whyViolated } from "../src/run/questions";
import { shortTitleOf } from "../src/run/score";
import type { NodeInfo, RunGrade } from "../src/wire";
import { check as checkOf, info, operation } from "./fixtures";

const answers = [{ label: "", headline: "Answer", detail: "" }];
const graded = (passed: boolean | null) =>
  ({
    final: passed !== null,
    verdict: passed === null ? null : { outcome: passed ? "passed" : "failed", answers },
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
const UNGRADED = {
  final: true,
  verdict: { outcome: "passed", answers },
  lacking_evidence: [],
  mp1: { total: 0, max: 0, checks: [] },
  mp2: { total: 0, max: 0, checks: [] },
} as unknown as RunGrade;
const row = (name: string, standing = "holds", before = false) =>
  ({ name, standing, before, changedAt: 5, key: null, unchanged: [] as readonly string[] }) as PropertyRow;
function verdict(grade: RunGrade | null, expected: number[], rows = [row("consistency")]): string {
  const { tone, text, detail } = verdictOf(grade, READS, { expected: new Set(expected), wrong: new Set() }, rows);
  return `${tone}: ${text} ${detail ?? ""}`.trimEnd();
}

it("a failure is expected only where the rubric asks for it", () => {
  expect([...expectedFailures(READS, graded(true))]).toEqual([3]);
  expect([...expectedFailures(READS, graded(false)), ...expectedFailures(READS, null)]).toEqual([]);
});

const ending = (outcome: string, grade = UNGRADED) =>
  ({ ...grade, verdict: { outcome, answers } }) as unknown as RunGrade;

it("the verdict links to an explanation only if a property is violated", () => {
  const ask = (outcome: string, standing: string) =>
    verdictOf(ending(outcome), READS, { expected: new Set([3]), wrong: new Set() }, [row("consistency", standing)]).why;
  expect(ask("failed", "violated")).toEqual(whyViolated("consistency"));
  expect(ask("passed", "holds")).toBeUndefined();
});

it("the headline is the server's answer, in the tone of the outcome", () => {
  expect(verdict(graded(true), [3])).toBe("good: Answer.");
  expect(verdict(graded(false), [])).toBe("bad: Answer.");
  expect(verdict(UNGRADED, [3])).toBe("good: Answer.");
  expect(verdict(ending("failed"), [3], [row("consistency", "violated")])).toBe("bad: Answer.");
  expect(verdict(ending("failed", graded(true)), [3])).toBe("bad: Answer.");
  expect(verdict(ending("undecided"), [], [row("replicas", "open")])).toBe("doubtful: Answer.");
});

it("a verdict that an older release has stored shows its summary", () => {
  const stored = { ...UNGRADED, verdict: { outcome: "passed", summary: "Passed.", answers: [] } };
  expect(verdict(stored as unknown as RunGrade, [3])).toBe("good: Passed.");
});

it("the tone of a passed run reflects its worst known problem", () => {
  expect(verdict(graded(true), [])).toBe("doubtful: Answer. But 1 operation got no answer.");
  expect(verdict(graded(true), [3], [row("consistency", "violated")])).toBe(
    "bad: Answer. But consistency was violated.",
  );
  expect(verdict(UNGRADED, [3], [row("agreement", "holds", true)])).toBe(
    "doubtful: Answer. But agreement was violated for a while.",
  );
});

it("the verdict of a log replay shows only the checks", () => {
  expect(verdict({ ...graded(true), verdict: null }, [3], [])).toBe("good: All checks have passed.");
  expect(verdict({ ...UNGRADED, verdict: null }, [3], [])).toBe("good: Finished.");
});

it("the verdict is undecided for unchecked properties only if the server reports so", () => {
  const rows = [row("agreement"), { ...row("consistency", "open"), isUntested: true }];
  expect(verdict(UNGRADED, [3], rows)).toBe("good: Answer.");
  expect(verdict({ ...ending("undecided"), lacking_evidence: ["consistency"] }, [3], rows)).toBe("doubtful: Answer.");
});

it("a pass is not green if an invariant was never exercised", () => {
  const rows = [row("code"), { ...row("invariant", "open"), isUntested: true, unchanged: ["Nobody lies."] }];
  expect(verdict(UNGRADED, [3], rows)).toBe("doubtful: Answer.");
});

it("operations lost with their coordinator do not affect the tone of a membership test", () => {
  const { mp1, mp2, ...rest } = graded(true);
  const judged = { expected: new Set<number>(), wrong: new Set<number>() };
  const toneOf = (grade: RunGrade, outcome: "lost" | "timeout") =>
    verdictOf(grade, [operation(1, { outcome })], judged, []).tone;
  const ofLists = { ...rest, mp1: mp2, mp2: mp1 };
  expect([toneOf(ofLists, "lost"), toneOf(ofLists, "timeout"), toneOf(graded(true), "lost")]).toEqual([
    "good",
    "doubtful",
    "doubtful",
  ]);
});

it("an incomplete grade is shown as neither passed nor failed", () => {
  expect([verdict(graded(null), [3]), verdict(null, [3])]).toEqual(
    Array(2).fill("plain: Finished. The grade is being computed."),
  );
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
    { tone: "good", text: "All well." },
  ];
  expect(withVerdict({ tone: "good", text: "Passed." }, lines).map(({ text }) => text)).toEqual([
    "KeyError",
    "Passed.",
    "Peer 3 is down.",
  ]);
});

it("the verdict can start with the name of the graded code", () => {
  const judged = { expected: new Set([3]), wrong: new Set<number>() };
  expect(verdictOf(graded(true), READS, judged, [], "mp2/").text).toBe("mp2/: Answer.");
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
