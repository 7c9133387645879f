/** Loads and caches a run's story, which presents the run as a sequence of scenes with captions. */
import type { Lesson, Problem } from "../wire";
import { ApiError, problem } from "./api";
import type { RunSource } from "./source";

export class RunStory {
  /** The story in the form of a lesson, or null until its first version has arrived. */
  lesson: Lesson | null = $state.raw(null);
  problem: Problem | null = $state.raw(null);
  /** Whether more detailed versions are still to come. The first version has only the opening scene. */
  loading = $state(false);
  private request = new AbortController();
  /** The injected actions at the time of the last request, one per line. */
  private actions: string | null = null;

  constructor(private readonly source: RunSource) {}

  /** Load the story, unless it was already requested for the same injected `actions`. */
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
