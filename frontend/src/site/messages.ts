/** What page and engine say to each other. A link's code may control the engine, so the page takes all of it as data. */
export type Bytes = Uint8Array<ArrayBuffer>;

/** The engine has no network and no storage, so the first message brings all that it needs. */
export interface EngineStart {
  readonly files: Readonly<Record<string, ArrayBuffer>>;
  readonly copy: Bytes;
  readonly journal: readonly Bytes[];
}

/** A method of `BrowserEngine`, and its arguments. */
export type EngineCall =
  | ["request", client: string, method: string, path: string, media: string, body: Bytes]
  | ["command", client: string, call: string, name: string, payload: string]
  | ["received" | "close", client: string];

export interface EngineMessage {
  /**
   * To the page: `ready` with a copy of the database, `changed` with a transaction, `alive`, or `failed` with a text.
   * To a request: `status`, any number of `piece`, and `end`, with a text if it broke off. To a command: `end` with
   * its answer. To a socket: `event` with name and payload.
   */
  readonly kind: "ready" | "changed" | "alive" | "failed" | "status" | "piece" | "end" | "event";
  readonly to: string;
  readonly text: string;
  readonly body: Bytes;
}

/** Milliseconds between two `alive`. */
export const PULSE = 500;
