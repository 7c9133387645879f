/** Custom lessons, whose whole file is encoded in the URL. */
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
  "It may be truncated. Ask the sender for a new one, or for the lesson's file.",
);

/** The lesson that was edited last, which need not be computed again. */
let edited: { readonly name: string; readonly lesson: Lesson } | null = null;

export const isCustom = (name: string): boolean => name.startsWith("#");

/** Return the name of a custom lesson in routes, which contains its file. */
export const nameOf = async (file: LessonFile): Promise<string> => `#${await encodeLink(file)}`;

/** Load a lesson by its name in the route; raises `ApiError`. */
export async function loadLesson(name: string): Promise<Lesson> {
  if (!isCustom(name)) return readLesson(name);
  if (edited?.name === name) return edited.lesson;
  const { name: file, toml } = await decodeLessonFile(name);
  return playLesson(file, toml);
}

/** Return the file of a custom lesson; raises `ApiError` if its URL is damaged. */
export async function decodeLessonFile(name: string): Promise<LessonFile> {
  const file = await decodeLesson(name.slice(1));
  if (!file) throw new ApiError(BROKEN);
  return file;
}

/** Open the lesson in a file. */
export async function openLesson(file: File): Promise<void> {
  try {
    const { name, text } = await readFile(file, "lesson");
    router.go({ name: "learn", lesson: await nameOf({ name, toml: text }) });
  } catch (error) {
    if (!(error instanceof ApiError)) throw error;
    showToast(error.message, `${file.name} was not opened`, "bad");
  }
}

/** Open an edited lesson at the same step of the same run. */
export function openEdited(name: string, lesson: Lesson, run: string, step: number): void {
  edited = { name, lesson };
  saveProgress(name, { run, step, found: {}, answers: {}, done: false });
  router.go({ name: "learn", lesson: name });
}
