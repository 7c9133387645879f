import { afterEach, beforeEach, describe, expect, it, vi } from "vitest";
import { openRun, SocketSource } from "../src/run/socketSource";
import type { ModelUpdate } from "../src/run/runModel";
import type { Problem } from "../src/wire";
import { frame, snapshot } from "./fixtures";

type Ack = (error: Error | null, value?: unknown) => void;

const socket = vi.hoisted(() => ({
  connected: true,
  handlers: {} as Record<string, (payload?: unknown) => void>,
  asked: [] as Ack[],
  reconnects: 0,
}));
/** The stored token, and the one that the user enters; null: none. */
const user = vi.hoisted(() => ({ token: null as string | null, enters: null as string | null }));

vi.mock("../src/run/TokenDialog.svelte", () => ({
  token: () => user.token,
  askToken: async () => (user.token = user.enters) !== null,
}));

vi.mock("socket.io-client", () => ({
  io: () => ({
    get connected() {
      return socket.connected;
    },
    on: (name: string, handler: () => void) => (socket.handlers[name] = handler),
    disconnect: () => ({ connect: () => socket.reconnects++ }),
    timeout: () => ({ emit: (_: string, __: unknown, done: Ack) => socket.asked.push(done) }),
  }),
}));

const problem = (status: number): Problem => ({ type: "about:blank", title: "No", status, detail: "why" });

describe("watching a run", () => {
  let updates: ModelUpdate[];
  let live: SocketSource;
  const answer = async (error: Error | null, value?: unknown) => {
    socket.asked.shift()!(error, value);
    await vi.runAllTimersAsync();
  };

  beforeEach(() => {
    vi.useFakeTimers();
    Object.assign(socket, { connected: true, asked: [], reconnects: 0 });
    Object.assign(user, { token: null, enters: null });
    updates = [];
    live = new SocketSource("r", (update) => updates.push(update));
    socket.handlers.connect!();
  });
  afterEach(() => {
    vi.useRealTimers();
  });

  it("retries while the server is busy", async () => {
    await answer(new Error("timeout"));
    await answer(null, problem(429));
    expect(updates).toEqual([]);
    await answer(null, frame(1));
    expect(updates.map((update) => update.type)).toEqual(["frame", "linked"]);
  });

  it("repeats a seek when the server is busy", async () => {
    await answer(null, frame(1));
    const sought = live.seek(7);
    await answer(null, problem(429));
    await answer(null, frame(2));
    expect(await sought).toEqual(frame(2));
  });

  it("computes no ticks before it knows how many there are", async () => {
    vi.stubGlobal("requestAnimationFrame", () => 1);
    vi.stubGlobal("fetch", () => new Promise(() => {}));
    socket.asked = [];
    const run = openRun("r", null);
    void run.pauseAt(3);
    await vi.runAllTimersAsync();
    expect(socket.asked).toEqual([]);
    socket.handlers.frame!(frame(1, { run: "r", complete: true, snapshot: snapshot(1) }));
    void run.pauseAt(3);
    await vi.runAllTimersAsync();
    expect(socket.asked).toHaveLength(1);
    vi.unstubAllGlobals();
  });

  it("retries after reconnecting, not while the connection is lost", async () => {
    socket.connected = false;
    await answer(new Error("disconnected"));
    expect([socket.asked, updates]).toEqual([[], []]);
    socket.handlers.connect!();
    expect(socket.asked).toHaveLength(1);
  });

  it("reports why a run cannot be shown, or no longer", async () => {
    await answer(null, problem(404));
    socket.handlers.gone!(problem(404));
    const expected = { type: "problem", problem: problem(404) };
    expect(updates).toEqual([expected, expected]);
  });

  it("reconnects and repeats the request when the user enters the token", async () => {
    await answer(null, frame(1));
    user.enters = "secret";
    const acted = live.act("FAIL 3");
    await answer(null, problem(401));
    expect(socket.reconnects).toBe(1);
    await answer(null, { tick: 2 });
    expect(await acted).toEqual({ tick: 2 });
  });

  it("reports a missing token in plain words", async () => {
    await answer(null, problem(401));
    expect(updates).toMatchObject([
      { problem: { status: 401, detail: expect.stringContaining("you have not entered a token") } },
    ]);
  });
});
