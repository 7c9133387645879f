/** The engine's web worker. It starts Python with Pyodide, and forwards the page's calls to `BrowserEngine`. */
import type { PyCallable, PyProxy } from "pyodide/ffi";
import { kernelCalls } from "./kernelCalls";
import { type EngineCall, type EngineMessage, type EngineStart, ALIVE_INTERVAL_MS } from "./messages";

/** `sleep(0)` yields through this channel, because a message arrives at once while a timer takes 4 ms. */
const turns = new MessageChannel();
const sleepers: (() => void)[] = [];
turns.port1.onmessage = () => sleepers.shift()!();
const sleep = (seconds: number) =>
  new Promise<void>((wake) =>
    seconds ? setTimeout(wake, seconds * 1000) : turns.port2.postMessage(sleepers.push(wake)),
  );

onmessage = async ({ data: { files, copy, journal }, ports: [port] }: MessageEvent<EngineStart>) => {
  const post = (kind: EngineMessage["kind"], to = "", text = "", body = new Uint8Array()) =>
    port!.postMessage({ kind, to, text, body }, [body.buffer]);
  const fail = (error: unknown) => {
    console.error(error);
    post("failed", "", String(error).trim().split("\n").at(-1));
  };
  const load = (name: string) =>
    import(/* @vite-ignore */ URL.createObjectURL(new Blob([files[name]!], { type: "text/javascript" })));
  // Pyodide fetches its own files. The worker has no network, so we serve them from `files`.
  globalThis.fetch = async (url) =>
    new Response(files[String(url).split("/").at(-1)!], { headers: { "Content-Type": "application/wasm" } });
  onunhandledrejection = ({ reason }) => fail(reason);
  setInterval(() => post("alive"), ALIVE_INTERVAL_MS);

  try {
    const { loadPyodide } = (await load("pyodide.mjs")) as typeof import("pyodide");
    const python = await loadPyodide({
      indexURL: "engine:/",
      createPyodideModule: (await load("pyodide.asm.mjs")).default,
      env: { PYTHONHASHSEED: "0" }, // A node that iterates over a set of strings must behave the same after a reload.
    });
    const { _module: memory } = python as unknown as { _module: { HEAP32: Int32Array<ArrayBuffer> } };
    python.registerJsModule("bridge", {
      post,
      sleep,
      spawn: (thread: PyCallable) =>
        void sleep(0)
          .then(() => thread.callPromising())
          .then(() => thread.destroy(), fail),
      ...kernelCalls((await load("kernels.js")).default, () => memory.HEAP32),
    });
    python.unpackArchive(files["packages.zip"]!, "zip", { extractDir: "/engine/packages" });
    python.runPython("import sys; sys.path[0] = '/engine/packages'");
    const engine: PyProxy = await python
      .pyimport("ringscope.server.static_site.browser.start")
      .load_engine()
      .callPromising(copy, journal);
    const methods: Record<string, PyCallable> = {};
    port!.onmessage = ({ data: [name, ...values] }: MessageEvent<EngineCall>) =>
      (methods[name] ??= engine[name]).callPromising(...values).catch(fail);
  } catch (error) {
    fail(error);
  }
};
