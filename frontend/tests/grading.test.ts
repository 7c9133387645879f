import { describe, expect, it } from "vitest";
import { parseUrl, formatUrl } from "../src/routing/routes";
import { crc32, folderOf, splitTables, withoutBuildOutputs, withoutHidden, zip } from "../src/grade/files";
import { distribution, failingChecks, filterSubmissions, readOrder, sorted, writeOrder } from "../src/grade/classStats";
import {
  byLog,
  gradeOfReplay,
  assignmentsIn,
  lostChecks,
  pointsOf,
  countSubmitted,
  describeRubric,
  scenarioOf,
  shortNames,
  submissionOfReplay,
  submissionsOf,
} from "../src/run/submissions";
import { check, logOf, logSet, section } from "./fixtures";

const lost = check("read.3.1", { points: 0, max: 9, passed: false, tick: 225 });
const kept = check("read.1", { points: 3, max: 3 });

/** Three submissions: full marks, a lost check, and one that cannot be graded. */
const three = submissionsOf([
  logSet("class/bob", { official: section([kept, lost]), strict: section([kept]) }),
  logSet("class/ada", { official: section([kept]) }),
  logSet("class/ada", { kind: "mp1", official: section([check("single.join", { points: 10, max: 10 })]) }),
  logSet("class/eve", { kind: null, official: null, strict: null, error: "the log is cut off" }),
]);
const names = (all: readonly { name: string }[]) => all.map(({ name }) => name);

describe("a check", () => {
  it.each([
    ["read.3.1", "read"],
    ["single.join", "singlefailure"],
    ["strict.drop.join", "msgdropsinglefailure"],
    ["strict.update.must-fail", "update"],
  ])("%s belongs to the log of %s", (id, scenario) => {
    expect(scenarioOf({ id })).toBe(scenario);
  });
});

describe("submissions", () => {
  it("contain both assignments of one path", () => {
    expect(names(three)).toEqual(["bob", "ada", "eve"]);
    expect(three[1]!.sets).toHaveLength(2);
    expect(pointsOf(three[1]!, "official")).toEqual({ total: 13, max: 13 });
    expect(assignmentsIn(three)).toEqual(["mp1", "mp2"]);
  });

  it("have separate points per rubric", () => {
    expect(pointsOf(three[0]!, "official")).toEqual({ total: 3, max: 12 });
    expect(pointsOf(three[0]!, "strict")).toEqual({ total: 3, max: 3 });
    expect(lostChecks(three[0]!, "official")).toEqual([lost]);
    expect(lostChecks(three[0]!, "strict")).toEqual([]);
  });

  it("with the same name and assignment are separate", () => {
    const twice = submissionsOf([logSet("ada"), logSet("ada"), logSet("ada", { kind: "mp1" })]);
    expect(twice.map(({ number, name, sets }) => [number, name, sets.length])).toEqual([
      [1, "ada", 2],
      [2, "ada", 1],
    ]);
  });

  it("do not include an excused student who has submitted nothing", () => {
    const corrected = logSet("ada", { uncorrected: logSet("ada") });
    const excused = logSet("eve", { official: null, uncorrected: logSet("") });
    expect(countSubmitted(submissionsOf([logSet("bob"), corrected, excused]))).toBe(2);
  });

  it("are not called official if they have a test of the staff", () => {
    const ofStaff = submissionsOf([logSet("ada", { official: section([check("hidden.repair")]) })]);
    expect([three, ofStaff].map((all) => describeRubric("official", all).title)).toEqual(["Official", "Tests"]);
  });

  it("contain the error if they could not be graded", () => {
    expect(three[2]!.error).toBe("the log is cut off");
    expect(pointsOf(three[2]!, "official")).toBeNull();
  });

  it("are named without their common folders, but never empty", () => {
    expect(shortNames(["a/b/x", "a/b/y/z"])).toEqual(["x", "y/z"]);
    expect(shortNames(["a/b", "a/b"])).toEqual(["b", "b"]);
    expect(shortNames(["dbg.log"])).toEqual(["dbg.log"]);
    expect(shortNames(["a", "a/b"])).toEqual(["a", "a/b"]);
    expect(shortNames([])).toEqual([]);
  });
});

describe("the class's table", () => {
  it.each([
    ["name", ["ada", "bob", "eve"]],
    ["-name", ["eve", "bob", "ada"]],
    ["mp2.official", ["ada", "bob", "eve"]],
    ["mp1.official", ["ada", "bob", "eve"]],
    ["lost", ["ada", "bob", "eve"]],
    ["-lost", ["bob", "ada", "eve"]],
  ])("is sorted by %s, missing values last", (order, expected) => {
    expect(writeOrder(readOrder(order))).toBe(order);
    expect(names(sorted(three, readOrder(order), "official"))).toEqual(expected);
  });

  it("is sorted naturally by names with numbers", () => {
    const many = submissionsOf(["s10", "s9", "s1"].map((path) => logSet(path)));
    expect(names(sorted(many, readOrder("name"), "official"))).toEqual(["s1", "s9", "s10"]);
  });

  it("is sorted by the lost checks of the rubric that it shows", () => {
    const two = submissionsOf([
      logSet("ada", { official: section([kept]), strict: section([lost]) }),
      logSet("bob", { official: section([lost]), strict: section([kept]) }),
    ]);
    expect(names(sorted(two, readOrder("lost"), "official"))).toEqual(["ada", "bob"]);
    expect(names(sorted(two, readOrder("lost"), "strict"))).toEqual(["bob", "ada"]);
  });

  it("ignores an invalid order", () => {
    expect(writeOrder(readOrder("mp3.official"))).toBe("name");
  });

  it.each([
    ["", ["bob", "ada", "eve"]],
    ["BOB", ["bob"]],
    ["read.3.1", ["bob"]],
    ["cut off", ["eve"]],
    ["bob cut", []],
  ])("is filtered by %o", (words, expected) => {
    expect(names(filterSubmissions(three, words))).toEqual(expected);
  });
});

describe("the class", () => {
  it("is counted in bins of ten points, with a separate one for full marks", () => {
    const bins = distribution([0, 9, 10, 89, 90, 90], 90);
    expect(bins).toHaveLength(10);
    expect(bins.map((bin) => bin.count)).toEqual([2, 1, 0, 0, 0, 0, 0, 0, 1, 2]);
    expect(bins[8]).toMatchObject({ from: 80, to: 89 });
    expect(bins[9]).toMatchObject({ from: 90, to: 90 });
  });

  it("has a smaller last bin if the maximum is no multiple of ten", () => {
    expect(distribution([24, 25], 25).map(({ from, to, count }) => [from, to, count])).toEqual([
      [0, 9, 0],
      [10, 19, 0],
      [20, 24, 1],
      [25, 25, 1],
    ]);
  });

  it("has a list of lost checks, with their mean loss", () => {
    expect(failingChecks(three, "mp2", "official")).toEqual([
      { id: "read.3.1", title: "read.3.1", lost: 1, of: 1, mean: 9 },
    ]);
    expect(failingChecks(three, "mp2", "strict")).toEqual([]);
  });
});

describe("the logs of a set", () => {
  const set = logSet("bob", {
    official: section([kept, lost]),
    logs: [logOf("read", { replay: "log-1" }), logOf("create")],
  });

  it("have their checks, in the order of the course's grader", () => {
    const [create, read, ...others] = byLog(set, "official");
    expect(others).toEqual([]);
    expect([create!.scenario, create!.max]).toEqual(["create", 0]);
    expect([read!.scenario, read!.total, read!.max]).toEqual(["read", 3, 12]);
    expect(read!.log?.replay).toBe("log-1");
  });

  it("contain the grade of a replay", () => {
    expect(gradeOfReplay([set], "log-1", 700)).toMatchObject({
      final: true,
      mp1: { checks: [] },
      mp2: { total: 3, max: 12, checks: [kept, lost] },
    });
    expect(gradeOfReplay([set], "log-2", 700)).toBeNull();
  });

  it("identify the submission of a replay, if there are several", () => {
    expect(submissionOfReplay([logSet("ada"), set], "log-1")).toBe(2);
    expect(submissionOfReplay([set], "log-1")).toBeNull();
  });
});

describe("the URL of graded logs", () => {
  it.each(["/grade", "/grade/abc", "/grade/abc?submission=3&rubric=strict&sort=-mp2.official&find=read.3.1"])(
    "%s is parsed and formatted to the same URL",
    (address) => {
      const [path, query] = address.split("?");
      expect(formatUrl(parseUrl(path!, query ?? "")!)).toBe(address);
    },
  );

  it.each(["/grade/a/b", "/grade/%E0%A4%A"])("%s is invalid", (path) => {
    expect(parseUrl(path, "")).toBeNull();
  });
});

const dropped = (...paths: string[]) => paths.map((path) => ({ path, file: new File(["x"], path) }));

describe("dropped files", () => {
  it("are sent unchanged, but without hidden ones", () => {
    const files = dropped(".s/a.cpp", ".s/dbg.log", ".s/Application", ".s/.git/x");
    expect(withoutHidden(files).map(({ path, file }) => [path, file.size])).toEqual([
      [".s/a.cpp", 1],
      [".s/dbg.log", 1],
      [".s/Application", 1],
    ]);
  });

  it("are sent without the content of build outputs that the grader deletes", () => {
    const files = dropped("a/Makefile", "a/Application", "a/Log.o", "a/lib/Log.o");
    expect(withoutBuildOutputs(files).map(({ file }) => file.size)).toEqual([1, 0, 0, 1]);
  });

  it("may include the staff's tables beside a class", () => {
    const [archive, roster, corrections, log] = dropped("class.zip", "grades.csv", "corrections (1).csv", "dbg.log");
    expect(splitTables([archive!, roster!, corrections!])).toEqual({
      files: [archive],
      roster: [roster],
      corrections: [corrections],
    });
    expect(splitTables([log!, roster!]).roster).toEqual([]);
  });

  it("may have a common folder", () => {
    expect(folderOf(dropped("s/a", "s/t/b"))).toBe("s");
    expect(folderOf(dropped("s/a", "t/b"))).toBeNull();
    expect(folderOf(dropped("a"))).toBeNull();
  });
});

describe("a zip", () => {
  it("has the standard checksum", () => {
    expect(crc32(new TextEncoder().encode("123456789"))).toBe(0xcbf43926);
  });

  it("contains every file with its path, and reports progress", async () => {
    const progress: number[] = [];
    const text = "server: read success\n".repeat(500);
    const packed = await zip(
      [
        { path: "ada/read.log", file: new Blob([text]) },
        { path: "bjørn/read.log", file: new Blob([""]) },
      ],
      (done) => progress.push(done),
    );
    const bytes = new Uint8Array(await packed.arrayBuffer());
    const view = new DataView(bytes.buffer);
    expect(progress).toEqual([1, 2]);
    expect(bytes.length).toBeLessThan(text.length / 10);
    const end = bytes.length - 22;
    expect([view.getUint32(end, true), view.getUint16(end + 10, true)]).toEqual([0x06054b50, 2]);
    const directory = view.getUint32(end + 16, true);
    expect(view.getUint32(directory, true)).toBe(0x02014b50);
    expect(view.getUint32(directory + 24, true)).toBe(text.length);
    expect(new TextDecoder().decode(bytes)).toContain("bjørn/read.log");
  });
});
