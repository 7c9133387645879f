/** Sends REST requests and socket commands to the in-browser engine, and collects the responses. */
import { ApiError, isProblem, problem } from "../run/api";
import type { Problem } from "../wire";
import { engine } from "./engine.svelte";
import type { Bytes } from "./messages";

let ids = 0;
export const newId = (): string => String(++ids);
export const parseBody = (body: Bytes): unknown => JSON.parse(new TextDecoder().decode(body));
const noEngine = (reason: string): Problem => problem(503, "No engine", reason);

/** Send a REST request to the in-browser engine, and return its response as `fetch` would. */
export async function request(path: string, { method = "GET", headers, body, signal }: RequestInit): Promise<Response> {
  const encoded = new Response(body, { headers });
  const media = encoded.headers.get("Content-Type") ?? "";
  const content = new Uint8Array(await encoded.arrayBuffer());
  signal?.throwIfAborted();
  const id = newId();
  let pieces: ReadableStreamDefaultController<Bytes>;
  const close = () => void (engine.receivers.delete(id) && engine.send("close", id));
  const stream = new ReadableStream<Bytes>({ start: (controller) => void (pieces = controller), cancel: close });
  return new Promise((resolve, reject) => {
    signal?.addEventListener("abort", () => {
      close();
      pieces.error(signal.reason);
      reject(signal.reason);
    });
    engine.receivers.set(id, ({ kind, text, body }) => {
      if (kind === "status") resolve(new Response(text === "204" ? null : stream, { status: Number(text) }));
      else if (kind === "piece") pieces.enqueue(body);
      else if (kind !== "ready") {
        engine.receivers.delete(id);
        if (!text) return pieces.close();
        pieces.error(new ApiError(noEngine(text)));
        resolve(new Response(JSON.stringify(noEngine(text)), { status: 503 }));
      }
    });
    engine.send("request", id, method, path, media, content);
  });
}

/** Send the socket event `name` to the engine for the socket with id `client`. Resolves to the reply or a `Problem`. */
export function command(client: string, name: string, payload: object): Promise<unknown> {
  const id = newId();
  return new Promise((resolve) => {
    engine.receivers.set(id, ({ kind, text, body }) => {
      if (kind === "ready") return;
      engine.receivers.delete(id);
      resolve(kind === "end" ? parseBody(body) : noEngine(text));
    });
    engine.send("command", client, id, name, JSON.stringify(payload));
  });
}

/** Call one of the static site's own commands in `ringscope.server.static_site.browser.commands`. Throws `ApiError` on failure. */
export async function siteCommand<T>(name: "save_node" | "read_node" | "open_demo", payload: object): Promise<T> {
  const answer = await command("", name, payload);
  if (isProblem(answer)) throw new ApiError(answer);
  return answer as T;
}
