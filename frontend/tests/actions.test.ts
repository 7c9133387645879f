import { describe, expect, it } from "vitest";
import { parseUrl, runRoute, formatUrl } from "../src/routing/routes";
import { matrixPixels, zoneOf } from "../src/views/members/matrixImage";
import { peerActions, readOnlyReason, quote, typedWord } from "../src/run/peerActions";
import { NOT_LISTED } from "../src/wire";
import { info, peer } from "./fixtures";

describe("timeline lines", () => {
  it.each([
    ["plain", "plain"],
    ["two words", '"two words"'],
    ['say "hi"', '"say \\"hi\\""'],
    ["via", '"via"'],
    ["#1", '"#1"'],
    ["", '""'],
  ])("quote %s as %s", (text, quoted) => {
    expect(quote(text)).toBe(quoted);
  });

  it("remove typed quotation marks, but keep those that belong to a key", () => {
    expect(['"café"', "“café”", "'cafe\u0301'"].map(typedWord)).toEqual(["café", "café", "café"]);
    expect(["“a”", "a:", "e\u0301"].map(quote)).toEqual(['"“a”"', '"a:"', '"e\\\u0301"']);
  });
});

describe("actions of a peer", () => {
  it.each([
    [{ state: "member" as const }, ["FAIL 3", "PAUSE 3", "CUT BETWEEN 3 AND OTHERS", "LEAVE 3"]],
    [{ state: "member" as const, pace: 0 }, ["FAIL 3", "RESUME 3", "CUT BETWEEN 3 AND OTHERS", "LEAVE 3"]],
    [{ state: "joining" as const }, ["FAIL 3", "PAUSE 3", "CUT BETWEEN 3 AND OTHERS"]],
    [{ state: "failed" as const }, ["RESTART 3 KEEP", "RESTART 3"]],
    [{ state: "left" as const }, ["JOIN 3"]],
    [{ state: "waiting" as const }, []],
  ])("%o", (state, lines) => {
    expect(peerActions(peer(3, state), true).map(({ line }) => line)).toEqual(lines);
  });

  it("offers to kill a peer that has sockets", () => {
    expect(peerActions(peer(3, { state: "member" }), false, true).map(({ line }) => line)).toContain("KILL 3");
  });

  it("have one restart if there is no disk to lose", () => {
    expect(peerActions(peer(3, { state: "failed" }), false)).toEqual([{ name: "Restart", line: "RESTART 3 KEEP" }]);
  });

  it("are disabled when the run has broken", () => {
    expect([readOnlyReason(info()), readOnlyReason(info({ state: "broken" }))]).toEqual([
      null,
      "The run has stopped with an error.",
    ]);
  });
});

describe("URLs", () => {
  it.each(["/", "/runs/abc", "/runs/abc?tick=7&peer=3&view=2&tab=members&find=read", "/runs/abc?key=a+b%26c"])(
    "%s is parsed and formatted to the same URL",
    (address) => {
      const [path, query] = address.split("?");
      expect(formatUrl(parseUrl(path!, query ?? "")!)).toBe(address);
    },
  );

  it.each([
    ["/runs", { name: "start" }],
    ["/runs/", { name: "start" }],
    ["/runs/a%20b/", runRoute("a b")],
    ["/runs/%E0%A4%A", null],
    ["/runs/a/b", null],
  ])("%s is parsed as %o", (path, page) => {
    expect(parseUrl(path, "")).toEqual(page);
  });

  it.each([
    "/",
    "/course",
    "/runs/a?panel=faults&play=",
    "/grade",
    "/compare/a/b%20c?tick=9",
    "/compare/a/b/c",
    "/learn",
    "/learn/quorum",
    "/play#x-_9",
  ])("%s is a route with the same URL", (address) => {
    const { pathname, search, hash } = new URL(address, "http://host");
    expect(formatUrl(parseUrl(pathname, search, hash)!)).toBe(address);
  });

  it.each(["/compare/a", "/learn/a/b", "/elsewhere"])("%s is not a route", (path) => {
    expect(parseUrl(path, "")).toBeNull();
  });

  it("ignore invalid parameters", () => {
    expect(parseUrl("/runs/a", "tick=-4&peer=x")).toMatchObject({ tick: null, selection: null });
  });
});

describe("the matrix image", () => {
  const colors = {
    fresh: [0, 0, 0],
    aged: [10, 0, 0],
    suspected: [20, 0, 0],
    overdue: [30, 0, 0],
    unlisted: [40, 0, 0],
    self: [50, 0, 0],
  } as const;
  const reds = (pixels: Uint8ClampedArray) => [...pixels].filter((_, i) => i % 4 === 0);

  it("has one pixel per observer and member, in the given order", () => {
    const ages = new Uint8Array([0, 5, 11, 21, 0, NOT_LISTED, 10, 0, 0]);
    const red = (order: number[]) => reds(matrixPixels(ages, order, 10, 20, colors));
    expect(red([1, 2, 3])).toEqual([50, 5, 20, 30, 50, 40, 10, 0, 50]);
    expect(red([3, 2, 1])).toEqual([50, 0, 10, 40, 50, 30, 20, 5, 50]);
  });

  it("shows the most critical cell where members share a pixel", () => {
    const ages = new Uint8Array(16).fill(1);
    ages[1 * 4 + 3] = 15;
    ages[3 * 4 + 0] = NOT_LISTED;
    expect(reds(matrixPixels(ages, [1, 2, 3, 4], 10, 20, colors, 2))).toEqual([1, 20, 40, 1]);
  });

  it("changes the zone just above each limit", () => {
    expect([10, 11, 20, 21].map((age) => zoneOf(age, false, 10, 20))).toEqual([
      "trusted",
      "suspected",
      "suspected",
      "overdue",
    ]);
  });
});
