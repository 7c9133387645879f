/** Reads files that the user drops or chooses. The server decodes them and detects their kind. */
import { showToast } from "../ui/toasts.svelte";
import type { RecognizedFile } from "../wire";
import { ApiError, inputsOf, problem, recognizeFile } from "./api";
import { noteSentence } from "./phrasing";

/** Opens each file on the right page for its kind, such as a scenario or a log. FileDrop.svelte sets `open`. */
export const fileOpener: { open: (files: readonly File[]) => void } = { open: () => {} };

/** The number of bytes at the start of a file that are used to detect its kind. */
const HEAD_BYTES = 1 << 16;
const heads = new WeakMap<File, RecognizedFile>();

/** Return the error for a file that has changed or disappeared since the user chose it. */
const unreadable = () =>
  new ApiError(problem(0, "Could not read the file", "The file could not be read. Choose it again."));

/** Let the server detect a file's kind from its first 64 KiB. The result is cached. Throws `ApiError` on failure. */
export async function recognize(file: File): Promise<RecognizedFile> {
  if (!heads.has(file)) {
    const head = await file
      .slice(0, HEAD_BYTES)
      .arrayBuffer()
      .catch(() => Promise.reject(unreadable()));
    heads.set(file, await recognizeFile(new File([head], file.name)));
  }
  return heads.get(file)!;
}

/**
 * Decode a file on the server, and show the server's notes about it as toasts.
 *
 * Throws `ApiError` if the file is unreadable, or is recognised as a kind that is not in `kinds`.
 */
export async function readFile(file: File, ...kinds: RecognizedFile["kind"][]): Promise<RecognizedFile> {
  let read = await recognize(file);
  if (![...kinds, "unknown"].includes(read.kind))
    throw new ApiError(
      problem(
        0,
        "Could not read the file",
        `This file is not a ${kinds[0]}. Drop it on the page, and Ringscope will detect its type and open it.`,
      ),
    );
  if (file.size > HEAD_BYTES) read = await recognizeFile(read.kind === "recording" ? await onlyInputs(file) : file);
  if (read.error) throw new ApiError(problem(0, "Could not read the file", read.error));
  for (const note of read.notes) showToast(noteSentence(note), file.name);
  return read;
}

/** Return a copy of a recording with only the lines that define the run. The whole file is too large to send. */
const onlyInputs = (file: File): Promise<File> =>
  new Promise((resolve, reject) => {
    // Unlike `File.text()`, a FileReader honours a byte order mark.
    const reader = new FileReader();
    reader.onload = () => resolve(new File([inputsOf((reader.result as string).replace(/^[^{]*/, ""))], file.name));
    reader.onerror = () => reject(unreadable());
    reader.readAsText(file);
  });
