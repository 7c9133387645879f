/** Saves the learner's progress in lessons in the browser's storage. */
import type { RunRoute } from "../routing/routes";

/** The learner's progress in one lesson. */
export interface Progress {
  /** Id of the lesson's run. */
  readonly run: string;
  /** The route to the failure that the learner found in each search step, by step index. */
  readonly found: Readonly<Record<number, RunRoute>>;
  /** Index of the current step. */
  readonly step: number;
  /** Index of the chosen answer, by step. */
  readonly answers: Readonly<Record<number, number>>;
  readonly done: boolean;
}

const storageKey = (lesson: string): string => `lesson.${lesson}`;

/** Return the saved progress in a lesson, or null if there is none or it is invalid. */
export function readProgress(lesson: string): Progress | null {
  try {
    const stored = JSON.parse(localStorage.getItem(storageKey(lesson)) ?? "null") as Partial<Progress> | null;
    if (typeof stored?.run !== "string" || !Number.isInteger(stored.step)) return null;
    return {
      run: stored.run,
      step: stored.step!,
      found: stored.found ?? {},
      answers: stored.answers ?? {},
      done: stored.done === true,
    };
  } catch {
    return null; // The stored value is not valid JSON.
  }
}

/** Save the progress in a lesson to local storage. */
export const saveProgress = (lesson: string, progress: Progress): void =>
  localStorage.setItem(storageKey(lesson), JSON.stringify(progress));

/** The lesson that was opened last in this browser tab, and its run. */
export interface PausedLesson {
  readonly lesson: string;
  readonly title: string;
  readonly run: string;
}

/** Remember the open lesson, so that its branches can link back to it. */
export const savePausedLesson = (paused: PausedLesson): void =>
  sessionStorage.setItem("lesson", JSON.stringify(paused));

/** Return the lesson that was opened last in this browser tab, or null. */
export function pausedLesson(): PausedLesson | null {
  try {
    return JSON.parse(sessionStorage.getItem("lesson") ?? "null") as PausedLesson | null;
  } catch {
    return null;
  }
}
