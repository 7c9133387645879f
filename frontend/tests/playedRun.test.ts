/** The commands that move a run through time: what they send to the server, and where they put the cursor. */
import { afterEach, beforeEach, describe, expect, it, vi } from "vitest";
import { Run } from "../src/run/run.svelte";
import type { ModelUpdate } from "../src/run/runModel";
import type { RunSource } from "../src/run/source";
import type { Problem, RunGrade, RunInfo } from "../src/wire";
import { action, check, frame, info, section } from "./fixtures";

vi.mock("../src/run/TokenDialog.svelte", () => ({ token: () => null, credentials: () => ({}) }));

/** Enough time for all responses and one animation frame, but too little for a replay to advance. */
const MOMENT_MS = 1;
const settle = () => vi.advanceTimersByTimeAsync(MOMENT_MS);

/**
 * Open a run of 700 ticks that is paused at snapshot 50, unless `over` says otherwise.
 *
 * Its server obeys every command until `server.refusal` is set, and lists the commands in `sent`, as in "step 3".
 */
async function open(over: Partial<RunInfo> = {}, { offline = false } = {}) {
  const server = {
    info: info({ tick: 50, state: "paused", speed: 20, ...over }) as { -readonly [K in keyof RunInfo]: RunInfo[K] },
    refusal: null as Problem | null,
    delayMs: 0,
    /** The grade, which exists from its own snapshot on. */
    grade: null as RunGrade | null,
  };
  const sent: string[] = [];
  let deliver: (update: ModelUpdate) => void;
  const sendFrame = () =>
    deliver({ type: "frame", frame: frame(server.info.tick, { complete: true, state: server.info.state }) });

  const control: RunSource["control"] = async (command, value) => {
    sent.push(value === null ? command : `${command} ${value}`);
    if (server.delayMs) await new Promise((resolve) => setTimeout(resolve, server.delayMs));
    if (server.refusal) return server.refusal;
    if (command === "pause") server.info.state = "paused";
    if (command === "resume") server.info.state = "running";
    if (command === "speed") server.info.speed = value!;
    if (command === "step") server.info.tick = Math.min(server.info.ticks, server.info.tick + value!);
    sendFrame();
    return { ...server.info };
  };
  const source = {
    offline,
    control,
    seek: async (tick: number) => frame(tick),
    act: async (line: string) => ({ ...server.info, injected: [action(server.info.tick, line)] }),
    fetch: async (topic: string, query?: string) => {
      if (topic === "info") return { ...server.info };
      const snapshot = Number(new URLSearchParams(query).get("tick"));
      if (server.grade && snapshot >= server.grade.tick) return server.grade;
      throw new Error(`The server has no ${topic}.`);
    },
  };
  const run = new Run("r", null, (update) => {
    deliver = update;
    return source as unknown as RunSource;
  });
  sendFrame();
  await settle();

  /** Let the server compute up to `snapshot`, and send its grade if there is one. */
  async function advanceTo(snapshot: number): Promise<void> {
    server.info.tick = snapshot;
    sendFrame();
    if (server.grade) deliver({ type: "grade", grade: server.grade });
    await settle();
  }
  return { run, sent, server, advanceTo };
}

beforeEach(() => {
  vi.useFakeTimers();
  vi.stubGlobal("requestAnimationFrame", (draw: (now: number) => void) =>
    setTimeout(() => draw(performance.now()), MOMENT_MS),
  );
});

afterEach(() => {
  vi.clearAllTimers();
  vi.useRealTimers();
  vi.unstubAllGlobals();
});

describe("pausing at a snapshot, when 50 are computed", () => {
  it.each([
    [30, [], 50],
    [50, [], 50],
    [51, ["step 1"], 51],
    [80, ["step 30"], 80],
  ])("shows snapshot %i, and computes no more ticks than that needs", async (snapshot, commands, end) => {
    const { run, sent } = await open();
    await run.pauseAt(snapshot);
    await settle();
    expect({ sent, cursor: run.cursor, end: run.end }).toEqual({ sent: commands, cursor: snapshot, end });
  });

  it("leaves the past to show the new ticks", async () => {
    const { run, sent } = await open();
    run.goTo(10);
    await run.pauseAt(60);
    await settle();
    expect({ sent, cursor: run.cursor }).toEqual({ sent: ["step 10"], cursor: 60 });
  });

  it("waits for a step that a slow server has not answered, and then requests only the rest", async () => {
    const { run, sent, server } = await open();
    server.delayMs = 100;
    void run.pauseAt(60);
    await settle();
    void run.pauseAt(65);
    await settle();
    expect(sent).toEqual(["step 10"]);
    await vi.runAllTimersAsync();
    expect({ sent, cursor: run.cursor }).toEqual({ sent: ["step 10", "step 5"], cursor: 65 });
  });

  it("shows the last of three snapshots that are requested during one slow step", async () => {
    const { run, sent, server } = await open();
    server.delayMs = 100;
    for (const snapshot of [60, 65, 72]) {
      void run.pauseAt(snapshot);
      await settle();
    }
    await vi.runAllTimersAsync();
    expect({ sent, cursor: run.cursor }).toEqual({ sent: ["step 10", "step 5", "step 7"], cursor: 72 });
  });

  it("stops at the end of a saved run", async () => {
    const { run, sent } = await open({}, { offline: true });
    await run.pauseAt(80);
    await settle();
    expect({ sent, cursor: run.cursor }).toEqual({ sent: [], cursor: 50 });
  });
});

describe("going ahead to a tick, when the ticks 0 to 49 are computed", () => {
  it.each([
    [20, []],
    [49, []],
    [50, ["step 1"]],
    [99, ["step 50"]],
    [699, ["step 700"]],
  ])("shows the end of tick %i", async (tick, commands) => {
    const { run, sent } = await open();
    run.goAheadTo(tick);
    await settle();
    expect({ sent, tick: run.tick }).toEqual({ sent: commands, tick });
  });
});

describe("moving the cursor", () => {
  it.each([
    ["computes ticks at the end of a paused run", "paused", 3, ["step 3"], 53],
    ["leaves a running run alone", "running", 3, [], 50],
    ["goes back without the server", "paused", -3, [], 47],
  ] as const)("%s", async (_, state, ticks, commands, cursor) => {
    const { run, sent } = await open({ state });
    run.move(ticks);
    await settle();
    expect({ sent, cursor: run.cursor }).toEqual({ sent: commands, cursor });
  });

  it("computes no ticks on the way out of the past", async () => {
    const { run, sent } = await open();
    run.goTo(48);
    run.move(10);
    await settle();
    expect({ sent, cursor: run.cursor }).toEqual({ sent: [], cursor: 50 });
  });
});

describe("playing from the start", () => {
  it.each([
    ["resumes a run that has only just started", 10, { sent: ["resume"], cursor: 10, playing: false }],
    ["replays a longer run", 11, { sent: [], cursor: 1, playing: true }],
  ])("%s", async (_, tick, expected) => {
    const { run, sent } = await open({ tick });
    run.playFromStart();
    await settle();
    expect({ sent, cursor: run.cursor, playing: run.playing }).toEqual(expected);
  });
});

describe("the speed", () => {
  it.each([
    [20, 1, ["speed 80"], 80],
    [20, -1, ["speed 5"], 5],
    [80, 1, ["speed 0"], 0],
    [0, 1, [], 0],
    [5, -1, [], 5],
  ] as const)("changes from %i by %i step, and shows that at once", async (speed, step, commands, expected) => {
    const { run, sent } = await open({ speed });
    run.changeSpeed(step);
    expect(run.speed).toBe(expected);
    await settle();
    expect({ sent, speed: run.speed }).toEqual({ sent: commands, speed: expected });
  });

  it("of a saved run is set in the page, and cannot be the fastest", async () => {
    const { run, sent } = await open({}, { offline: true });
    run.changeSpeed(1);
    run.changeSpeed(1);
    expect({ sent, speed: run.speed }).toEqual({ sent: [], speed: 80 });
  });
});

describe("holding a running run while the user chooses an action", () => {
  it.each([
    ["resumes afterwards", null, ["pause", "resume"], false],
    ["stays paused while the Why? panel is open", "operation=1", ["pause"], true],
  ])("%s", async (_, why, commands, isHeld) => {
    const { run, sent } = await open({ state: "running" });
    run.hold();
    await settle();
    run.focus.why = why;
    run.release();
    await settle();
    expect({ sent, isHeld: run.isHeld }).toEqual({ sent: commands, isHeld });
  });
});

describe("a pause that the server refuses", () => {
  it.each([
    ["is no error if the run has ended", "ended", { isReported: false, cursor: 50 }],
    ["freezes only the view of someone else's run", "not-yours", { isReported: false, cursor: 49 }],
    ["is reported for any other reason", "busy", { isReported: true, cursor: 50 }],
  ])("%s", async (_, kind, expected) => {
    const { run, server } = await open({ state: "running" });
    server.refusal = { title: "Refused", status: 409, detail: "", type: `urn:ringscope:${kind}` };
    run.togglePlay();
    await settle();
    expect({ isReported: run.rejection !== null, cursor: run.cursor }).toEqual(expected);
  });
});

describe("a paused run in which the user crashes a peer at tick 50", () => {
  /** Return the grade of `snapshot`, in which a check has failed at tick 54. */
  function failedGrade(snapshot: number): RunGrade {
    const mp2 = section([check("read", { passed: false, points: 0, tick: 54 })]);
    const unused = { note: "", lacking_evidence: [], verdict: null, tolerance: null, audit_progress: null };
    return { run: "r", tick: snapshot, final: false, mp1: section([]), mp2, expectations: section([]), ...unused };
  }

  async function openAndCrash() {
    const opened = await open({ t_cleanup: 20 });
    await opened.run.act("FAIL 3");
    return opened;
  }

  it("plays until the crash has had 30 ticks to show its effects", async () => {
    const { run, sent, advanceTo } = await openAndCrash();
    await advanceTo(79);
    expect({ sent, isAtRest: run.isAtRest }).toEqual({ sent: ["resume"], isAtRest: false });
    await advanceTo(80);
    expect({ sent, isAtRest: run.isAtRest }).toEqual({ sent: ["resume", "pause"], isAtRest: true });
    expect(run.isPausedAtFailure).toBe(false);
  });

  it.each([
    ["at once", 55],
    ["only later", 58],
  ])("goes back to the first snapshot that shows a failure, which is known %s", async (_, snapshot) => {
    const { run, server, advanceTo } = await openAndCrash();
    server.grade = failedGrade(snapshot);
    await advanceTo(60);
    expect([run.cursor, run.isPausedAtFailure]).toEqual([snapshot, true]);
  });

  it("leaves the cursor where the user has put it", async () => {
    const { run, server, advanceTo } = await openAndCrash();
    run.goTo(20);
    server.grade = failedGrade(55);
    await advanceTo(60);
    expect([run.cursor, run.isAtRest]).toEqual([20, true]);
  });

  it("ignores the play button just after the pause, and later resumes instead of replaying the failure", async () => {
    const { run, sent, server, advanceTo } = await openAndCrash();
    server.grade = failedGrade(55);
    await advanceTo(60);
    run.togglePlay();
    await vi.advanceTimersByTimeAsync(2000);
    expect({ sent, cursor: run.cursor }).toEqual({ sent: ["resume", "pause"], cursor: 55 });
    run.togglePlay();
    await settle();
    expect({ sent, cursor: run.cursor }).toEqual({ sent: ["resume", "pause", "resume"], cursor: 60 });
  });
});
