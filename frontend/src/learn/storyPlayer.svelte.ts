/** The playback state of stories and lessons. */
import type { Run } from "../run/run.svelte";
import { reducedMotion } from "../ui/theme.svelte";
import type { Lesson, LessonStep, QuizQuestion } from "../wire";
import { outcomeOf } from "./scene";

/** The target duration of a scene, and the minimum and maximum duration of one tick, in milliseconds. */
const SCENE_MS = 3000;
const MIN_TICK_MS = 120;
const MAX_TICK_MS = 900;
/** How long autoplay waits after a scene: a fixed time plus a time for each word, in milliseconds. */
const READING_MS = 1200;
const WORD_MS = 220;
/** If more ticks than this pass between two scenes, the page says so. */
const LONG_GAP = 25;
/** A lesson step without a `span` first plays up to this many ticks, in about this many milliseconds. */
const LEAD_IN = 8;
const LEAD_IN_MS = 1200;
/**
 * Playing from a question to its answer shows about this many snapshots. A longer stretch skips ticks, but never the
 * last `LEAD_IN` ticks.
 */
const MAX_PICTURES = 20;

/** An animation up to tick `until`. It advances `stride` ticks at a time, and shows each for `lasts` milliseconds. */
interface Passage {
  readonly request: number;
  readonly until: number;
  readonly stride: number;
  readonly lasts: number;
}

/** Index of the chosen answer, by scene. */
export type ChosenAnswers = Readonly<Record<number, number>>;

/** Plays a story or a lesson scene by scene, and pauses after each scene. */
export class StoryPlayer {
  /** Whether the scenes' questions are shown. */
  quizMode = $state(false);
  /** Whether the next scene starts without a click. */
  autoplay = $state(false);
  /**
   * The state of the scene's question. It is hidden ("scene"), then open for answers ("guessing"). Then the run plays
   * up to the answer ("playing"), and the right choice is shown ("marked").
   */
  phase: "scene" | "guessing" | "playing" | "marked" = $state("scene");
  /** The index of the chosen answer to the current question. */
  choice: number | null = $state(null);
  /** The audience's votes for each answer, or null if there is no audience. */
  votes: readonly number[] | null = $state.raw(null);
  /** Called after the last scene to show the class's results. It is null if there is no class. */
  showResults: (() => void) | null = null;
  /** The learner's answers so far. A presentation neither shows nor changes them. */
  answers: ChosenAnswers = $state.raw({});
  /** Whether the story is presented in full screen. A new player inherits this, as a lesson may switch runs. */
  presenting = $state(Boolean(document.fullscreenElement));
  /** The lesson that is being edited. If set, it is played instead of the original. */
  draft: Lesson | null = $state.raw(null);
  /** The current time in ticks. It is fractional between two snapshots. */
  time = $state(0);

  readonly steps: readonly LessonStep[] = $derived.by(() => this.lesson?.steps ?? []);
  readonly index = $derived.by(() => Math.max(0, Math.min(this.steps.length, this.run.focus.story ?? 1) - 1));
  /** Whether the story is still loading, and only its first scene has arrived. */
  private readonly isOpening = $derived.by(() => this.run.story.loading && this.steps.length === 1);
  /** Whether the requested scene has not arrived yet. */
  private readonly isEarly = $derived.by(() => this.isOpening && this.run.focus.story !== 1);
  readonly step: LessonStep | null = $derived.by(() => (this.isEarly ? null : (this.steps[this.index] ?? null)));
  readonly last = $derived.by(() => this.index === this.steps.length - 1 && !this.isOpening);
  readonly asking = $derived(this.phase !== "scene");
  readonly revealed = $derived(this.phase === "marked");
  /** The step that the picture shows: the current scene or, after a guess, the moment that answers its question. */
  readonly pictured: LessonStep | null = $derived.by(
    () => (this.phase === "playing" || this.revealed ? outcomeOf(this.steps, this.index) : null) ?? this.step,
  );
  /** The question that is shown. */
  readonly question: QuizQuestion | null = $derived(this.asking ? (this.step?.question ?? null) : null);
  private readonly hasToAsk = $derived(this.quizMode && !this.draft && Boolean(this.step?.question) && !this.revealed);
  /** Whether the last scene has finished, including its question. */
  readonly isOver = $derived.by(() => this.last && !this.moving && !this.hasToAsk);
  /** Whether the scene is still playing or loading. */
  moving = $state(true);
  /** A phrase such as "40 ticks later" that relates this scene to the previous one. It is empty for short gaps. */
  readonly timeSince = $derived.by(() => {
    const before = this.steps[this.index - 1];
    if (!before || !this.step || this.pictured !== this.step) return "";
    if (this.lookedAhead > this.step.tick) return "once more, step by step";
    const passed = this.step.tick - before.tick;
    if ((this.step.since ?? this.step.tick) < before.tick - 1) return "meanwhile";
    return passed > LONG_GAP ? `${passed} ticks later` : "";
  });
  /** Index of the first step of each chapter. */
  readonly chapters = $derived.by(() => this.steps.flatMap(({ chapter }, i) => (chapter || !i ? [i] : [])));

  /** The tick up to which the run was played to answer the previous scene's question, or 0. */
  private lookedAhead = $state(0);
  private request = 0;
  private timer: ReturnType<typeof setTimeout> | undefined;
  private frameRequest = 0;

  constructor(
    readonly run: Run,
    /** A lesson to play instead of the run's own story. */
    private readonly given: Lesson | null = null,
  ) {
    this.quizMode = given !== null;
  }

  get lesson(): Lesson | null {
    return this.draft ?? this.given ?? this.run.story.lesson;
  }

  /** Start with the first scene, or with the one in the URL. */
  begin(): void {
    const { run, steps } = this;
    if (run.focus.story === 0)
      run.focus.story =
        Math.max(
          0,
          steps.findLastIndex(({ tick }) => tick <= run.cursor),
        ) + 1;
    void this.show(run.focus.story === 1 && run.cursor < steps[0]!.tick);
  }

  close(): void {
    this.interrupt();
    this.run.playing = false;
  }

  private interrupt(): void {
    this.request++;
    clearTimeout(this.timer);
    cancelAnimationFrame(this.frameRequest);
  }

  /**
   * Skip to the end of the current animation. If there is none, advance to the question, its answer or the next scene.
   */
  next(): void {
    if (this.phase === "playing") void this.showAnswer(false);
    else if (this.moving) void this.show(false);
    else if (this.hasToAsk && this.asking) void this.showAnswer();
    else if (this.hasToAsk) this.ask();
    else if (this.isOpening) this.run.focus.story = 2;
    else if (!this.last) this.go(this.index + 1);
    else this.showResults?.();
  }

  back(): void {
    if (this.asking) void this.show(false);
    else if (this.index) this.go(this.index - 1, false);
  }

  private get hasAudience(): boolean {
    return this.presenting || this.showResults !== null;
  }

  private ask(): void {
    clearTimeout(this.timer);
    this.phase = "guessing";
    this.choice = this.hasAudience ? null : (this.answers[this.index] ?? null);
    if (this.choice !== null) void this.showAnswer(false);
  }

  /** Choose an answer. The run then plays at once or, with an audience, after the next call of `next`. */
  answer(choice: number): void {
    if (!this.question?.choices[choice] || this.phase === "playing") return;
    this.choice = choice;
    if (this.hasAudience || this.revealed) return;
    this.answers = { ...this.answers, [this.index]: choice };
    void this.showAnswer();
  }

  /** Play the run up to the moment that answers the question, and only then mark the right choice. */
  private async showAnswer(play = true): Promise<void> {
    const outcome = outcomeOf(this.steps, this.index);
    if (!outcome) return void (this.phase = "marked");
    this.phase = "playing";
    const from = play ? Math.max(this.step!.tick, outcome.since ?? 0) : outcome.tick;
    await this.play(from, outcome.tick, SCENE_MS, Math.ceil((outcome.tick - from) / MAX_PICTURES) || 1);
  }

  /** Begin or end the presentation. */
  async present(presenting = !this.presenting): Promise<void> {
    this.presenting = presenting;
    if (presenting) await document.documentElement.requestFullscreen?.().catch(() => {});
    else if (document.fullscreenElement) await document.exitFullscreen();
  }

  /** Go to the scene with this index, counted from 0. If `play` is false, skip its animation. */
  go(index: number, play = true): void {
    this.lookedAhead = this.revealed && index === this.index + 1 ? (outcomeOf(this.steps, this.index)?.tick ?? 0) : 0;
    this.run.focus.story = Math.max(0, Math.min(this.steps.length - 1, index)) + 1;
    void this.show(play);
  }

  /** Show the current scene. If `play` is true, animate it from its start. Otherwise show only its end. */
  async show(play = true): Promise<void> {
    const { step, lookedAhead } = this;
    this.phase = "scene";
    if (!step) return this.interrupt();
    const leadsIn = step.since === null && this.lesson!.form !== "story" && this.index > 0;
    // Never start before the end of the previous scene, even if an operation began during that scene.
    const since = Math.max(step.since ?? step.tick - (leadsIn ? LEAD_IN : 0), this.steps[this.index - 1]?.tick ?? 0);
    const seen = lookedAhead <= step.tick ? lookedAhead : 0;
    await this.play(
      play && !this.draft ? Math.max(since, seen) : step.tick,
      step.tick,
      leadsIn ? LEAD_IN_MS : SCENE_MS,
    );
  }

  /** Play the run from one tick to another, in about `duration` milliseconds. */
  private async play(from: number, until: number, duration: number, stride = 1): Promise<void> {
    this.interrupt();
    const { request } = this;
    this.moving = true;
    const first = reducedMotion.matches ? until : Math.min(from, until);
    const lasts = Math.max(MIN_TICK_MS, Math.min(MAX_TICK_MS, (duration * stride) / (until - first || 1)));
    await this.run.pauseAt(first);
    if (request === this.request) this.animate({ request, until, stride, lasts }, first);
  }

  /** Wait until `snapshot` has loaded, animate the time up to the next snapshot, and repeat until the passage ends. */
  private animate(passage: Passage, snapshot: number, since: number | null = null): void {
    const { request, until, stride, lasts } = passage;
    this.frameRequest = requestAnimationFrame((now) => {
      if (request !== this.request) return;
      const there = this.run.shown?.tick === snapshot;
      if (there && snapshot === until) return this.finishScene(snapshot);
      const start = there ? (since ?? now) : null;
      if (start !== null) this.time = snapshot + Math.min(0.999, (now - start) / lasts);
      if (start === null || now - start < lasts) return this.animate(passage, snapshot, start);
      const following = Math.max(snapshot + 1, Math.min(until - LEAD_IN, snapshot + stride));
      void this.run.pauseAt(following);
      this.animate(passage, following);
    });
  }

  private finishScene(snapshot: number): void {
    this.time = snapshot;
    this.moving = false;
    if (this.phase === "playing") this.phase = "marked";
    if (!this.autoplay || this.last || this.asking) return;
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
