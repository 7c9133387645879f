import { expect, it } from "vitest";
import { filterRuns, listRows } from "../src/app/runList";
import { info } from "./fixtures";

const RUNS = [
  info({ id: "undo3", parent: "undo2" }),
  info({ id: "other", label: "Lecture 7" }),
  info({ id: "undo2", parent: "undo1", label: "without FAIL 3" }),
  info({ id: "undo1", parent: "original" }),
  info({ id: "original" }),
  info({ id: "orphan", parent: "unlisted" }),
];
const listIds = (...unfolded: string[]) => listRows(RUNS, new Set(unfolded)).map(({ run }) => run.id);

it("a family takes two rows, at the position of its newest run", () => {
  expect(listIds()).toEqual(["undo3", "original", "other", "orphan"]);
  expect(listRows(RUNS, new Set()).map(({ fold }) => fold?.count)).toEqual([undefined, 2, undefined, undefined]);
});

it("an unfolded family shows all of its runs", () => {
  expect(listIds("original")).toEqual(["undo3", "undo2", "undo1", "original", "other", "orphan"]);
});

it.each([
  [" 7  LECTURE ", ["other"]],
  ["fail 3", ["undo2"]],
  ["orphan", ["orphan"]],
  ["lecture fail", []],
])("the filter %j finds the runs that have all of its words", (query, ids) => {
  expect(filterRuns(RUNS, query).map(({ id }) => id)).toEqual(ids);
});
