/**
 * The state of the run that is open on the page. Every view draws from a `Run`, so start reading the dashboard here.
 *
 * `Run` is built in three layers, each of which extends the one before:
 * 1. `ShownRun` (shownRun.svelte.ts) derives what the views show from the reactive `model`, and holds the selection.
 * 2. `LoadedRun` (loadedRun.svelte.ts) keeps `model` up to date, from the server or from a saved file.
 * 3. `Run` has the user's commands, such as `act`, `goTo` and `togglePlay`. The rules for pausing and resuming are in
 *    playback.ts.
 *
 * Three terms are used throughout:
 * - *Snapshot* n is the state after n ticks, so its last tick is n - 1. A `tick` parameter is often a snapshot number.
 * - The *cursor* is the number of the snapshot on screen. It either follows the newest snapshot or is *in the past*.
 * - A *branch* is a new run that shares its first ticks with this run. An action in the past creates a branch.
 */
import { untrack } from "svelte";
import { type Focus, lastTickOf, snapshotAfter, type Suggestion } from "../routing/routes";
import { showToast } from "../ui/toasts.svelte";
import type { ActionInfo, BranchBody, Problem, RunGrade, RunInfo } from "../wire";
import { failureSince, isPlayedOut, patienceOf } from "./aftermath";
import { isNotYours, isOfKind, isProblem, problem, resumeRun, setSpeed, ApiError } from "./api";
import { leaveBranchStart, modelOfBranch, takeBranchStart } from "./branchStart";
import type { Challenge } from "./challenge";
import { NORMAL_SPEED, SPEEDS } from "./cursor.svelte";
import { operationIn } from "./history";
import { LatestQuery } from "./latestQuery.svelte";
import {
  actsInBranch,
  type Command,
  type Control,
  isMoving,
  type PlaybackEvent,
  type Situation,
  stopsAfterAction,
  transition,
  INITIAL_PLAYBACK,
} from "./playback";
import type { OpenSource, RunSource } from "./source";
import { RunStory } from "./runStory.svelte";
import { emptyModel, reduce, type RunModel } from "./runModel";
import { LoadedRun } from "./loadedRun.svelte";
import { EXTRA_BRANCH_TICKS } from "./shownRun.svelte";
import { atLineOf, lastStepOf, listUserFaults, rememberClick } from "./undoStep";

/** Maximum length of a branch's label. */
const MAX_LABEL_LENGTH = 80;
/** A run with at most this many ticks has only just started, so `playFromStart` does not rewind it. */
const JUST_STARTED_TICKS = 10;

/** The time that a user who is about to press *Pause* needs to notice that the page has already paused. */
const REACTION_MS = 1200;

const CONFLICT = 409;

/** The run that is open on the page, with the commands that the user can give. */
export class Run extends LoadedRun {
  /** Whether the cursor is advancing by itself. Screen readers should then not announce each change. */
  readonly isMoving = $derived.by(() => isMoving(this.situationIn(this.model)));
  /** The snapshot to which the page moved the cursor after a user's action caused a failure. */
  private failureShown: number | null = $state(null);
  /** Whether the run is paused at `failureShown`. *Play* then resumes the run instead of replaying it. */
  readonly isPausedAtFailure: boolean = $derived.by(() => this.isAtRest && this.cursor === this.failureShown);
  /** The lines of the user's last fault at the cursor, which `undo` removes. It is empty if there is no such fault. */
  readonly lastFault: readonly ActionInfo[] = $derived.by(() => {
    if (!this.info || !this.isSimulated) return [];
    return this.lastStepAtCursor(listUserFaults(this.info, this.tolerance));
  });
  /** Called to navigate to a new branch. `focus` holds the parts of the focus that should change there. */
  onBranch: (branch: RunInfo, focus?: Partial<Focus>) => void = () => {};

  readonly story: RunStory;
  /** Fetches and holds the explanation for the question that is open in the *Why?* panel. */
  readonly why = new LatestQuery((question, signal) => this.source.fetch("why", question, signal), { clears: true });
  /** Whether the user has asked for the steps of the explanation that are only details. */
  showsWhyDetails = $state(false);
  /** The answer of `why` with only the visible steps, so that the list and the diagram number them alike. */
  readonly explanation = $derived.by(() => {
    const { answer } = this.why;
    if (!answer || this.showsWhyDetails) return answer;
    return { ...answer, steps: answer.steps.filter((step) => step.importance !== "detail") };
  });
  /** The index of the explanation's step that is open, or null if none is. */
  step: number | null = $state(null);
  /** The tick to which `openStep` last moved the cursor. */
  private stepTick = 0;
  /** Whether the cursor is already placed for the open explanation, by one of its steps or by a tick in the URL. */
  isMomentShown: boolean;

  /** This is not a `$state`, because a component that is being destroyed would read an outdated value. */
  private playback = INITIAL_PLAYBACK;
  /** A reactive copy of `playback` for the views. */
  private shownPlayback = $state.raw(INITIAL_PLAYBACK);
  /** Whether playback is on hold while the user chooses an action. */
  readonly isHeld = $derived(this.shownPlayback.held !== null);
  /** Whether the page has paused the run because the effects of the user's action are over. */
  readonly isAtRest = $derived(this.shownPlayback.hasPlayedOut && this.info?.state === "paused");
  readonly hasJustStopped = $derived(this.shownPlayback.hasJustStopped);
  /** The cursor when *Why?* was opened. It is null for the newest snapshot, and undefined if a URL opened the panel. */
  askedAt: number | null | undefined;
  /** The line that `takeChallenge` has suggested, if any. */
  private challengeLine: string | null = null;
  /** The request for a branch that is in progress, if any. */
  private opening: BranchBody | null = null;
  /** The speed that the user last chose, in ticks per second. */
  private pace = $state(NORMAL_SPEED);
  /** Number of speed changes that the server has not answered yet. */
  private pendingSpeeds = $state(0);
  /** The pending request that makes the server compute more ticks, if any. */
  private computing: Promise<void> | null = null;
  /** The snapshot up to which `follow` has requested ticks from the server. */
  private computed = 0;
  readonly source: RunSource;

  /** Open the run `id` at snapshot `tick`. If `tick` is null, the cursor follows the newest snapshot. */
  constructor(
    readonly id: string,
    tick: number | null,
    open: OpenSource,
  ) {
    super();
    const start = takeBranchStart(id);
    this.next = start?.model ?? emptyModel(id);
    this.playback = { ...INITIAL_PLAYBACK, awaited: start?.awaited ?? null };
    if (tick !== null) this.next = reduce(this.next, { type: "seek", tick });
    this.model = this.next;
    this.source = open((message) => this.update(message));
    this.story = new RunStory(this.source);
    this.isMomentShown = tick !== null;
    void this.load();
  }

  close(): void {
    this.isClosed = true;
    void this.handle({ type: "left" });
    cancelAnimationFrame(this.frameRequest);
    this.story.close();
    this.playing = false;
    this.histories.close();
    this.why.close();
    this.source.close();
  }

  // --- explanations ---

  /**
   * Open a question in the *Why?* panel, and select the operation that the question is about, if any.
   *
   * When the explanation arrives, the cursor moves to its decisive tick.
   */
  askWhy(question: string | null): void {
    this.isMomentShown = false;
    if (this.focus.why === null) this.askedAt = this.next.pastTick;
    this.focus.why = question;
    const askedTransaction = operationIn(question);
    const key = this.model.operations.find(({ transaction }) => transaction === askedTransaction)?.key;
    if (key !== undefined) this.selectKey(key, askedTransaction);
  }

  /** Close the *Why?* panel and end any hold. If the cursor is still at the open step, move it back to where it was. */
  closeWhy(): void {
    const isAtStep = this.step !== null && this.stepTick === lastTickOf(this.position);
    this.focus.why = null;
    if (isAtStep && this.askedAt === null) this.goToEnd();
    else if (isAtStep && this.askedAt) this.goTo(this.askedAt);
    this.release();
  }

  /** Open the explanation's step with index `step`, and move the cursor to `tick` (by default, the step's tick). */
  openStep(step: number, tick?: number): void {
    const found = this.explanation?.steps[step];
    if (!found) return;
    this.isMomentShown = true;
    this.step = step;
    this.stepTick = tick ?? found.tick;
    this.goToMark(this.stepTick);
  }

  // --- time ---

  /** The speed in ticks per second, where 0 means as fast as possible. All viewers of a simulated run share it. */
  get speed(): number {
    return this.isSimulated && !this.pendingSpeeds ? (this.info?.speed ?? 0) : this.pace;
  }

  set speed(value: number) {
    this.pace = value;
    // The page paces a replay itself, so the server's speed does not affect it.
    if (this.playing && value) this.play(value);
    else if (this.playing) this.goToEnd();
    if (this.isSimulated) void this.sendSpeed(value);
  }

  private async sendSpeed(speed: number): Promise<void> {
    this.pendingSpeeds++;
    await this.control("speed", speed);
    // Otherwise `speed` would have its old value again until the next animation frame.
    this.model = this.next;
    this.pendingSpeeds--;
  }

  /** The speeds on offer. "fastest" is only available if the server computes the ticks. */
  readonly speeds = $derived.by(() => SPEEDS.filter(([speed]) => speed > 0 || this.isSimulated));

  /** Switch to the next higher (1) or lower (-1) speed. */
  changeSpeed(step: 1 | -1): void {
    const next = this.speeds[this.speeds.findIndex(([speed]) => speed === this.speed) + step];
    if (next) this.speed = next[0];
  }

  /** Replay the run from its first tick, and then follow it live. A run that has only just started is resumed. */
  playFromStart(): void {
    if (this.end <= JUST_STARTED_TICKS) {
      if (this.info?.state === "paused") void this.control("resume");
      return;
    }
    this.seek(1);
    this.play(this.speed || NORMAL_SPEED);
  }

  override goTo(tick: number): void {
    void this.handle({ type: "moved" });
    super.goTo(tick);
  }

  /** Prepare for a command from a notebook's cell: show the tick where it applies, and leave playback to the cell. */
  showNewestTick(): void {
    this.focus.story = null;
    void this.handle({ type: "commanded" });
  }

  override skipToEnd(): void {
    void this.handle({ type: "skip" });
  }

  /** Move the cursor by `ticks`. Moving forward from the newest snapshot of a paused run computes more ticks. */
  override move(ticks: number): void {
    if (ticks < 0 || this.next.pastTick !== null) return super.move(ticks);
    this.playing = false;
    if (this.info?.state === "paused") void this.control("step", ticks);
  }

  /** Handle the play button: start or stop a replay, pause or resume the run, or continue it past its end. */
  override togglePlay(): void {
    if (this.isPausedAtFailure && !this.hasJustStopped) this.goToEnd();
    void this.handle({ type: "toggle" });
  }

  /** Pause while the user chooses an action, so that the action takes effect in the tick on screen. */
  hold(): void {
    if (this.next.link !== "lost") void this.handle({ type: "hold" });
  }

  /** Resume playback if `hold` has paused it, unless the *Why?* panel is open. */
  release(): void {
    // This is deferred because the caller may be a component that is being destroyed, which sees an outdated focus.
    queueMicrotask(() => {
      if (this.focus.why === null) void this.handle({ type: "release" });
    });
  }

  /** Protect this run from the user's actions. From now on, every action creates a branch instead. */
  beGuest(): void {
    this.playback = { ...this.playback, isGuest: true };
  }

  private situationIn({ info, pastTick }: RunModel): Situation {
    return {
      state: info?.state,
      inPast: pastTick !== null,
      isReplaying: this.playing,
      isSimulated: this.isSimulated,
      isFastest: !info?.speed,
    };
  }

  /** Pass an event to the playback state machine, and execute the resulting commands in order. */
  private async handle(event: PlaybackEvent): Promise<void> {
    const [playback, ...commands] = untrack(() => transition(this.playback, event, this.situationIn(this.next)));
    this.playback = this.shownPlayback = playback;
    if (event.type === "playedOut" && playback.hasJustStopped)
      setTimeout(() => void this.handle({ type: "noticed" }), REACTION_MS);
    for (const command of commands) {
      const request = this.commands[command]();
      if (request) await request;
    }
  }

  private readonly commands: Readonly<Record<Command, () => Promise<unknown> | void>> = {
    pause: () => this.control("pause"),
    resume: () => this.control("resume"),
    slowDown: () => this.control("speed", NORMAL_SPEED),
    finish: () => this.control("step", this.info!.ticks),
    replay: () => this.play(this.speed || NORMAL_SPEED),
    stopReplay: () => void (this.playing = false),
    rewind: () => this.seek(0),
    freezeView: () => this.seek(this.position - 1),
    followLive: () => this.goToEnd(),
    // Continuing in a branch keeps the finished run unchanged, with its grade, id and log.
    goOnPastEnd: () => this.openBranch({ tick: this.position, ticks: this.position + EXTRA_BRANCH_TICKS }, {}, "plays"),
    branch: () => this.openBranch({ tick: this.position }, { story: this.focus.story }),
    branchAndPlay: () => this.openBranch({ tick: this.position }, { story: this.focus.story }, "plays"),
  };

  /** Pause at snapshot `tick`. If the run has not reached it yet, wait until the server has computed it. */
  async pauseAt(tick: number): Promise<void> {
    this.playing = false;
    await this.computing;
    this.follow(tick);
    await this.computing;
  }

  /** Show the state at the end of `tick`. If the run has not reached that tick, compute up to it and pause. */
  goAheadTo(tick: number): void {
    if (tick >= this.ticks - 1 && this.isSimulated) return this.skipToEnd();
    if (snapshotAfter(tick) <= this.end || !this.isSimulated) return this.goToMark(tick);
    // A playing run may be a few ticks ahead of the page and pause too late, so we move the cursor afterwards.
    void this.pauseAt(snapshotAfter(tick)).then(() => this.goToMark(tick));
  }

  protected override follow(due: number): void {
    // A step is relative to the newest snapshot, which is unknown until the first frame arrives.
    if (this.isSimulated && !this.next.live) return;
    const known = Math.max(this.computed, this.next.live?.tick ?? 0);
    if (due < known || !this.isSimulated) return this.seek(due);
    if (this.next.pastTick !== null) this.update({ type: "live" });
    if (due === known || this.computing) return;
    this.computed = due;
    this.computing = this.control("step", due - known).finally(() => (this.computing = null));
  }

  // --- actions ---

  /** Send a playback command to the server. `value` is the number of ticks for "step", or the new speed for "speed". */
  async control(control: Control, value: number | null = null): Promise<void> {
    void this.handle({ type: "sent", control });
    const answer = await this.source.control(control, value);
    if (!isProblem(answer)) return this.update({ type: "info", info: answer });
    // The run finished before the command arrived. That is not an error.
    if (isOfKind(answer, "ended")) return;
    if (!isNotYours(answer)) return this.showRejection(answer);
    await this.handle({ type: "refused", control });
  }

  /**
   * Inject an action at the cursor and resume the run, so that the effect shows at once.
   *
   * The action goes into a new branch if the cursor is in the past, or if the run has finished or is someone else's. A
   * run that was paused pauses again when the effects are over.
   *
   * @param line A scenario line without `AT <tick>`, such as `FAIL 3`, or several lines for the same tick.
   * @param onRejected Called if the server rejects the line. By default, a toast shows the problem.
   * @returns Whether the action was accepted.
   */
  async act(
    line: string | readonly string[],
    onRejected = (problem: Problem) => this.showRejection(problem),
  ): Promise<boolean> {
    this.rejection = null;
    if (this.disabledReason) {
      this.showRejection(problem(CONFLICT, "Not done", this.disabledReason));
      return false;
    }
    const { position: tick, focus, selection } = this;
    const situation = this.situationIn(this.next);
    // A challenge promises the result "Failed", which only the end of the run can give.
    const stops = line !== this.challengeLine && stopsAfterAction(this.playback, situation);
    // Close the panels that were used to choose the action, so that its effect is visible.
    const focusAfterAction = {
      why: null,
      selection: selection?.type === "peer" ? this.keyBefore : selection,
    };
    const inBranch = async () => {
      const body = { tick, line, ticks: this.lengthOfBranch(tick) };
      const branch = await this.openBranch(body, focusAfterAction, stops ? "playsOut" : "plays", onRejected);
      return branch !== null;
    };
    if (actsInBranch(this.playback, situation)) return inBranch();
    const answer = await this.source.act(line);
    if (isProblem(answer)) {
      // The run may have reached its end after the tick that the user saw.
      if (isNotYours(answer) || isOfKind(answer, "ended")) return inBranch();
      onRejected(answer);
      return false;
    }
    this.update({ type: "info", info: answer });
    rememberClick(answer.injected.slice(-[line].flat().length));
    Object.assign(focus, focusAfterAction);
    await this.handle({ type: "acted", awaited: stops ? answer.injected.at(-1)! : null });
    return true;
  }

  /** Open and play a branch in which the action `line` is injected at `tick`. Resolves to null if that is rejected. */
  actAt(tick: number, line: string): Promise<RunInfo | null> {
    return this.openBranch({ tick, line, ticks: this.lengthOfBranch(tick) }, {}, "playsOut");
  }

  /** Pause the run once the effects of the user's last action are over. */
  protected afterProgress(): void {
    const { awaited } = this.playback;
    if (awaited && isPlayedOut(awaited, this.next)) void this.stopAfter(awaited);
  }

  /** Pause the run. If the action is a fault that was followed by a failure, move the cursor to that failure. */
  private async stopAfter({ tick, is_fault }: ActionInfo): Promise<void> {
    const { grade, info, pastTick } = this.next;
    const failureIn = (grade: RunGrade | null) => (is_fault ? failureSince(tick, grade) : null);
    const failure = failureIn(grade);
    if (info?.state !== "running") return;
    await this.handle({ type: "playedOut" });
    this.failureShown = null;
    if (failure === null) return;
    // Some failures are only known later. The cursor must not go back to a tick that does not show the failure yet.
    const isKnownAtOnce = failureIn(await this.fetchGrade(snapshotAfter(failure))) !== null;
    this.failureShown = isKnownAtOnce ? snapshotAfter(failure) : grade!.tick;
    // Do not move the cursor if the user has placed it in the past, or has resumed the run.
    if (pastTick === null && this.next.pastTick === null && this.playback.hasPlayedOut) this.seek(this.failureShown);
  }

  /**
   * Take back one step, and keep all others.
   *
   * The step is an action that waits for the next tick, or else `lastFault`, or else the user's last operation. If it
   * has taken effect, this opens a paused branch that forks just before it.
   */
  async undo(): Promise<void> {
    if (!this.info || !this.isSimulated) return;
    const isPending = this.pendingActions.length > 0;
    const step = this.lastFault.length && !isPending ? this.lastFault : this.lastStepAtCursor(this.info.injected);
    if (!step.length) return;
    if (this.next.link === "lost") return this.showRejection(problem(CONFLICT, "Not done", this.disabledReason!));
    if (isPending && (await this.withdraw(step))) return;
    const { tick } = step[0]!;
    const label = `without ${step.map(({ text }) => text).join(", ")}`.slice(0, MAX_LABEL_LENGTH);
    await this.openBranch({ tick, label, without: step.map(atLineOf), ticks: this.lengthOfBranch(tick) });
  }

  private lastStepAtCursor(actions: readonly ActionInfo[]): readonly ActionInfo[] {
    return lastStepOf(actions.filter(({ tick }) => !this.inPast || tick < this.cursor));
  }

  /** Remove the pending actions of `step` from this run. Resolves to false if that needs a branch instead. */
  private async withdraw(step: readonly ActionInfo[]): Promise<boolean> {
    const injectedCount = this.info!.injected.length;
    for (const _ of step) {
      const answer = await this.source.undo();
      if (!isProblem(answer)) {
        this.update({ type: "info", info: answer });
        continue;
      }
      if (isNotYours(answer)) return false;
      // Either an earlier Undo has removed the action, or it has just taken effect.
      if (isOfKind(answer, "nothing-to-undo")) return this.next.info!.injected.length < injectedCount;
      this.showRejection(answer);
      return true;
    }
    showToast(step.map(atLineOf).join(", "), "Undone");
    return true;
  }

  /** Create a paused branch at snapshot `tick`, and open it. Resolves to null if that is rejected. */
  branch(tick = this.position): Promise<RunInfo | null> {
    return this.openBranch({ tick, ticks: this.lengthOfBranch(tick) });
  }

  /**
   * Return the length in ticks for a branch that forks at `tick`, where 0 means as long as this run.
   *
   * A branch near the end is made longer, so that a fault has time to show its effect.
   */
  private lengthOfBranch(tick: number): number {
    const { ticks } = this.info!;
    const hasTimeLeft = tick < ticks && (this.isGraded || tick + 2 * patienceOf(this.info!) < ticks);
    return hasTimeLeft ? 0 : tick + EXTRA_BRANCH_TICKS;
  }

  /** Open a paused branch at snapshot `tick`, and offer `suggestions` there as actions to try. */
  async tryAt(tick: number, suggestions: readonly Suggestion[]): Promise<RunInfo | null> {
    if (tick > this.end) await this.pauseAt(tick);
    return this.openBranch({ tick, ticks: tick + EXTRA_BRANCH_TICKS }, { suggestions, tab: null });
  }

  /** Keep the cursor at the challenge's snapshot, and offer the action that should make the run fail. */
  takeChallenge({ tick, key, suggestion }: Challenge): void {
    Object.assign(this.focus, { suggestions: [suggestion], follow: key, selection: null, tab: null });
    this.challengeLine = suggestion.line;
    this.goTo(tick);
  }

  /** Inject the first suggested action, and remove it from the suggestions unless it is rejected. */
  async followSuggestion(): Promise<void> {
    const all = this.focus.suggestions;
    // Remove the suggestion first, because the action may open a branch, which copies the focus.
    this.focus.suggestions = all.slice(1);
    if (!(await this.act(all[0]!.line))) this.focus.suggestions = all;
  }

  /**
   * Create a branch and navigate to it. Resolves to null if it is rejected, or if another branch is being opened.
   *
   * @param then Whether the branch stays paused, plays, or plays until the effects of its action are over.
   */
  private async openBranch(
    requested: BranchBody,
    focus: Partial<Focus> = {},
    then: "waits" | "plays" | "playsOut" = "waits",
    onRejected = (problem: Problem) => this.showRejection(problem),
  ): Promise<RunInfo | null> {
    if (this.opening) {
      // The same action again is just a double click. A different action is reported in a toast and not by
      // `onRejected`, because a toast stays visible after the branch has opened.
      if (requested.line && String(requested.line) !== String(this.opening.line))
        this.showRejection(
          problem(
            CONFLICT,
            "Not done",
            `The action “${requested.line}” was not added, because Ringscope was still opening a branch. Try again.`,
          ),
        );
      return null;
    }
    this.opening = requested;
    try {
      const branch = await this.source.branch(requested);
      if (requested.line) rememberClick(branch.injected.filter(({ tick }) => tick === requested.tick));
      // At full speed the new ticks would be over before they are seen.
      if ((requested.ticks || requested.line) && !branch.speed) await setSpeed(branch.id, NORMAL_SPEED);
      if (then !== "waits") {
        const { model, snapshot, grade } = this;
        const info = await resumeRun(branch.id);
        const awaited = then === "playsOut" ? info.injected.at(-1)! : null;
        leaveBranchStart({ model: modelOfBranch(model, info, snapshot, grade), awaited });
      }
      void this.handle({ type: "left" });
      this.onBranch(branch, focus);
      return branch;
    } catch (error) {
      if (!(error instanceof ApiError)) throw error;
      onRejected(error.problem);
      return null;
    } finally {
      this.opening = null;
    }
  }
}
