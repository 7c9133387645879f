/**
 * Starts and monitors the *engine* of the static site, and passes messages to and from it.
 *
 * The engine is the server's Python code. It runs on Pyodide in a web worker (worker.ts) inside a sandboxed frame.
 */
import { showToast } from "../ui/toasts.svelte";
import { journal } from "./journal";
import { type EngineCall, type EngineMessage, type EngineStart, ALIVE_INTERVAL_MS } from "./messages";
import { SANDBOX_PAGE } from "./sandboxPage";
import { fetchFile, MANIFEST } from "./siteFiles";
import workerUrl from "./worker?worker&url";

/** After this many seconds without a message, the engine is reported as possibly stuck. */
const MAX_SILENCE_SECONDS = 5;
const STOPPED = "The engine was stopped.";
const UNSUPPORTED =
  "This browser can show the built-in scenarios, but it cannot run the simulation engine. The engine needs at least Chrome 137, Edge 137, Firefox 153 or Safari 27.";

class Engine {
  state: "loading" | "starting" | "ready" | "failed" = $state("loading");
  /** The error message, if `state` is "failed". */
  error = $state("");
  /** Whether the engine has stored runs to load and is not ready yet. After a failure, those runs may be the cause. */
  suspectsJournal = $state(false);
  /** The number of bytes downloaded so far, out of `size`. */
  loaded = $state(0);
  readonly size = Object.values(MANIFEST.engine).reduce((sum, { size }) => sum + size, 0);
  /** The seconds since the last message. A timer counts them, as a clock would include time that a laptop slept. */
  silence = $state(0);
  readonly isSilent = $derived(this.state === "ready" && this.silence >= MAX_SILENCE_SECONDS);
  /** Whether the browser has WebAssembly stack switching (JSPI), which the server's code needs in order to wait. */
  readonly isSupported = "Suspending" in (globalThis.WebAssembly ?? {});

  /** The handler for each request or socket id. All handlers also receive the `ready` and `failed` messages. */
  readonly receivers = new Map<string, (message: EngineMessage) => void>();
  private frame: HTMLIFrameElement | null = null;
  private port: MessagePort | null = null;
  private waiting: EngineCall[] = [];
  private isJournalUsable = true;

  constructor() {
    setInterval(() => (this.silence += ALIVE_INTERVAL_MS / 1000), ALIVE_INTERVAL_MS);
    addEventListener(
      "message",
      ({ source, data }) => source && source === this.frame?.contentWindow && this.crash(String(data)),
    );
  }

  /** Download and start the engine. If one is already running, it is stopped first. */
  async start(): Promise<void> {
    if (!this.isSupported) return this.fail(UNSUPPORTED);
    if (this.frame) this.fail(STOPPED);
    [this.state, this.loaded, this.suspectsJournal] = ["loading", 0, false];
    try {
      const script = await (await fetch(workerUrl)).text();
      const files = Object.entries(MANIFEST.engine).map(async ([name, file]) => [
        name,
        await (await fetchFile(file, (count) => (this.loaded += count))).arrayBuffer(),
      ]);
      const loaded = Object.fromEntries(await Promise.all(files));
      const [copy = new Uint8Array(), ...later] = (await this.keep(() => journal.read())) ?? [];
      this.suspectsJournal = copy.length > 0;
      this.openSandbox(script, { files: loaded, copy, journal: later });
    } catch (error) {
      this.fail(`The engine could not be loaded (${(error as Error).message}). Check your connection.`);
    }
  }

  /** Send a call to the engine, or queue it until the engine is ready. After a failure, the receivers get `failed`. */
  send(...call: EngineCall): void {
    if (this.state === "ready") this.port!.postMessage(call);
    else if (this.state === "failed") queueMicrotask(() => this.state === "failed" && this.fail(this.error));
    else this.waiting.push(call);
  }

  private openSandbox(script: string, start: EngineStart): void {
    const { port1, port2 } = new MessageChannel();
    const frame = Object.assign(document.createElement("iframe"), {
      hidden: true,
      sandbox: "allow-scripts",
      srcdoc: SANDBOX_PAGE,
    });
    frame.onload = () =>
      frame.contentWindow!.postMessage({ script, start }, "*", [port2, ...Object.values(start.files)]);
    port1.onmessage = ({ data }) => this.receive(data);
    [this.frame, this.port, this.state] = [frame, port1, "starting"];
    document.body.append(frame);
  }

  private receive(message: EngineMessage): void {
    this.silence = 0;
    if (message.kind === "failed") this.crash(message.text);
    else if (message.kind === "changed") void this.keep(() => journal.append(message.body));
    else if (message.kind !== "ready") this.receivers.get(message.to)?.(message);
    else {
      [this.state, this.suspectsJournal] = ["ready", false];
      void this.keep(() => journal.compact(message.body));
      for (const call of this.waiting.splice(0)) this.send(...call);
      this.broadcast(message);
    }
  }

  /** Run an operation on the journal, or return null once any has failed. Later writes would leave a gap in it. */
  private async keep<T>(use: () => Promise<T>): Promise<T | null> {
    try {
      return this.isJournalUsable ? await use() : null;
    } catch {
      if (this.isJournalUsable)
        showToast(
          "The browser's storage is full or blocked. Use Share to keep a run.",
          "New runs will be lost if you reload the page",
          "bad",
        );
      this.isJournalUsable = false;
      return null;
    }
  }

  private crash(reason: string): void {
    this.fail(`The engine has failed: ${reason}`);
  }

  private fail(text: string): void {
    this.port?.close();
    this.frame?.remove();
    [this.state, this.error, this.frame, this.waiting] = ["failed", text, null, []];
    this.broadcast({ kind: "failed", to: "", text, body: new Uint8Array() });
  }

  private broadcast(message: EngineMessage): void {
    for (const receive of [...this.receivers.values()]) receive(message);
  }
}

export const engine = new Engine();
