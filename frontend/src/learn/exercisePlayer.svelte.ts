/** The state of the exercise page. */
import { type RunRoute, runRoute } from "../routing/routes";
import { ApiError, checkStep, startRun } from "../run/api";
import { servedFiles } from "../run/servedFiles.svelte";
import type { Exercise, StepResult } from "../wire";
import { readProgress, savePausedLesson, saveProgress } from "./progress";

/** Tracks an exercise's current step, checks the learner's node, and opens the run that shows the result. */
export class ExercisePlayer {
  index = $state(0);
  /** The results for the last saved version of the learner's file, by step index. */
  results: Readonly<Record<number, StepResult>> = $state.raw({});
  /** The error message if the last check could not be completed. */
  error: string | null = $state(null);
  /** The route to the current step's run, at the tick that shows the result. */
  route: RunRoute | null = $state.raw(null);
  /** The card's open sections and scroll position. They are kept here because each run recreates the card. */
  view = $state({ hint: false, solution: false, scroll: 0 });

  readonly step = $derived.by(() => this.exercise.steps[this.index]!);
  readonly file = $derived.by(() => servedFiles.ofNode(this.exercise.node));
  readonly node = $derived(this.file?.node ?? null);
  readonly done = $derived.by(() => this.exercise.steps.every((_, index) => this.results[index]?.passed));

  private checked: string | null = null;
  private checks = 0;
  /** The ids of the runs that were started, by scenario text. */
  private readonly runs = new Map<string, string>();

  constructor(readonly exercise: Exercise) {
    this.index = Math.min(readProgress(exercise.name)?.step ?? 0, exercise.steps.length - 1);
  }

  go(index: number): void {
    this.index = index;
    this.view = { hint: false, solution: false, scroll: 0 };
    this.save();
  }

  /** Check the current step and open its run. Then check the earlier steps, which a change may have broken. */
  async check(): Promise<void> {
    const [check, current] = [++this.checks, this.index];
    if (this.checked !== this.node) this.results = {};
    [this.checked, this.error] = [this.node, null];
    try {
      for (let index = current; index >= 0; index--) {
        const result = this.results[index] ?? (await checkStep(this.exercise.name, index + 1));
        if (check !== this.checks) return;
        const route = index === current ? await this.routeTo(result) : null;
        if (check !== this.checks) return;
        this.results = { ...this.results, [index]: result };
        if (route) this.route = route;
        this.save();
      }
    } catch (error) {
      if (!(error instanceof ApiError)) throw error;
      if (check === this.checks) this.error = error.message;
    }
  }

  /** Cancel the check that is in progress, so that its results are ignored. */
  stop(): void {
    this.checks++;
  }

  private async routeTo({ conf, tick, key, operation }: StepResult): Promise<RunRoute> {
    const { name, title } = this.exercise;
    const label = `Lesson: ${title}, step ${this.index + 1}`;
    const run =
      this.runs.get(conf) ?? (await startRun({ text: conf, name, label, of_lesson: true, tick, paused: true })).id;
    this.runs.set(conf, run);
    return runRoute(run, { tick, selection: key === null ? null : { type: "key", key, operation } });
  }

  private save(): void {
    const { name, title } = this.exercise;
    const run = this.route?.run ?? "";
    saveProgress(name, {
      run,
      step: this.index,
      found: {},
      answers: {},
      done: this.done || (readProgress(name)?.done ?? false),
    });
    savePausedLesson({ lesson: name, title, run });
  }
}
