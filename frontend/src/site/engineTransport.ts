/** The static site's replacement for `transport`. It sends requests and socket events to the in-browser engine. */
import { isProblem } from "../run/api";
import type { CommandSocket, transport } from "../run/transport";
import { command, newId, parseBody, request } from "./calls";
import { engine } from "./engine.svelte";
import { openDemos, preparedAnswer, preparedFrame } from "./prepared";

const NOT_HERE =
  "This run is not stored in your browser. A run is stored only in the browser that created it. To get a link that works everywhere, open the run there and press Share.";
const explainUnknownRun = (answer: unknown): unknown =>
  isProblem(answer) && answer.type.endsWith(":unknown-run") ? { ...answer, detail: NOT_HERE } : answer;

/** Imitates the parts of a Socket.IO socket that the page uses. It fires "connect" again whenever the engine starts. */
class EngineSocket {
  connected = true;
  private readonly id = newId();
  private readonly listeners = new Map<string, (payload?: unknown) => void>();

  constructor() {
    queueMicrotask(() => this.listeners.get("connect")?.());
    engine.receivers.set(this.id, ({ kind, text, body }) => {
      if (kind === "ready") this.listeners.get("connect")?.();
      if (kind !== "event") return;
      engine.send("received", this.id);
      this.listeners.get(text)?.(parseBody(body));
    });
  }

  on(event: string, listener: (payload?: unknown) => void): void {
    this.listeners.set(event, listener);
  }

  async emit(event: string, payload: { run?: string }, done: (answer: unknown) => void): Promise<void> {
    const prepared = await preparedFrame(event, payload);
    if (prepared && engine.state !== "ready") return done(prepared);
    await openDemos(payload.run ?? "");
    if (this.connected) done(explainUnknownRun(await command(this.id, event, payload)));
  }

  /** Imitate Socket.IO's `timeout` without ever timing out. `EngineStatus` reports an engine that hangs. */
  timeout() {
    return {
      emit: (event: string, payload: object, done: (error: null, answer: unknown) => void) =>
        this.emit(event, payload, (answer) => done(null, answer)),
    };
  }

  close(): void {
    this.connected = false;
    engine.receivers.delete(this.id);
    engine.send("close", this.id);
  }
}

export const engineTransport: typeof transport = {
  connect: () => new EngineSocket() as unknown as CommandSocket,
  async fetch(path, init = {}) {
    const prepared = await preparedAnswer(path, init);
    if (prepared !== undefined) return new Response(prepared);
    await openDemos(path);
    return request(path, init);
  },
};
