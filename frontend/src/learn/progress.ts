/** Progress in lessons, kept in the browser's storage. */
import type { RunRoute } from "../routing/routes";

export interface Progress {
  /** Id of the lesson's run. */
  readonly run: string;
  /** Routes to findings, by step. */
  readonly found: Readonly<Record<number, RunRoute>>;
  /** Index of the current step. */
  readonly step: number;
  /** Index of the chosen answer, by step. */
  readonly answers: Readonly<Record<number, number>>;
  readonly done: boolean;
}

const storageKey = (lesson: string): string => `lesson.${lesson}`;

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
    return null; // not in our format
  }
}

export const saveProgress = (lesson: string, progress: Progress): void =>
  localStorage.setItem(storageKey(lesson), JSON.stringify(progress));

/** The last opened lesson of this tab, and its run. */
export interface PausedLesson {
  readonly lesson: string;
  readonly title: string;
  readonly run: string;
}

export const savePausedLesson = (paused: PausedLesson): void =>
  sessionStorage.setItem("lesson", JSON.stringify(paused));

export function pausedLesson(): PausedLesson | null {
  try {
    return JSON.parse(sessionStorage.getItem("lesson") ?? "null") as PausedLesson | null;
  } catch {
    return null;
  }
}
