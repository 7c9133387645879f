import { describe, expect, it } from "vitest";
import { validateForm, filterFaults, splitInHalves, lineOf, prefill } from "../src/faults/formValues";
import type { FaultForm, FaultField } from "../src/wire";
import { peer } from "./fixtures";

const field = (name: string, over: Partial<FaultField> = {}): FaultField => ({
  name,
  kind: "peer",
  label: name,
  before: "",
  example: "",
  optional: false,
  ...over,
});

const until = field("until", { kind: "until", before: "UNTIL", optional: true });

const fault = (words: string, fields: readonly FaultField[] = [], over: Partial<FaultForm> = {}): FaultForm => ({
  name: words.toLowerCase(),
  title: words,
  on: "network",
  words,
  fields,
  does: "cuts",
  paragraph: "",
  summary: "",
  demo: "",
  ends: "",
  last_words: "",
  ...over,
});

const CUT = fault("CUT", [
  field("from", { kind: "peers", before: "FROM", example: "3" }),
  field("to", { kind: "peers", before: "TO", example: "5" }),
  until,
]);
const DROP = fault("DROP", [
  field("probability", { kind: "probability", example: "0.3" }),
  field("from", { kind: "peers", before: "FROM", optional: true }),
  field("to", { kind: "peers", before: "TO", optional: true }),
  until,
]);
const context = { peers: [1, 2, 3, 4, 5, 6].map((n) => peer(n)), tick: 226, ticks: 700 };
const errors = (form: FaultForm, values: Record<string, string>) => validateForm(form, values, context);

describe("the line of a fault", () => {
  it("has its keywords, then each field after its keyword", () => {
    expect(lineOf(CUT, { from: "3", to: "5", until: "280" })).toBe("CUT FROM 3 TO 5 UNTIL 280");
    expect(lineOf(fault("RESTART", [field("peer")], { last_words: "KEEP" }), { peer: "3" })).toBe("RESTART 3 KEEP");
  });

  it("omits empty optional fields", () => {
    expect(lineOf(CUT, { from: "3", to: "others", until: " " })).toBe("CUT FROM 3 TO OTHERS");
    expect(lineOf(DROP, { probability: "0.3" })).toBe("DROP 0.3");
  });

  it.each([
    ["peers", " 1, 3 - 5 ", "X 1,3-5"],
    ["groups", "1-3,4|5", "X 1-3,4 | 5"],
    ["groups", "halves", "X HALVES"],
    ["range", "1 - 4", "X 1-4"],
    ["key", "my key", 'X "my key"'],
  ] as const)("normalizes %s for the parser", (kind, text, line) => {
    expect(lineOf(fault("X", [field("what", { kind })]), { what: text })).toBe(line);
  });
});

const GROUPS = "Groups of peers from 1 to 6, separated by |, such as 1-5 | 6-10. Use each peer only once";

describe("the validation of a form", () => {
  it("accepts valid values", () => {
    expect(errors(CUT, { from: "1-2", to: "others", until: "280" })).toEqual({});
    expect(errors(DROP, { probability: ".5" })).toEqual({});
    expect(errors(fault("X", [field("what", { kind: "groups" })]), { what: "2-3, 6 | 4" })).toEqual({});
  });

  it.each([
    ["peer", "7", "A peer from 1 to 6"],
    ["peer", "three", "A peer from 1 to 6"],
    ["newcomer", "9", "Enter 7 to add a new peer, or enter the number of a peer that has left"],
    ["peers", "2-9", "Peers from 1 to 6, such as 1,4-6, or ALL or OTHERS"],
    ["peers", "1 | 2", "Peers from 1 to 6, such as 1,4-6, or ALL or OTHERS"],
    ["groups", "1-3 | 3", GROUPS],
    ["groups", "one | two", GROUPS],
    ["groups", "1 |", GROUPS],
    ["groups", "0 | 1", GROUPS],
    ["groups", "5-1 | 6", GROUPS],
    ["probability", "30", "A number from 0 to 1, such as 0.3"],
    ["probability", "1.5", "A number from 0 to 1, such as 0.3"],
    ["ticks", "0", "A number of ticks, such as 3"],
    ["ticks", "1-4", "A number of ticks, such as 3"],
    ["range", "0", "A number of ticks, such as 3, or a range, such as 1-4"],
    ["range", "4-1", "A number of ticks, such as 3, or a range, such as 1-4"],
    ["until", "226", "A tick after 226, up to 700"],
  ] as const)("explains an invalid %s: %s", (kind, text, sentence) => {
    expect(errors(fault("X", [field("what", { kind })]), { what: text })).toEqual({ what: sentence });
  });

  it("requires fields that are not optional", () => {
    expect(errors(CUT, { from: "", to: "5" })).toEqual({ from: "Required, such as 3" });
  });

  it("requires both sides of a link", () => {
    expect(errors(DROP, { probability: "0.1", from: "3" })).toEqual({
      to: "Enter peers in both fields, or leave both empty",
    });
    expect(errors(DROP, { probability: "0.1", to: "3" })).toEqual({
      from: "Enter peers in both fields, or leave both empty",
    });
  });

  it("accepts a peer that has left as a new one", () => {
    const peers = [peer(1), peer(2, { state: "left" })];
    const join = fault("JOIN", [field("peer", { kind: "newcomer" })]);
    expect(validateForm(join, { peer: "2" }, { ...context, peers })).toEqual({});
  });
});

describe("the initial values of a form", () => {
  it("contain the selected peer", () => {
    expect(prefill(CUT, context, { type: "peer", peer: 4 })).toEqual({ from: "4", to: "5", until: "" });
    expect(prefill(DROP, context, { type: "peer", peer: 4 })).toEqual({
      probability: "0.3",
      from: "",
      to: "",
      until: "",
    });
  });

  it("contain the selected key", () => {
    const form = fault("FAIL REPLICAS 2", [field("key", { kind: "key", example: "key" })]);
    expect(prefill(form, context, { type: "key", key: "coffee" })).toEqual({ key: "coffee" });
    expect(prefill(form, context, null)).toEqual({ key: "" });
  });

  it("contain a crashed peer for a restart", () => {
    const restart = fault("RESTART", [field("peer")], { does: "starts" });
    const peers = [peer(1), peer(2, { state: "failed" })];
    expect(prefill(restart, { ...context, peers }, null)).toEqual({ peer: "2" });
    expect(prefill(restart, context, null)).toEqual({ peer: "" });
  });

  it("contain halves, the next new peer, and only existing peers", () => {
    const form = fault("X", [
      field("groups", { kind: "groups" }),
      field("new", { kind: "newcomer" }),
      field("far", { kind: "peer", example: "9" }),
    ]);
    expect(prefill(form, { ...context }, null)).toEqual({ groups: "1-3 | 4-6", new: "7", far: "3" });
    expect(splitInHalves([peer(1)])).toBe("");
  });
});

it("faults are found by all words of their texts", () => {
  const all = [CUT, fault("PAUSE", [], { title: "Pause a peer", paragraph: "A long garbage collection." })];
  expect(filterFaults(all, "garbage pause").map((found) => found.words)).toEqual(["PAUSE"]);
  expect(filterFaults(all, "")).toEqual(all);
});
