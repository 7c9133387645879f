/** Loads and opens custom lessons. The URL of a custom lesson contains its whole file. */
import { type LessonFile, encodeLink, decodeLesson } from "../routing/shareLink";
import { router } from "../routing/router.svelte";
import { playLesson, problem, readLesson, ApiError } from "../run/api";
import { readFile } from "../run/userFiles";
import { showToast } from "../ui/toasts.svelte";
import type { Lesson } from "../wire";
import { saveProgress } from "./progress";

const BROKEN = problem(
  0,
  "This link contains no lesson",
  "The link may be incomplete. Ask the sender for a new link, or for the lesson's file.",
);

/** The most recently edited lesson. It is cached so that the server does not have to resolve it again. */
let edited: { readonly name: string; readonly lesson: Lesson } | null = null;

/** Return whether a lesson name from a route is an encoded lesson file, instead of a name on the server. */
export const isCustom = (name: string): boolean => name.startsWith("#");

/** Return the route name of a custom lesson, which is "#" followed by the encoded file. */
export const nameOf = async (file: LessonFile): Promise<string> => `#${await encodeLink(file)}`;

/** Load a lesson by its name in the route. Throws `ApiError` if that fails. */
export async function loadLesson(name: string): Promise<Lesson> {
  if (!isCustom(name)) return readLesson(name);
  if (edited?.name === name) return edited.lesson;
  const { name: file, toml } = await decodeLessonFile(name);
  return playLesson(file, toml);
}

/** Decode the file from a custom lesson's route name. Throws `ApiError` if the name is damaged. */
export async function decodeLessonFile(name: string): Promise<LessonFile> {
  const file = await decodeLesson(name.slice(1));
  if (!file) throw new ApiError(BROKEN);
  return file;
}

/** Open a lesson file that the user has chosen, or show a toast if it cannot be read. */
export async function openLesson(file: File): Promise<void> {
  try {
    const { name, text } = await readFile(file, "lesson");
    router.go({ name: "learn", lesson: await nameOf({ name, toml: text }) });
  } catch (error) {
    if (!(error instanceof ApiError)) throw error;
    showToast(error.message, `${file.name} was not opened`, "bad");
  }
}

/** Open an edited lesson, and keep the run and the step that the editor was showing. */
export function openEdited(name: string, lesson: Lesson, run: string, step: number): void {
  edited = { name, lesson };
  saveProgress(name, { run, step, found: {}, answers: {}, done: false });
  router.go({ name: "learn", lesson: name });
}
