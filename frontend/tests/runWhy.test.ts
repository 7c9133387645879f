import { afterEach, beforeEach, describe, expect, it, vi } from "vitest";
import type { Cursor } from "../src/run/cursor.svelte";
import { RunWhy } from "../src/run/runWhy.svelte";
import type { RunSource } from "../src/run/source";
import { step } from "./fixtures";

const STEPS = [step(10), step(20, { importance: "detail" }), step(30)];
const cursor = { goTo: vi.fn(), goToEnd: vi.fn(), goToMark: vi.fn() };
let why: RunWhy;

beforeEach(async () => {
  vi.useFakeTimers();
  vi.clearAllMocks();
  const source = { fetch: async () => ({ steps: STEPS }) };
  why = new RunWhy(source as unknown as RunSource, cursor as unknown as Cursor);
  why.load("operation=1");
  await vi.runAllTimersAsync();
});

afterEach(() => {
  vi.useRealTimers();
});

describe("showing or hiding the details of an explanation", () => {
  it("keeps a main step open under its new index", () => {
    why.openStep(1);
    why.toggleDetails();
    expect(why.step).toBe(2);
  });

  it("closes a step that is hidden now", () => {
    why.toggleDetails();
    why.openStep(1);
    why.toggleDetails();
    expect(why.step).toBeNull();
  });
});

describe("closing an explanation", () => {
  /** The snapshot that shows the first step. */
  const AT_STEP = 11;

  it.each([
    ["returns to the past", { pastTick: 40 }, AT_STEP, { goTo: [[40]], goToEnd: [] }],
    ["returns to the newest snapshot", { pastTick: null }, AT_STEP, { goTo: [], goToEnd: [[]] }],
    ["stays if a URL has opened it", null, AT_STEP, { goTo: [], goToEnd: [] }],
    ["stays if the user has moved the cursor", { pastTick: 40 }, AT_STEP + 1, { goTo: [], goToEnd: [] }],
  ])("%s", (_, origin, position, calls) => {
    why.origin = origin;
    why.openStep(0);
    why.restoreCursor(position);
    expect({ goTo: cursor.goTo.mock.calls, goToEnd: cursor.goToEnd.mock.calls }).toEqual(calls);
  });
});
