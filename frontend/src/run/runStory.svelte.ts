/** The story of a run. Kept with the run, so that reopening it does not load it again. */
import type { Lesson, Problem } from "../wire";
import { ApiError, problem } from "./api";
import type { RunSource } from "./source";

export class RunStory {
  /** null: not loaded. */
  lesson: Lesson | null = $state.raw(null);
  problem: Problem | null = $state.raw(null);
  /** More versions will arrive; the first has only the opening scene. */
  loading = $state(false);
  private request = new AbortController();
  /** Injected actions at the time of the last request. */
  private actions: string | null = null;

  constructor(private readonly source: RunSource) {}

  /** Load the story, again if the injected `actions` have changed since. */
  async load(actions: readonly string[]): Promise<void> {
    const wanted = actions.join("\n");
    if (wanted === this.actions) return;
    this.actions = wanted;
    this.problem = null;
    this.request.abort();
    this.request = new AbortController();
    const { signal } = this.request;
    this.loading = true;
    try {
      await this.source.story((story) => (this.lesson = story), signal);
    } catch (error) {
      if (signal.aborted) return;
      this.actions = null;
      this.problem = error instanceof ApiError ? error.problem : problem(0, "No story", String(error));
    }
    this.loading = false;
  }

  close(): void {
    this.request.abort();
  }
}
