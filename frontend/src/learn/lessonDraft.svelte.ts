/** A story or lesson while it is edited. The simulator checks each change, and the browser keeps all that is typed. */
import { ApiError, editLesson } from "../run/api";
import type { EditedLesson, LessonSource, QuestionSource, StepSource, Problem } from "../wire";
import { nameOf } from "./customLessons";

export interface StoredDraft {
  /** Run ids and names of lessons at which *Edit* continues with it, besides `link`. */
  readonly origins: readonly string[];
  /** Its last valid version, as the name of a custom lesson. */
  readonly link: string;
  /** With the captions as they were typed. */
  readonly source: LessonSource;
  /** What was typed into the text and into the form of a question, and is not applied yet. */
  readonly text: string | null;
  readonly form: { readonly index: number; readonly question: QuestionSource } | null;
}

const STORAGE_KEY = "lesson-drafts";

/** Return the drafts of this browser, the latest first. */
export function readDrafts(): StoredDraft[] {
  try {
    return JSON.parse(localStorage.getItem(STORAGE_KEY) ?? "[]") as StoredDraft[];
  } catch {
    return []; // not in our format
  }
}

const belongsTo = ({ origins, link }: StoredDraft, origin: string) => link === origin || origins.includes(origin);
export const findDraft = (origin: string): StoredDraft | undefined =>
  readDrafts().find((draft) => belongsTo(draft, origin));

/** Put `replacement`, if any, in place of the draft of `origin`; false: the storage is full. */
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

export class LessonDraft {
  /** The last valid version. */
  checked: EditedLesson;
  stored: StoredDraft;
  /** Why the last change was refused; null: it was not. */
  refusal = $state.raw<Problem | null>(null);
  /** Scenes may be about to move, so nothing else can be changed. */
  busy = $state(false);
  /** false: the browser's storage is full. */
  isKept = $state(true);
  private request = 0;

  /** `origin`: run id or name of the lesson where it was opened; `link`: of `checked`. */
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

  /** Keep something that was typed, without checking it. */
  keep(change: Partial<StoredDraft>): void {
    this.stored = { ...this.stored, ...change };
    this.isKept = replaceDraft(this.origin, this.stored);
  }

  discard(): void {
    this.request++;
    replaceDraft(this.origin);
  }

  withStep(index: number, change: Partial<StepSource>): LessonSource {
    return { ...this.source, steps: this.source.steps.map((step, i) => (i === index ? { ...step, ...change } : step)) };
  }

  /** The next scene takes over the chapter that began with this one. */
  withoutStep(index: number): LessonSource {
    const { steps } = this.source;
    const source = this.withStep(index + 1, { chapter: steps[index + 1]?.chapter || steps[index]!.chapter });
    return { ...source, steps: source.steps.filter((_, i) => i !== index) };
  }

  /** Check the captions as they were typed; returns whether they are valid. */
  async check(): Promise<boolean> {
    this.refusal = null;
    const isChecked = JSON.stringify(this.source) === JSON.stringify(this.checked.source);
    if (isChecked) this.request++;
    return isChecked || this.send(this.source);
  }

  /** Replace the lesson, if the simulator accepts the new one; returns whether it did. */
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
