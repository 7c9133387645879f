import { describe, expect, it } from "vitest";
import { propertiesAt, statusOf } from "../src/run/history";
import type { PropertyChange } from "../src/wire";
import { NO_SUBJECTS } from "./fixtures";

const change = (tick: number, name: PropertyChange["name"], standing: PropertyChange["standing"]): PropertyChange => ({
  tick,
  name,
  standing,
  ...NO_SUBJECTS,
  text: `${name} since ${tick}`,
  key: standing === "violated" ? "k" : null,
});
const CHANGES = [
  change(1, "completeness", "holds"),
  change(1, "accuracy", "holds"),
  change(101, "completeness", "open"),
  change(140, "completeness", "violated"),
  change(150, "accuracy", "violated"),
  change(200, "completeness", "holds"),
];
const row = (tick: number, name: string) => propertiesAt(CHANGES, tick).find((r) => r.name === name)!;

describe("properties at the cursor", () => {
  it("are empty before the first change", () => {
    expect(propertiesAt(CHANGES, 0)).toEqual([]);
    expect(propertiesAt([], 50)).toEqual([]);
  });

  it("have the last verdict up to the cursor", () => {
    expect(row(100, "completeness").standing).toBe("holds");
    expect(row(101, "completeness").standing).toBe("open");
    expect(row(199, "completeness").text).toBe("completeness since 140");
  });

  it("refer to the first violation so far, else to the last change", () => {
    expect(row(120, "completeness").changedAt).toBe(101);
    expect(row(150, "completeness")).toMatchObject({ changedAt: 140, key: "k" });
    expect(row(250, "completeness")).toMatchObject({ changedAt: 140, before: true, standing: "holds" });
    expect(row(250, "accuracy")).toMatchObject({ changedAt: 150, before: false });
  });

  it("have a fixed order", () => {
    expect(propertiesAt(CHANGES, 300).map((r) => r.name)).toEqual(["completeness", "accuracy"]);
  });
});

describe("a property that was not exercised", () => {
  const unchecked = (name: string): PropertyChange => ({ ...change(1, name, "open"), kind: "unchecked", checked: 0 });

  it("has the status 'not checked'", () => {
    const rows = propertiesAt([unchecked("durability"), change(1, "agreement", "open")], 5);
    expect(rows.map(statusOf)).toEqual(["not checked", "not yet decided"]);
  });
});
