import { describe, expect, it } from "vitest";
import { originOf } from "../src/grade/classNames";
import { explainExcess } from "../src/grade/corrections";
import { concernOf, describeChange, groupChanges } from "../src/grade/handIns";
import type { ChangedGrade, HandIn } from "../src/wire";

type Earned = ChangedGrade["after"];

const change = (student: string, before: Earned, after: Earned): ChangedGrade => ({
  student,
  assignment: "mp2",
  before,
  after,
});
const handIn = (...changes: ChangedGrade[]): HandIn => ({
  number: 2,
  created: "",
  name: "",
  is_withdrawn: false,
  outdated: [],
  changes,
});

describe("a changed grade", () => {
  it.each<[Earned, Earned, string, string | null]>([
    [90, 58, "from 90 to 58", "lower"],
    [0, 58, "from 0 to 58", null],
    [58, null, "from 58 to no grade", "lower"],
    [58, "in doubt", "from 58 to a grade in doubt", "in doubt"],
    ["in doubt", 0, "from a grade in doubt to 0", null],
    [null, 0, "0", null],
    [null, "in doubt", "in doubt", "in doubt"],
  ])("from %s to %s reads “%s”, with the concern %s", (before, after, words, concern) => {
    expect(describeChange(change("ann", before, after))).toBe(words);
    expect(concernOf(change("ann", before, after))).toBe(concern);
  });
});

describe("a hand-in", () => {
  it("lists lower grades and doubts before the other changes", () => {
    const [group] = groupChanges(handIn(change("ann", 1, 2), change("bob", 1, "in doubt"), change("cy", 2, 1)));
    expect(group).toMatchObject({ title: "3 changed grades", concerns: ["1 lower", "1 in doubt"] });
    expect(group!.changes.map(({ student }) => student)).toEqual(["cy", "bob", "ann"]);
  });

  it("counts a new student with two assignments once", () => {
    const both = handIn(change("ann", null, 90), { ...change("ann", null, "in doubt"), assignment: "mp1" });
    expect(groupChanges(both)).toMatchObject([{ title: "First work of 1 student", concerns: ["1 in doubt"] }]);
  });

  it("without a name and a time comes from an earlier release", () => {
    expect(originOf(handIn())).toBe("From an earlier release");
  });
});

describe("a correction", () => {
  it("may give up to twice the maximum", () => {
    expect(explainExcess(180, 90)).toBe("");
    expect(explainExcess(180.01, 90)).toContain("at most 180");
  });

  it("has no limit if the maximum is unknown", () => {
    expect(explainExcess(900, undefined)).toBe("");
  });
});
