/** A request of the page can arrive just after the state on the server has changed. The user must see no error then. */
import { afterEach, beforeEach, describe, expect, it, vi } from "vitest";
import { deleteRun, fetchTopic } from "../src/run/api";
import type { Run } from "../src/run/run.svelte";
import { openRun } from "../src/run/socketSource";
import { toasts } from "../src/ui/toasts.svelte";
import type { ActionInfo, Problem, RunInfo } from "../src/wire";
import { action, frame, info, snapshot } from "./fixtures";

type Ack = (error: Error | null, value?: unknown) => void;

const socket = vi.hoisted(() => ({
  handlers: {} as Record<string, (payload?: unknown) => void>,
  unanswered: [] as Ack[],
}));

vi.mock("../src/run/TokenDialog.svelte", () => ({ token: () => null, credentials: () => ({}) }));

// Like the real socket, this one fails a request when its timeout expires or the connection is closed.
vi.mock("socket.io-client", () => ({
  io: () => ({
    connected: true,
    on: (name: string, handler: () => void) => (socket.handlers[name] = handler),
    close: () => socket.unanswered.splice(0).forEach((done) => done(new Error("disconnected"))),
    timeout: (milliseconds: number) => ({
      emit: (_: string, __: unknown, done: Ack) => {
        setTimeout(() => done(new Error("timeout")), milliseconds);
        socket.unanswered.push(done);
      },
    }),
  }),
}));

interface SentRequest {
  readonly line: string;
  readonly body: unknown;
  readonly signal: AbortSignal | null | undefined;
  readonly respond: (body: unknown, status?: number) => Promise<void>;
}

let requests: SentRequest[];

const settle = async () => void (await vi.advanceTimersByTimeAsync(0));
const findRequests = (line: string) => requests.filter((request) => request.line === line);
const shownErrors = () => toasts.list.filter(({ mood }) => mood === "bad").map(({ text }) => text);
const conflict = (kind: string): Problem => ({
  type: `urn:problem-type:ringscope:${kind}`,
  title: "Not now",
  status: 409,
  detail: kind,
});

async function answerSocket(value: unknown): Promise<void> {
  socket.unanswered.shift()!(null, value);
  await settle();
}

/** Open a run that is paused after 50 ticks. */
async function openPausedRun(over: Partial<RunInfo> = {}): Promise<Run> {
  const run = openRun("r", null);
  socket.handlers.run!(info({ state: "paused", tick: 50, ...over }));
  socket.handlers.frame!(frame(1, { run: "r", complete: true, state: "paused", snapshot: snapshot(50) }));
  await settle();
  return run;
}

beforeEach(() => {
  vi.useFakeTimers();
  [requests, socket.unanswered, toasts.list] = [[], [], []];
  vi.stubGlobal("requestAnimationFrame", (draw: () => void) => setTimeout(draw));
  vi.stubGlobal("cancelAnimationFrame", clearTimeout);
  vi.stubGlobal(
    "fetch",
    (url: string, { method = "GET", body, signal }: RequestInit) =>
      new Promise((resolve, reject) => {
        signal?.addEventListener("abort", () => reject(signal.reason));
        const respond = (value: unknown, status = 200) => {
          resolve({ ok: status < 400, status, json: async () => value });
          return settle();
        };
        requests.push({ line: `${method} ${url}`, body: body && JSON.parse(body as string), signal, respond });
      }),
  );
});

afterEach(() => {
  vi.useRealTimers();
  vi.unstubAllGlobals();
});

describe("a run that has just ended", () => {
  it.each([
    ["Play", (run: Run) => run.togglePlay()],
    ["a step forward", (run: Run) => run.move(1)],
    ["Skip to the end", (run: Run) => run.skipToEnd()],
  ])("shows no error for %s", async (_, press) => {
    press(await openPausedRun());
    await answerSocket(conflict("ended"));
    expect(shownErrors()).toEqual([]);
  });

  it("gets an action in a branch, at the tick that the user saw", async () => {
    void (await openPausedRun()).act("FAIL 3");
    await answerSocket(conflict("ended"));
    expect(shownErrors()).toEqual([]);
    expect(findRequests("POST /api/runs/r/branches")).toMatchObject([{ body: { tick: 50, line: "FAIL 3" } }]);
  });
});

it("a broken run still shows why it cannot be played", async () => {
  (await openPausedRun()).togglePlay();
  await answerSocket(conflict("broken-run"));
  expect(shownErrors()).toEqual(["broken-run"]);
});

describe("Undo", () => {
  const pending = { injected: [action(50, "FAIL 3")], actions: ["AT 50 FAIL 3"] };

  it("opens a branch without an action that has just taken effect", async () => {
    void (await openPausedRun(pending)).undo();
    await answerSocket(conflict("nothing-to-undo"));
    expect(shownErrors()).toEqual([]);
    expect(findRequests("POST /api/runs/r/branches")).toMatchObject([
      { body: { tick: 50, without: ["AT 50 FAIL 3"] } },
    ]);
  });

  it.each([
    ["one click with two lines", [["RESTART 2", "RESTART 3"]], ["AT 49 RESTART 2", "AT 49 RESTART 3"]],
    ["the second of two clicks", [["RESTART 2"], ["RESTART 3"]], ["AT 49 RESTART 3"]],
  ])("removes %s in one tick", async (_, clicks, without) => {
    const run = await openPausedRun({ state: "running" });
    const injected: ActionInfo[] = [];
    for (const lines of clicks) {
      void run.act(lines);
      injected.push(...lines.map((line) => ({ ...action(49, line), is_fault: true })));
      await answerSocket(info({ state: "running", tick: 50, injected: [...injected] }));
    }
    await vi.advanceTimersByTimeAsync(10);
    void run.undo();
    await settle();
    expect(findRequests("POST /api/runs/r/branches")).toMatchObject([{ body: { tick: 49, without } }]);
  });

  it("removes the only pending action once when it is pressed twice", async () => {
    const run = await openPausedRun(pending);
    void run.undo();
    void run.undo();
    await answerSocket(info({ state: "paused", tick: 50 }));
    await answerSocket(conflict("nothing-to-undo"));
    expect([shownErrors(), findRequests("POST /api/runs/r/branches")]).toEqual([[], []]);
  });
});

describe("a request without an answer", () => {
  it("is no error if the user has left the run meanwhile", async () => {
    const run = await openPausedRun();
    run.seek(10);
    run.togglePlay();
    run.speed = 5;
    run.close();
    await settle();
    expect(shownErrors()).toEqual([]);
  });

  it("is no error while the server computes a long step", async () => {
    (await openPausedRun()).skipToEnd();
    await vi.advanceTimersByTimeAsync(11_000);
    expect(shownErrors()).toEqual([]);
  });

  it("is an error for a command that takes no time", async () => {
    (await openPausedRun()).togglePlay();
    await vi.advanceTimersByTimeAsync(11_000);
    expect(shownErrors()).toEqual(["The server did not answer in time. Try again."]);
  });
});

describe("a command without a connection", () => {
  it("is refused at once, and is not sent", async () => {
    const run = await openPausedRun();
    socket.handlers.disconnect!();
    run.togglePlay();
    await settle();
    expect([shownErrors().length, socket.unanswered]).toEqual([1, []]);
  });

  it("is refused when the attempt to connect fails", async () => {
    (await openPausedRun()).skipToEnd();
    socket.handlers.connect_error!();
    await settle();
    expect(shownErrors()).toHaveLength(1);
  });
});

describe("deleting a run", () => {
  it("aborts the queries about it, which the server would refuse", async () => {
    const grade = fetchTopic("gone", "grade").catch((error: Error) => error.message);
    void deleteRun("gone");
    await findRequests("GET /api/runs/gone")[0]!.respond(info());
    expect(findRequests("GET /api/runs/gone/grade")[0]!.signal?.aborted).toBe(true);
    await findRequests("DELETE /api/runs/gone")[0]!.respond(null, 204);
    expect(await grade).toBe("You have deleted this run.");
  });

  it("sends those queries again if the deletion fails", async () => {
    const grade = fetchTopic("kept", "grade");
    deleteRun("kept").catch(() => {});
    await findRequests("GET /api/runs/kept")[0]!.respond(info());
    await findRequests("DELETE /api/runs/kept")[0]!.respond(null, 500);
    await findRequests("GET /api/runs/kept/grade").at(-1)!.respond({ tick: 7 });
    expect(await grade).toEqual({ tick: 7 });
  });
});

describe("a late description of the run", () => {
  const [before, after] = [[], ["AT 50 FAIL 8"]].map((actions) => info({ state: "paused", tick: 50, actions }));

  it("does not hide an action that the socket has reported meanwhile", async () => {
    const run = await openPausedRun(after);
    await findRequests("GET /api/runs/r")[0]!.respond(before);
    await vi.advanceTimersByTimeAsync(10);
    expect(run.info!.actions).toEqual(["AT 50 FAIL 8"]);
  });

  it.each([
    [0, 1],
    [1, 0],
  ])("gives way to the one from after subscribing, in the order %i, %i", async (...order) => {
    const run = openRun("r", null);
    socket.handlers.connect!();
    await answerSocket(frame(1, { run: "r", complete: true, state: "paused", snapshot: snapshot(50) }));
    for (const index of order) await findRequests("GET /api/runs/r")[index]!.respond([before, after][index]);
    await vi.advanceTimersByTimeAsync(10);
    expect(run.info!.actions).toEqual(["AT 50 FAIL 8"]);
  });
});
