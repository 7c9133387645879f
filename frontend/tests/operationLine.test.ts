import { expect, test } from "vitest";
import { exampleOf, withWord } from "../src/run/peerActions";

const LEVELS = ["ONE", "QUORUM", "ALL"];
const workload = {
  name: "Levels",
  rule: "",
  forms: ["WRITE key value [ONE|QUORUM|ALL]", "READ key [ONE|QUORUM|ALL]"],
  choices: { write: [[], [], LEVELS], read: [[], LEVELS] },
};

test("the example of an operation includes a choice only if the choice is required", () => {
  expect(exampleOf(workload, "read")).toEqual(["read", "x"]);
  expect(exampleOf({ ...workload, forms: ["READ key ONE|QUORUM|ALL"] }, "read")).toEqual(["read", "x", "ONE"]);
});

test.each([
  ["write tea green", "write tea green ALL"],
  ["write tea green one via 3", "write tea green ALL via 3"],
  ['write "my tea" "via" VIA 3', 'write "my tea" "via" ALL VIA 3'],
  ["write tea", "write tea 1 ALL"],
])("a chosen word is put at its position in %s", (line, expected) => {
  expect(withWord(line, exampleOf(workload, "write", "x", true), 3, "ALL")).toBe(expected);
});
