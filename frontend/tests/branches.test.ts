import { describe, expect, it } from "vitest";
import { branchName } from "../src/run/family";
import { describeBranch, layoutTree, emptyUntil } from "../src/workbench/timeline/branches";
import { action, info } from "./fixtures";

const branch = (id: string, parent: string, forked_at: number, over = {}) =>
  info({ id, parent, forked_at, tick: forked_at + 10, ...over });
const root = info({ id: "root", tick: 300 });

describe("the tree of branches", () => {
  it("has one line per run, from its fork to its last tick", () => {
    expect(layoutTree([root, branch("a", "root", 100)])).toMatchObject([
      { run: { id: "root" }, parent: null, from: 0, to: 300 },
      { run: { id: "a" }, parent: 0, from: 100, to: 110 },
    ]);
  });

  it("puts later forks nearer to the parent, and branches of branches below them", () => {
    const family = [root, branch("early", "root", 50), branch("late", "root", 200), branch("child", "late", 205)];
    expect(layoutTree(family).map((row) => [row.run.id, row.parent])).toEqual([
      ["root", null],
      ["late", 0],
      ["child", 1],
      ["early", 0],
    ]);
  });

  it("has no crossing lines", () => {
    const family = [root, branch("a", "root", 50), branch("b", "root", 90), branch("c", "a", 70), branch("d", "b", 95)];
    const rows = layoutTree(family);
    for (const [at, row] of rows.entries()) {
      if (row.parent === null) continue;
      for (const between of rows.slice(row.parent + 1, at)) expect(between.from).toBeGreaterThanOrEqual(row.from);
    }
  });

  it("leaves room for names up to the first fork", () => {
    const rows = layoutTree([
      root,
      branch("early", "root", 50),
      branch("late", "root", 200),
      branch("child", "late", 205),
    ]);
    expect(rows.map((_, at) => emptyUntil(rows, at))).toEqual([0, 50, 50, 50]);
  });

  it("keeps branches whose parent was deleted", () => {
    expect(layoutTree([branch("a", "gone", 40)])).toMatchObject([{ parent: null, from: 40 }]);
  });
});

describe("a branch", () => {
  it("is named by its label, else by the action at the fork", () => {
    const injected = [action(20, "FAIL 1"), action(100, "FAIL 3"), action(120, "HEAL")];
    expect(branchName(branch("a", "root", 100, { label: "mine", injected }))).toBe("mine");
    expect(branchName(branch("a", "root", 100, { injected }))).toBe("crashed peer 3");
    expect(branchName(branch("a", "root", 130, { injected }))).toBe("tick 130");
    expect(branchName(root)).toBe("read");
  });

  it("is described by its origin and state", () => {
    const rows = layoutTree([root, branch("a", "root", 100, { state: "paused" })]);
    expect(describeBranch(rows[1]!, rows)).toBe("branch of read at tick 100, paused at tick 109");
  });
});
