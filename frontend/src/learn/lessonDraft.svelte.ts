/** Drafts of stories and lessons that are being edited. They are kept in the browser's local storage. */
import { ApiError, editLesson } from "../run/api";
import type { EditedLesson, LessonSource, QuestionSource, StepSource, Problem } from "../wire";
import { nameOf } from "./customLessons";

/** A draft as it is saved in local storage. */
export interface StoredDraft {
  /** The run ids and lesson names, besides `link`, for which *Edit* reopens this draft. */
  readonly origins: readonly string[];
  /** The last valid version, encoded as the route name of a custom lesson. */
  readonly link: string;
  /** The lesson with its captions as they were typed, which may not be valid. */
  readonly source: LessonSource;
  /** Edits in the TOML editor that have not been applied yet. */
  readonly text: string | null;
  /** Edits in the question form that have not been applied yet, with the index of their scene. */
  readonly form: { readonly index: number; readonly question: QuestionSource } | null;
}

const STORAGE_KEY = "lesson-drafts";

/** Return the drafts of this browser, the latest first. */
export function readDrafts(): StoredDraft[] {
  try {
    return JSON.parse(localStorage.getItem(STORAGE_KEY) ?? "[]") as StoredDraft[];
  } catch {
    return []; // The stored value is not valid JSON.
  }
}

const belongsTo = ({ origins, link }: StoredDraft, origin: string) => link === origin || origins.includes(origin);
/** Return the saved draft for a run id or lesson name, if there is one. */
export const findDraft = (origin: string): StoredDraft | undefined =>
  readDrafts().find((draft) => belongsTo(draft, origin));

/** Replace the draft of `origin`, or delete it if no replacement is given. Returns false if the storage is full. */
export function replaceDraft(origin: string, ...replacement: StoredDraft[]): boolean {
  try {
    localStorage.setItem(
      STORAGE_KEY,
      JSON.stringify([...replacement, ...readDrafts().filter((draft) => !belongsTo(draft, origin))]),
    );
    return true;
  } catch {
    return false;
  }
}

/** A story or lesson that is being edited. The server checks each change, and the browser saves everything typed. */
export class LessonDraft {
  /** The last valid version. */
  checked: EditedLesson;
  stored: StoredDraft;
  /** Why the server rejected the last change, or null if it did not. */
  refusal = $state.raw<Problem | null>(null);
  /** Whether a change is being applied. Other edits are blocked, because the scene indexes may shift. */
  busy = $state(false);
  /** Whether the draft is saved. It is false if the browser's storage is full. */
  isKept = $state(true);
  private request = 0;

  /** `origin` is the run id or lesson name where editing began. `link` is the route name of `checked`. */
  constructor(
    private readonly origin: string,
    checked: EditedLesson,
    link: string,
  ) {
    const earlier = findDraft(origin);
    this.checked = $state.raw(checked);
    this.stored = $state.raw({
      source: checked.source,
      text: null,
      form: null,
      ...earlier,
      link,
      origins: [earlier?.origins[0] ?? origin, origin],
    });
  }

  get source(): LessonSource {
    return this.stored.source;
  }

  /** Save a change in the browser without checking it. */
  keep(change: Partial<StoredDraft>): void {
    this.stored = { ...this.stored, ...change };
    this.isKept = replaceDraft(this.origin, this.stored);
  }

  discard(): void {
    this.request++;
    replaceDraft(this.origin);
  }

  /** Return a copy of the source in which one step is changed. */
  withStep(index: number, change: Partial<StepSource>): LessonSource {
    return { ...this.source, steps: this.source.steps.map((step, i) => (i === index ? { ...step, ...change } : step)) };
  }

  /** Return a copy of the source without one step. If that step began a chapter, the next step begins it instead. */
  withoutStep(index: number): LessonSource {
    const { steps } = this.source;
    const source = this.withStep(index + 1, { chapter: steps[index + 1]?.chapter || steps[index]!.chapter });
    return { ...source, steps: source.steps.filter((_, i) => i !== index) };
  }

  /** Let the server check the typed text if it has changed, and return whether it is valid. */
  async check(): Promise<boolean> {
    this.refusal = null;
    const isChecked = JSON.stringify(this.source) === JSON.stringify(this.checked.source);
    if (isChecked) this.request++;
    return isChecked || this.send(this.source);
  }

  /** Replace the lesson with `file` if the server accepts it, and return whether it did. */
  async apply(file: string | LessonSource): Promise<boolean> {
    this.busy = true;
    const isValid = await this.send(file);
    if (isValid) this.keep({ source: this.checked.source, form: null });
    this.busy = false;
    return isValid;
  }

  private async send(file: string | LessonSource): Promise<boolean> {
    const request = ++this.request;
    const { name } = this.checked.lesson;
    this.refusal = null;
    try {
      const checked = await editLesson(name, file);
      const link = await nameOf({ name, toml: checked.text });
      if (request !== this.request) return false;
      this.checked = checked;
      this.keep({ link });
      return true;
    } catch (error) {
      if (!(error instanceof ApiError)) throw error;
      if (request === this.request) this.refusal = error.problem;
      return false;
    }
  }
}
