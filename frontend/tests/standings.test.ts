/** The current grade of a served node, whose reference is `name@version`. */
import { afterEach, beforeEach, describe, expect, it, vi } from "vitest";
import type { Confirmation, Standing } from "../src/wire";

const readStanding = vi.hoisted(() => vi.fn<(node: string) => Promise<Standing>>());
vi.mock("../src/run/api", () => ({ readStanding, UNAUTHORIZED: 401 }));

function standing(state?: Confirmation["state"]): Standing {
  const progress = { summary: "", done: 0, total: 1, notes: [], limit: null };
  const scenarios = [
    { name: "create", points: 3, max: 3, text: "", checks: [], result: null },
    { name: "read", points: 10, max: 40, text: "", checks: [], result: null },
  ];
  const confirmation = state ? { ...progress, state } : null;
  return {
    source: "store.py",
    seed: 1,
    scenarios,
    next: null,
    scenario: "",
    warnings: [],
    confirmation,
    subject: null,
    result: null,
    report: null,
  };
}

const apiError = (status: number, kind = "other") => ({
  message: "The node does not load.",
  problem: { status, type: `urn:ringscope:${kind}` },
});

const GRADE = standing();
let module: typeof import("../src/run/standings.svelte");
let standings: typeof module.standings;

/** Follow `node` until the first response has arrived. Returns the function that stops following. */
async function follow(node: string): Promise<() => void> {
  const stop = standings.follow(node);
  await vi.advanceTimersByTimeAsync(0);
  return stop;
}

beforeEach(async () => {
  // The module keeps the last grade, so each test needs a new copy.
  vi.resetModules();
  module = await import("../src/run/standings.svelte");
  standings = module.standings;
  vi.useFakeTimers();
  readStanding.mockReset().mockResolvedValue(GRADE);
});

afterEach(() => {
  vi.useRealTimers();
});

it("sums the points of all scenarios", () => {
  expect([module.sumOf(GRADE, "points"), module.sumOf(GRADE, "max")]).toEqual([13, 43]);
});

describe("the grade of a node", () => {
  it("is unknown until it arrives", () => {
    standings.follow("store@1");
    expect([standings.of("store@1"), standings.latestOf("store@1")]).toEqual([null, null]);
  });

  it.each([
    ["store@1", { exact: GRADE, latest: GRADE }],
    ["store@2", { exact: null, latest: GRADE }],
    ["store", { exact: null, latest: GRADE }],
    ["store2@1", { exact: null, latest: null }],
  ])("is exact for its version, and the latest for all versions: %s", async (node, expected) => {
    await follow("store@1");
    expect({ exact: standings.of(node), latest: standings.latestOf(node) }).toEqual(expected);
  });

  it("stays while a new version is graded, and is then replaced", async () => {
    await follow("store@1");
    const newer = standing("passed");
    readStanding.mockResolvedValue(newer);
    standings.follow("store@2");
    expect(standings.latestOf("store@2")).toBe(GRADE);
    await vi.runAllTimersAsync();
    expect(standings.latestOf("store@2")).toBe(newer);
  });

  it("is fetched again until its confirmation has a result", async () => {
    readStanding.mockResolvedValueOnce(standing("pending")).mockResolvedValueOnce(standing("pending"));
    readStanding.mockResolvedValue(standing("failed"));
    await follow("store@1");
    expect(standings.of("store@1")?.confirmation?.state).toBe("pending");
    await vi.runAllTimersAsync();
    expect(standings.of("store@1")?.confirmation?.state).toBe("failed");
    expect(readStanding.mock.calls).toEqual([["store@1"], ["store@1"], ["store@1"]]);
  });
});

describe("a node that is no longer followed", () => {
  it("is not fetched again", async () => {
    readStanding.mockResolvedValueOnce(standing("pending"));
    const stop = await follow("store@1");
    stop();
    await vi.runAllTimersAsync();
    expect(readStanding).toHaveBeenCalledOnce();
  });

  it("gets neither a late grade nor a late error", async () => {
    readStanding.mockRejectedValueOnce(apiError(500));
    standings.follow("store@1")();
    standings.follow("store@2")();
    await vi.runAllTimersAsync();
    expect([standings.latestOf("store@2"), standings.failure]).toEqual([null, null]);
  });
});

describe("a request that fails", () => {
  it.each([
    ["shows the server's message", apiError(422), null, "The node does not load."],
    ["says that the token is needed", apiError(401), null, expect.stringContaining("token")],
    ["is no error if no scenario applies", apiError(404), null, null],
    ["keeps the grade if the version is outdated", apiError(409, "outdated"), GRADE, null],
  ])("%s", async (_, error, latest, failure) => {
    await follow("store@1");
    readStanding.mockRejectedValue(error);
    await follow("store@2");
    expect({ latest: standings.latestOf("store@2"), failure: standings.failure }).toEqual({ latest, failure });
  });

  it("is forgotten when the next version is followed", async () => {
    readStanding.mockRejectedValueOnce(apiError(422));
    await follow("store@1");
    standings.follow("store@2");
    expect(standings.failure).toBeNull();
  });
});
