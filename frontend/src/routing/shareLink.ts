/** Encodes a whole run or lesson into a share link, and decodes it again. */

/** The code of a node in a share link. Only the static site runs it. `author` is typed by the sender and unverified. */
export interface SharedCode {
  readonly node: string;
  readonly source: string;
  readonly author: string;
}

/** Return the node code in a shared run, or null if it has none or the node's name is invalid. */
export function codeOf(shared: SharedRun | null): SharedCode | null {
  const { node = "", source, author = "" } = shared ?? {};
  return source && /^[\w-]{1,40}$/.test(node) ? { node, source, author: author.slice(0, 60) } : null;
}

export interface SharedRun extends Partial<SharedCode> {
  readonly name: string;
  readonly conf: string;
  /** The query string of the run's URL, which holds the tick, the selection, the tab and so on. */
  readonly view: string;
  /** The run id on the sender's server. It reveals if another version of Ringscope computes a different run. */
  readonly run_id?: string;
}

/** The maximum length of a link in characters. Some browsers, mail programs and chats truncate longer links. */
export const MAX_LINK_LENGTH = 8_000;
/** The limit for the decompressed size, because even a short link can expand enormously. */
const MAX_DECODED_BYTES = 1_000_000;

/** A lesson file, with its name and its TOML text. */
export interface LessonFile {
  readonly name: string;
  readonly toml: string;
}

/** Encode a run or a lesson for a link, as JSON that is compressed with deflate and then encoded as URL-safe base64. */
export async function encodeLink(shared: SharedRun | LessonFile): Promise<string> {
  const stream = new Blob([JSON.stringify(shared)]).stream().pipeThrough(new CompressionStream("deflate-raw"));
  const bytes = new Uint8Array(await new Response(stream).arrayBuffer());
  let letters = "";
  for (const byte of bytes) letters += String.fromCharCode(byte);
  return btoa(letters).replaceAll("+", "-").replaceAll("/", "_").replaceAll("=", "");
}

/** Decode a run that `encodeLink` has encoded. Resolves to null if the text is damaged or is not a run. */
export const decodeRun = (text: string): Promise<SharedRun | null> => decode(text, "name", "conf", "view");

/** Decode a lesson that `encodeLink` has encoded. Resolves to null if the text is damaged or is not a lesson. */
export const decodeLesson = (text: string): Promise<LessonFile | null> => decode(text, "name", "toml");

/** Decode an object from a link. Resolves to null unless it has all `fields` and all its values are strings. */
async function decode<T extends object>(text: string, ...fields: (keyof T & string)[]): Promise<T | null> {
  try {
    const letters = atob(text.replaceAll("-", "+").replaceAll("_", "/"));
    const bytes = Uint8Array.from(letters, (letter) => letter.charCodeAt(0));
    const found: unknown = JSON.parse(await decompress(bytes));
    const hasOnlyStrings =
      typeof found === "object" && found !== null && Object.values(found).every((value) => typeof value === "string");
    return hasOnlyStrings && fields.every((name) => name in found) ? (found as T) : null;
  } catch {
    return null;
  }
}

async function decompress(bytes: Uint8Array<ArrayBuffer>): Promise<string> {
  const reader = new Blob([bytes]).stream().pipeThrough(new DecompressionStream("deflate-raw")).getReader();
  const parts: Uint8Array<ArrayBuffer>[] = [];
  let size = 0;
  for (let part = await reader.read(); !part.done; part = await reader.read()) {
    parts.push(part.value as Uint8Array<ArrayBuffer>);
    size += part.value.length;
    if (size > MAX_DECODED_BYTES) throw new RangeError("too long");
  }
  return new Blob(parts).text();
}
