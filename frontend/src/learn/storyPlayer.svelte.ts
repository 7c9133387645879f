/** Plays a story scene by scene, and pauses after each. */
import type { Run } from "../run/run.svelte";
import { reducedMotion } from "../ui/theme.svelte";
import type { Lesson, LessonStep } from "../wire";

/** Duration of a scene, and limits of a single tick, in milliseconds. */
const SCENE_MS = 3000;
const MIN_TICK_MS = 120;
const MAX_TICK_MS = 900;
/** Time to read a caption: a constant, and more per word, in milliseconds. */
const READING_MS = 1200;
const WORD_MS = 220;
/** Gaps of more ticks than this are mentioned. */
const LONG_GAP = 25;

export class StoryPlayer {
  /** Show the questions of scenes. */
  quizMode = $state(false);
  /** Continue without a click. */
  autoplay = $state(false);
  /** The scene's question is shown. */
  asking = $state(false);
  answers: Readonly<Record<number, number>> = $state.raw({});
  /** In ticks, with fractions between two snapshots. */
  time = $state(0);

  readonly steps: readonly LessonStep[] = $derived.by(() => this.lesson?.steps ?? []);
  readonly index = $derived.by(() => Math.max(0, Math.min(this.steps.length, this.run.focus.story ?? 1) - 1));
  /** A later scene is wanted, and only the opening has arrived. */
  private readonly isEarly = $derived.by(() => this.run.story.loading && this.steps.length === 1 && this.run.focus.story !== 1);
  readonly step: LessonStep | null = $derived.by(() => (this.isEarly ? null : (this.steps[this.index] ?? null)));
  readonly last = $derived.by(() => this.index === this.steps.length - 1);
  /** The scene is playing or loading. */
  moving = $state(true);
  /** Time since the scene before; empty for short gaps. */
  readonly timeSince = $derived.by(() => {
    const before = this.steps[this.index - 1];
    if (!before || !this.step) return "";
    const passed = this.step.tick - before.tick;
    if ((this.step.since ?? this.step.tick) < before.tick - 1) return "meanwhile";
    return passed > LONG_GAP ? `${passed} ticks later` : "";
  });
  /** Index of the first step of each chapter. */
  readonly chapters = $derived.by(() => this.steps.flatMap(({ chapter }, i) => (chapter || !i ? [i] : [])));

  private request = 0;
  private timer: ReturnType<typeof setTimeout> | undefined;
  private frameRequest = 0;

  constructor(
    readonly run: Run,
    private readonly read: () => Lesson | null,
    quizMode: boolean,
  ) {
    this.quizMode = quizMode;
  }

  get lesson(): Lesson | null {
    return this.read();
  }

  /** Start with the first scene, or with the one in the URL. */
  begin(): void {
    const { run, steps } = this;
    if (run.focus.story === 0) run.focus.story = Math.max(0, steps.findLastIndex(({ tick }) => tick <= run.cursor)) + 1;
    void this.show(run.focus.story === 1 && run.cursor < steps[0]!.tick);
  }

  close(): void {
    this.request++;
    this.run.playing = false;
    clearTimeout(this.timer);
    cancelAnimationFrame(this.frameRequest);
  }

  /** Skip to the end of this scene, to its question, or to the next scene; false: the story is over. */
  next(): boolean {
    if (this.moving) void this.show(false);
    else if (this.step?.question && this.quizMode && this.answers[this.index] === undefined) this.asking = true;
    else if (this.last) return false;
    else this.go(this.index + 1);
    return true;
  }

  back(): void {
    if (this.asking && this.answers[this.index] === undefined) this.asking = false;
    else if (this.index) this.go(this.index - 1, false);
  }

  answer(choice: number): void {
    this.answers = { ...this.answers, [this.index]: choice };
  }

  go(index: number, play = true): void {
    this.run.focus.story = Math.max(0, Math.min(this.steps.length - 1, index)) + 1;
    void this.show(play);
  }

  /** Show the current scene: played from its start, or its last snapshot. */
  async show(play = true): Promise<void> {
    const { run, step } = this;
    const request = ++this.request;
    clearTimeout(this.timer);
    cancelAnimationFrame(this.frameRequest);
    this.asking = false;
    if (!step) return;
    this.moving = true;
    const since = step.since ?? step.tick;
    const first = play && !reducedMotion.matches ? Math.min(since, step.tick) : step.tick;
    await run.pauseAt(first);
    if (request === this.request) this.animate(request, first, step.tick, Math.max(MIN_TICK_MS, Math.min(MAX_TICK_MS, SCENE_MS / (step.tick - first))));
  }

  /** Wait for snapshot `due`, animate the time to the next one, and continue up to snapshot `until`. */
  private animate(request: number, snapshot: number, until: number, lasts: number, since: number | null = null): void {
    this.frameRequest = requestAnimationFrame((now) => {
      if (request !== this.request) return;
      const there = this.run.shown?.tick === snapshot;
      if (there && snapshot === until) return this.finishScene(snapshot);
      const start = there ? (since ?? now) : null;
      if (start !== null) this.time = snapshot + Math.min(0.999, (now - start) / lasts);
      if (start === null || now - start < lasts) return this.animate(request, snapshot, until, lasts, start);
      void this.run.pauseAt(snapshot + 1);
      this.animate(request, snapshot + 1, until, lasts);
    });
  }

  private finishScene(snapshot: number): void {
    this.time = snapshot;
    this.moving = false;
    if (!this.autoplay || this.last) return;
    const words = this.step!.text.split(/\s+/).length;
    this.timer = setTimeout(() => this.next(), READING_MS + WORD_MS * words);
  }

  /** Switch autoplay on or off. */
  toggleAutoplay(): void {
    this.autoplay = !this.autoplay;
    clearTimeout(this.timer);
    if (this.autoplay && !this.moving) this.next();
  }
}
