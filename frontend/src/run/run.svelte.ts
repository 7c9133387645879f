/**
 * The state of the run that is open on the page. Every view draws from a `Run`, so start reading the dashboard here.
 *
 * `Run` is built in four layers, each of which extends the one before:
 * 1. `ShownRun` (shownRun.svelte.ts) derives what the views show from the reactive `model`, and holds the selection.
 * 2. `LoadedRun` (loadedRun.svelte.ts) keeps `model` up to date, from the server or from a saved file.
 * 3. `PlayedRun` (playedRun.svelte.ts) has the commands that move through time, such as `goTo` and `togglePlay`.
 * 4. `Run` has the commands that change what happens, such as `act`, `undo` and `branch`, and opens the *Why?* panel.
 *
 * The views read `model`, which changes at most once per animation frame. Commands read `next`, the newest model.
 *
 * Three terms are used throughout:
 * - *Snapshot* n is the state after n ticks, so its last tick is n - 1. A `tick` parameter is often a snapshot number.
 * - The *cursor* is the number of the snapshot on screen. It either follows the newest snapshot or is *in the past*.
 * - A *branch* is a new run that shares its first ticks with this run. An action in the past creates a branch.
 */
import type { Focus, Suggestion } from "../routing/routes";
import { showToast } from "../ui/toasts.svelte";
import type { ActionInfo, BranchBody, Problem, RunInfo } from "../wire";
import { patienceOf } from "./aftermath";
import { isNotYours, isOfKind, isProblem, problem, resumeRun, setSpeed, ApiError } from "./api";
import { leaveBranchStart, modelOfBranch, takeBranchStart } from "./branchStart";
import type { Challenge } from "./challenge";
import { NORMAL_SPEED } from "./cursor.svelte";
import { operationIn } from "./history";
import { actsInBranch, stopsAfterAction } from "./playback";
import { type BranchOptions, PlayedRun } from "./playedRun.svelte";
import type { OpenSource, RunSource } from "./source";
import { RunStory } from "./runStory.svelte";
import { RunWhy } from "./runWhy.svelte";
import { emptyModel, reduce } from "./runModel";
import { EXTRA_BRANCH_TICKS } from "./shownRun.svelte";
import { atLineOf, lastStepOf, listUserFaults, rememberClick } from "./undoStep";

/** Maximum length of a branch's label. */
const MAX_LABEL_LENGTH = 80;

const CONFLICT = 409;

/** The result of an attempt to change this run itself. After "needsBranch", the change must be made in a branch. */
type Attempt = "done" | "rejected" | "needsBranch";

/** An action of the user. All fields are fixed at the click, because the run moves on while the server responds. */
interface Action {
  readonly line: string | readonly string[];
  /** The snapshot that the user saw. */
  readonly tick: number;
  /** The parts of the focus that change once the action is accepted. */
  readonly focus: Partial<Focus>;
  /** Whether the run pauses when the effects of the action are over. */
  readonly stops: boolean;
  readonly onRejected: (problem: Problem) => void;
}

/** The run that is open on the page, with the commands that the user can give. */
export class Run extends PlayedRun {
  readonly source: RunSource;
  readonly story: RunStory;
  readonly why: RunWhy;
  /** The lines of the user's last fault at the cursor, which `undo` removes. It is empty if there is no such fault. */
  readonly lastFault: readonly ActionInfo[] = $derived.by(() => {
    if (!this.info || !this.isSimulated) return [];
    return this.lastStepAtCursor(listUserFaults(this.info, this.tolerance));
  });
  /** Called to navigate to a new branch. `focus` holds the parts of the focus that should change there. */
  onBranch: (branch: RunInfo, focus?: Partial<Focus>) => void = () => {};

  /** The line that `takeChallenge` has suggested, if any. */
  private challengeLine: string | null = null;
  /** The request for a branch that is in progress, if any. */
  private opening: BranchBody | null = null;

  /** Open the run `id` at snapshot `tick`. If `tick` is null, the cursor follows the newest snapshot. */
  constructor(
    readonly id: string,
    tick: number | null,
    open: OpenSource,
  ) {
    super();
    const start = takeBranchStart(id);
    this.next = start?.model ?? emptyModel(id);
    this.playback.update({ awaited: start?.awaited ?? null });
    if (tick !== null) this.next = reduce(this.next, { type: "seek", tick });
    this.model = this.next;
    this.source = open((message) => this.update(message));
    this.story = new RunStory(this.source);
    this.why = new RunWhy(this.source, this);
    this.why.isMomentShown = tick !== null;
    void this.load();
  }

  close(): void {
    this.isClosed = true;
    void this.playback.handle({ type: "left" });
    cancelAnimationFrame(this.frameRequest);
    this.story.close();
    this.playing = false;
    this.histories.close();
    this.why.query.close();
    this.source.close();
  }

  // --- explanations ---

  /**
   * Open a question in the *Why?* panel, and select the operation that the question is about, if any.
   *
   * When the explanation arrives, the cursor moves to its decisive tick.
   */
  askWhy(question: string | null): void {
    this.why.isMomentShown = false;
    if (this.focus.why === null) this.why.origin = { pastTick: this.next.pastTick };
    this.focus.why = question;
    const askedTransaction = operationIn(question);
    const key = this.model.operations.find(({ transaction }) => transaction === askedTransaction)?.key;
    if (key !== undefined) this.selectKey(key, askedTransaction);
  }

  /** Close the *Why?* panel and end any hold. If the cursor is still at the open step, move it back to where it was. */
  closeWhy(): void {
    this.focus.why = null;
    this.why.restoreCursor(this.position);
    this.release();
  }

  // --- actions ---

  /** Protect this run from the user's actions. From now on, every action creates a branch instead. */
  beGuest(): void {
    this.playback.update({ isGuest: true });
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
      this.refuse(this.disabledReason);
      return false;
    }
    const situation = this.situationIn(this.next);
    const action: Action = {
      line,
      tick: this.position,
      // Close the panels that were used to choose the action, so that its effect is visible.
      focus: { why: null, selection: this.selection?.type === "peer" ? this.keyBefore : this.selection },
      // A challenge promises the result "Failed", which only the end of the run can give.
      stops: line !== this.challengeLine && stopsAfterAction(this.playback.state, situation),
      onRejected,
    };
    const attempt = actsInBranch(this.playback.state, situation) ? "needsBranch" : await this.actHere(action);
    if (attempt === "needsBranch") return (await this.actInBranch(action)) !== null;
    return attempt === "done";
  }

  private async actHere({ line, focus, stops, onRejected }: Action): Promise<Attempt> {
    const answer = await this.source.act(line);
    if (isProblem(answer)) {
      // The run may have reached its end after the tick that the user saw.
      if (isNotYours(answer) || isOfKind(answer, "ended")) return "needsBranch";
      if (isOfKind(answer, "needs-branch")) return "needsBranch";
      onRejected(answer);
      return "rejected";
    }
    this.update({ type: "info", info: answer });
    const lineCount = typeof line === "string" ? 1 : line.length;
    rememberClick(answer.injected.slice(-lineCount));
    Object.assign(this.focus, focus);
    await this.playback.handle({ type: "acted", awaited: stops ? answer.injected.at(-1)! : null });
    return "done";
  }

  private actInBranch({ line, tick, focus, stops, onRejected }: Action): Promise<RunInfo | null> {
    const start = stops ? "playsOut" : "plays";
    return this.openBranch({ tick, line, ticks: this.lengthOfBranch(tick) }, { focus, start, onRejected });
  }

  /** Open and play a branch in which the action `line` is injected at `tick`. Resolves to null if that is rejected. */
  actAt(tick: number, line: string): Promise<RunInfo | null> {
    return this.openBranch({ tick, line, ticks: this.lengthOfBranch(tick) }, { start: "playsOut" });
  }

  /** Start or stop the clients' load at the cursor. The load is a line of the scenario, so this opens a branch. */
  async switchLoad(isOn: boolean): Promise<void> {
    const tick = this.position;
    const [line, label] = isOn ? ["LOAD", "busy clients"] : ["LOAD 0", "idle clients"];
    const start = isOn || this.isMoving ? "plays" : "waits";
    await this.openBranch({ tick, line, label, ticks: this.lengthOfBranch(tick) }, { start });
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

  /** Show why the page has not sent a command to the server. */
  private refuse(reason: string): void {
    this.showRejection(problem(CONFLICT, "Not done", reason));
  }

  // --- undo ---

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
    if (this.next.link === "lost") return this.refuse(this.disabledReason!);
    const attempt = isPending ? await this.withdraw(step) : "needsBranch";
    if (attempt !== "needsBranch") return;
    const { tick } = step[0]!;
    const label = `without ${step.map(({ text }) => text).join(", ")}`.slice(0, MAX_LABEL_LENGTH);
    await this.openBranch({ tick, label, without: step.map(atLineOf), ticks: this.lengthOfBranch(tick) });
  }

  private lastStepAtCursor(actions: readonly ActionInfo[]): readonly ActionInfo[] {
    return lastStepOf(actions.filter(({ tick }) => !this.inPast || tick < this.cursor));
  }

  /** Remove the pending actions of `step` from this run. The server removes one action for each request. */
  private async withdraw(step: readonly ActionInfo[]): Promise<Attempt> {
    const injectedCount = this.info!.injected.length;
    for (const _ of step) {
      const answer = await this.source.undo();
      if (!isProblem(answer)) {
        this.update({ type: "info", info: answer });
        continue;
      }
      if (isNotYours(answer)) return "needsBranch";
      if (isOfKind(answer, "nothing-to-undo")) {
        // Either an earlier Undo has removed the action, or it has just taken effect.
        const isAlreadyRemoved = this.next.info!.injected.length < injectedCount;
        return isAlreadyRemoved ? "done" : "needsBranch";
      }
      this.showRejection(answer);
      return "rejected";
    }
    showToast(step.map(atLineOf).join(", "), "Undone");
    return "done";
  }

  // --- branches ---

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
    return this.openBranch({ tick, ticks: tick + EXTRA_BRANCH_TICKS }, { focus: { suggestions, tab: null } });
  }

  /** Create a branch and navigate to it. Resolves to null if it is rejected, or if another branch is being opened. */
  protected async openBranch(requested: BranchBody, options: BranchOptions = {}): Promise<RunInfo | null> {
    const { focus = {}, start = "waits", onRejected = (problem) => this.showRejection(problem) } = options;
    const { line } = requested;
    if (this.opening) {
      // The same action again is just a double click. A different action is reported in a toast and not by
      // `onRejected`, because a toast stays visible after the branch has opened.
      if (line && String(line) !== String(this.opening.line))
        this.refuse(`The action “${line}” was not added, because Ringscope was still opening a branch. Try again.`);
      return null;
    }
    this.opening = requested;
    try {
      const branch = await this.source.branch(requested);
      if (line) rememberClick(branch.injected.filter(({ tick }) => tick === requested.tick));
      // At full speed the new ticks would be over before they are seen.
      if ((requested.ticks || line) && !branch.speed) await setSpeed(branch.id, NORMAL_SPEED);
      if (start !== "waits") {
        const { model, snapshot, grade } = this;
        const info = await resumeRun(branch.id);
        const awaited =
          start === "playsOut" ? (info.injected.findLast(({ tick }) => tick === info.forked_at) ?? null) : null;
        leaveBranchStart({ model: modelOfBranch(model, info, snapshot, grade), awaited });
      }
      void this.playback.handle({ type: "left" });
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
