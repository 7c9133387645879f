import { describe, expect, it } from "vitest";
import { freeName } from "../src/run/api";

describe("the name that is proposed for a saved scenario", () => {
  it.each([
    ["mine", [], "mine"],
    ["read", ["read", "read-2"], "read-3"],
    ["read - 副本", ["read"], "read - 副本"],
    ["Zoë", ["Zoë"], "Zoë-2"],
    [`a${"𠮷".repeat(63)}`, [`a${"𠮷".repeat(63)}`], `a${"𠮷".repeat(59)}-2`],
  ])("%s", (name, taken, free) => {
    expect(freeName(name, new Set(taken))).toBe(free);
  });
});
