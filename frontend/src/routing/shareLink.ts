/** Links that contain a whole run, or a lesson. */

/** A node in a link. Only the static site runs it. `author`: as the sender typed it. */
export interface SharedCode {
  readonly node: string;
  readonly source: string;
  readonly author: string;
}

export function codeOf(shared: SharedRun | null): SharedCode | null {
  const { node = "", source, author = "" } = shared ?? {};
  return source && /^[\w-]{1,40}$/.test(node) ? { node, source, author: author.slice(0, 60) } : null;
}

export interface SharedRun extends Partial<SharedCode> {
  readonly name: string;
  readonly conf: string;
  /** Query of the run's URL: tick, selection, tab, … */
  readonly view: string;
  /** Run id on the sender's server. Another version of Ringscope may compute another run from the same scenario. */
  readonly run_id?: string;
}

/** Some browsers, mailers and chats truncate longer links. */
export const MAX_LINK_LENGTH = 8_000;
/** Limit of the decompressed size, in bytes: a short link may expand to gigabytes. */
const MAX_DECODED = 1_000_000;

/** A lesson's file. */
export interface LessonFile {
  readonly name: string;
  readonly toml: string;
}

/** Return `shared` as deflated JSON in URL-safe base64. */
export async function encodeLink(shared: SharedRun | LessonFile): Promise<string> {
  const stream = new Blob([JSON.stringify(shared)]).stream().pipeThrough(new CompressionStream("deflate-raw"));
  const bytes = new Uint8Array(await new Response(stream).arrayBuffer());
  let letters = "";
  for (const byte of bytes) letters += String.fromCharCode(byte);
  return btoa(letters).replaceAll("+", "-").replaceAll("/", "_").replaceAll("=", "");
}

/** Decode a run from `encodeLink`; null if the text is damaged or contains something else. */
export const decodeRun = (text: string): Promise<SharedRun | null> => decode(text, "name", "conf", "view");

/** Decode a lesson from `encodeLink`, or return null. */
export const decodeLesson = (text: string): Promise<LessonFile | null> => decode(text, "name", "toml");

/** Decode an object with these fields, all of them strings; null if the text does not contain one. */
async function decode<T extends object>(text: string, ...fields: (keyof T & string)[]): Promise<T | null> {
  try {
    const letters = atob(text.replaceAll("-", "+").replaceAll("_", "/"));
    const bytes = Uint8Array.from(letters, (letter) => letter.charCodeAt(0));
    const found: unknown = JSON.parse(await decompress(bytes));
    const texts =
      typeof found === "object" && found !== null && Object.values(found).every((value) => typeof value === "string");
    return texts && fields.every((name) => name in found) ? (found as T) : null;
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
    if (size > MAX_DECODED) throw new RangeError("too long");
  }
  return new Blob(parts).text();
}
