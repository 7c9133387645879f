/**
 * Plays, pauses and steps a run. This is the third layer of `Run` (run.svelte.ts).
 *
 * The server plays the newest ticks, and the page replays the past. The rules for pausing and resuming are in
 * playback.ts.
 */
import { type Focus, snapshotAfter } from "../routing/routes";
import type { ActionInfo, BranchBody, Problem, RunInfo } from "../wire";
import { failureSince, isPlayedOut } from "./aftermath";
import { isNotYours, isOfKind, isProblem } from "./api";
import { NORMAL_SPEED, SPEEDS } from "./cursor.svelte";
import { LoadedRun } from "./loadedRun.svelte";
import { type Control, isMoving, type Situation } from "./playback";
import { PlaybackDriver } from "./playbackDriver.svelte";
import type { RunModel } from "./runModel";
import { EXTRA_BRANCH_TICKS } from "./shownRun.svelte";

/** A run with at most this many ticks has only just started, so `playFromStart` does not rewind it. */
const JUST_STARTED_TICKS = 10;

export interface BranchOptions {
  /** The parts of the focus that should change in the branch. */
  readonly focus?: Partial<Focus>;
  /** Whether the branch stays paused (the default), plays, or plays until the effects of its action are over. */
  readonly start?: "waits" | "plays" | "playsOut";
  /** Called if the server rejects the branch. By default, a toast shows the problem. */
  readonly onRejected?: (problem: Problem) => void;
}

/** A run with the commands that move it through time. */
export abstract class PlayedRun extends LoadedRun {
  protected readonly playback = new PlaybackDriver(() => this.situationIn(this.next), {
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
    goOnPastEnd: () =>
      this.openBranch({ tick: this.position, ticks: this.position + EXTRA_BRANCH_TICKS }, { start: "plays" }),
    branch: () => this.openBranch({ tick: this.position }, { focus: { story: this.focus.story } }),
    branchAndPlay: () =>
      this.openBranch({ tick: this.position }, { focus: { story: this.focus.story }, start: "plays" }),
  });

  /** The snapshot to which the page moved the cursor after a user's action caused a failure. */
  private failureShown: number | null = $state(null);
  /** The speed that the user last chose, in ticks per second. */
  private pace = $state(NORMAL_SPEED);
  /** Number of speed changes that the server has not answered yet. */
  private pendingSpeeds = $state(0);
  /** The pending request that makes the server compute more ticks, if any. */
  private computing: Promise<void> | null = null;
  /** The snapshot up to which `follow` has requested ticks from the server. */
  private computed = 0;

  /** Whether the cursor is advancing by itself. Screen readers should then not announce each change. */
  readonly isMoving = $derived.by(() => isMoving(this.situationIn(this.model)));
  /** Whether playback is on hold while the user chooses an action. */
  readonly isHeld = $derived(this.playback.shown.held !== null);
  /** Whether the page has paused the run because the effects of the user's action are over. */
  readonly isAtRest = $derived(this.playback.shown.hasPlayedOut && this.info?.state === "paused");
  readonly hasJustStopped = $derived(this.playback.shown.hasJustStopped);
  /** Whether the run is paused at `failureShown`. *Play* then resumes the run instead of replaying it. */
  readonly isPausedAtFailure: boolean = $derived.by(() => this.isAtRest && this.cursor === this.failureShown);

  /** Create a branch and navigate to it. Resolves to null if no branch is opened. */
  protected abstract openBranch(requested: BranchBody, options?: BranchOptions): Promise<RunInfo | null>;

  protected situationIn({ info, pastTick }: RunModel): Situation {
    return {
      state: info?.state,
      inPast: pastTick !== null,
      isReplaying: this.playing,
      isSimulated: this.isSimulated,
      isFastest: !info?.speed,
    };
  }

  /** Send a playback command to the server. `value` is the number of ticks for "step", or the new speed for "speed". */
  async control(control: Control, value: number | null = null): Promise<void> {
    void this.playback.handle({ type: "sent", control });
    const answer = await this.source.control(control, value);
    if (!isProblem(answer)) return this.update({ type: "info", info: answer });
    // The run finished before the command arrived. That is not an error.
    if (isOfKind(answer, "ended")) return;
    if (!isNotYours(answer)) return this.showRejection(answer);
    await this.playback.handle({ type: "refused", control });
  }

  // --- speed ---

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

  // --- playing and moving ---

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
    void this.playback.handle({ type: "moved" });
    super.goTo(tick);
  }

  /** Prepare for a command from a notebook's cell: show the tick where it applies, and leave playback to the cell. */
  showNewestTick(): void {
    this.focus.story = null;
    void this.playback.handle({ type: "commanded" });
  }

  override skipToEnd(): void {
    void this.playback.handle({ type: "skip" });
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
    void this.playback.handle({ type: "toggle" });
  }

  /** Pause while the user chooses an action, so that the action takes effect in the tick on screen. */
  hold(): void {
    if (this.next.link !== "lost") void this.playback.handle({ type: "hold" });
  }

  /** Resume playback if `hold` has paused it, unless the *Why?* panel is open. */
  release(): void {
    // This is deferred because the caller may be a component that is being destroyed, which sees an outdated focus.
    queueMicrotask(() => {
      if (this.focus.why === null) void this.playback.handle({ type: "release" });
    });
  }

  // --- ticks that the server has yet to compute ---

  /** Pause at snapshot `tick`. If the run has not reached it yet, wait until the server has computed it. */
  async pauseAt(tick: number): Promise<void> {
    this.playing = false;
    // Another call may have waited for the same request, and have sent the next one before this call continues.
    while (this.computing) await this.computing;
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

  // --- pausing after an action ---

  /** Pause the run once the effects of the user's last action are over. */
  protected afterProgress(): void {
    const { awaited } = this.playback.state;
    if (!awaited || this.next.info?.state !== "running") return;
    if (isPlayedOut(awaited, this.next)) void this.stopAfter(awaited, this.next);
  }

  /**
   * Pause the run. If `action` is a fault that was followed by a failure, move the cursor to that failure.
   *
   * @param before The model before the pause. The run and the user can both move on while we wait for the server.
   */
  private async stopAfter(action: ActionInfo, before: RunModel): Promise<void> {
    await this.playback.handle({ type: "playedOut" });
    this.failureShown = null;
    const failure = action.is_fault ? failureSince(action.tick, before.grade) : null;
    if (failure === null) return;

    // Some failures are only known later. The cursor must not go back to a tick that does not show the failure yet.
    const gradeAtFailure = await this.fetchGrade(snapshotAfter(failure));
    const isKnownAtOnce = failureSince(action.tick, gradeAtFailure) !== null;
    this.failureShown = isKnownAtOnce ? snapshotAfter(failure) : before.grade!.tick;

    const hasUserPlacedCursor = before.pastTick !== null || this.next.pastTick !== null;
    const hasUserResumed = !this.playback.state.hasPlayedOut;
    if (!hasUserPlacedCursor && !hasUserResumed) this.seek(this.failureShown);
  }
}
