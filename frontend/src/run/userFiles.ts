/** Files that the user drops or chooses. The server decodes them and tells their kind, as for the shell. */
import { showToast } from "../ui/toasts.svelte";
import type { RecognizedFile } from "../wire";
import { ApiError, inputsOf, problem, recognizeFile } from "./api";
import { noteSentence } from "./phrasing";

/** Opens files as what they are: scenarios, lessons, logs, programs. The application provides it, since it knows all pages. */
export const fileOpener: { open: (files: readonly File[]) => void } = { open: () => {} };

/** Bytes at the beginning of a file that tell its kind. */
const HEAD = 1 << 16;
const heads = new WeakMap<File, RecognizedFile>();

/** The file has changed or disappeared since the user chose it. */
const unreadable = () => new ApiError(problem(0, "Not read", "The file could not be read; choose it again."));

/** Return what the beginning of a file says; raises `ApiError`. */
export async function recognize(file: File): Promise<RecognizedFile> {
  if (!heads.has(file)) {
    const head = await file
      .slice(0, HEAD)
      .arrayBuffer()
      .catch(() => Promise.reject(unreadable()));
    heads.set(file, await recognizeFile(new File([head], file.name)));
  }
  return heads.get(file)!;
}

/** Return a file with its text, and show what was assumed; raises `ApiError` unless it may be of one of the `kinds`. */
export async function readFile(file: File, ...kinds: RecognizedFile["kind"][]): Promise<RecognizedFile> {
  let read = await recognize(file);
  if (![...kinds, "unknown"].includes(read.kind))
    throw new ApiError(problem(0, "Not read", `It is no ${kinds[0]}. Drop it on the page to open it as what it is.`));
  if (file.size > HEAD) read = await recognizeFile(read.kind === "recording" ? await onlyInputs(file) : file);
  if (read.error) throw new ApiError(problem(0, "Not read", read.error));
  for (const note of read.notes) showToast(noteSentence(note), file.name);
  return read;
}

/** A whole recording is too large to send. Unlike `text()`, a FileReader honours a byte order mark. */
const onlyInputs = (file: File): Promise<File> =>
  new Promise((resolve, reject) => {
    const reader = new FileReader();
    reader.onload = () => resolve(new File([inputsOf((reader.result as string).replace(/^[^{]*/, ""))], file.name));
    reader.onerror = () => reject(unreadable());
    reader.readAsText(file);
  });
