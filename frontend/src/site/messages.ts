/** The messages between the page and the engine. A link's code may control the engine, so they are untrusted data. */
export type Bytes = Uint8Array<ArrayBuffer>;

/** The first message to the engine. It carries all files and stored data, as the engine has no network or storage. */
export interface EngineStart {
  readonly files: Readonly<Record<string, ArrayBuffer>>;
  readonly copy: Bytes;
  readonly journal: readonly Bytes[];
}

/** A call to the Python class `BrowserEngine`, as the method's name followed by its arguments. */
export type EngineCall =
  | ["request", client: string, method: string, path: string, media: string, body: Bytes]
  | ["command", client: string, call: string, name: string, payload: string]
  | ["received" | "close", client: string];

export interface EngineMessage {
  /**
   * The type of the message. Which types occur depends on the receiver:
   *
   * - The page gets `ready` (with a database copy), `changed` (with a transaction), `alive` or `failed` (with a text).
   * - A REST request gets `status`, any number of `piece`, and `end`, which has a text if the response was aborted.
   * - A socket command gets `end` with its reply.
   * - A socket gets `event`, with the event's name and payload.
   */
  readonly kind: "ready" | "changed" | "alive" | "failed" | "status" | "piece" | "end" | "event";
  readonly to: string;
  readonly text: string;
  readonly body: Bytes;
}

/** The time between two `alive` messages, in milliseconds. */
export const ALIVE_INTERVAL_MS = 500;
