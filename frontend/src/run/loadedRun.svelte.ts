/**
 * Keeps the model of a run up to date. This is the second layer of `Run` (run.svelte.ts).
 *
 * 1. A `RunSource` (source.ts) delivers updates, from the server or from a saved file.
 * 2. `update` applies each update to the model `next`, using `reduce` (runModel.ts).
 * 3. At most once per animation frame, `next` is copied to the reactive `model`, from which `ShownRun` derives.
 */
import { showToast } from "../ui/toasts.svelte";
import type { Problem, RunGrade, RunInfo } from "../wire";
import { isProblem, readGrading, ApiError } from "./api";
import { gradeOfReplay, submissionOfReplay } from "./submissions";
import { emptyModel, type ModelUpdate, reduce, type RunModel } from "./runModel";
import { isInconsistent, ShownRun } from "./shownRun.svelte";

/** The HTTP status that stands for a socket command without a response. */
const GATEWAY_TIMEOUT = 504;
const NOT_FOUND = 404;

/** A run whose model follows its source, and which fetches the past snapshot at the cursor. */
export abstract class LoadedRun extends ShownRun {
  /** This run and all runs related to it by branching, starting with the original run. */
  family: readonly RunInfo[] = $state.raw([]);
  /** For a log replay, the number of the submission that the log belongs to. It is null unless there are several. */
  submission: number | null = $state(null);
  /** The reason why the last action or command was rejected, or null if it was accepted. */
  rejection: Problem | null = $state.raw(null);

  /** The newest model. It is copied to `model` in the next animation frame. */
  protected next: RunModel = emptyModel("");
  protected frameRequest = 0;
  protected isClosed = false;
  private seeking = false;
  /** Counts the requests for `info` and its updates from the socket, so that a late response replaces no newer one. */
  private infoVersion = 0;

  /** Called when `next` has got a new frame or a new grade. */
  protected abstract afterProgress(): void;

  // --- the cursor ---

  protected override get position(): number {
    return this.next.pastTick ?? this.next.live?.tick ?? 0;
  }

  seek(tick: number): void {
    const requested = Math.max(1, Math.round(tick)); // Snapshot 0 is empty.
    if (requested >= (this.next.live?.tick ?? Infinity)) return this.update({ type: "live" });
    this.update({ type: "seek", tick: requested });
    void this.fetchPast();
  }

  override goToEnd(): void {
    this.playing = false;
    this.update({ type: "live" });
  }

  /** Fetch the past snapshot at the cursor. If the cursor moves meanwhile, fetch again for its new position. */
  private async fetchPast(): Promise<void> {
    if (this.seeking) return;
    this.seeking = true;
    let requested = -1;
    while (this.next.pastTick !== null && this.next.pastTick !== requested) {
      if (this.next.live && this.next.pastTick >= this.next.live.tick) {
        this.update({ type: "live" }); // A URL may contain a future tick.
        break;
      }
      requested = this.next.pastTick;
      const [answer, grade] = await Promise.all([this.source.seek(requested), this.fetchGrade(requested)]);
      if (isProblem(answer)) {
        this.showRejection(answer);
        this.goToEnd();
      } else this.update({ type: "past", frame: answer, grade });
    }
    this.seeking = false;
  }

  /** Fetch the grade of snapshot `tick`. Resolves to null if that fails, and for a replayed log. */
  protected async fetchGrade(tick: number): Promise<RunGrade | null> {
    return this.isReplay ? null : this.source.fetch("grade", `tick=${tick}`).catch(() => null);
  }

  /** Wait until the snapshot at the cursor has been fetched, and copy it to `model` at once. */
  async catchUp(): Promise<void> {
    while (this.seeking && !this.playing) await new Promise(requestAnimationFrame);
    this.model = this.next;
  }

  protected showRejection(problem: Problem): void {
    // Closing the socket fails the requests that have no answer yet, which is not the server's fault.
    if (this.isClosed && problem.status === GATEWAY_TIMEOUT) return;
    this.rejection = problem;
    showToast(problem.detail || problem.title, "Not done", "bad");
  }

  // --- updates of the model ---

  protected update(message: ModelUpdate, isFetched = false): void {
    if (message.type === "info" && !isFetched) this.infoVersion++;
    const { operations } = this.next;
    this.next = reduce(this.next, message);
    if (operations !== this.next.operations && isInconsistent(this.next))
      this.histories.request(`tick=${this.next.live!.tick}`);
    if (message.type === "frame" || message.type === "grade") this.afterProgress();
    if (this.next.missed) void this.source.watch();
    if (message.type === "linked" && message.link === "live") void this.load();
    if (message.type === "frame" && this.next.pastTick !== null && !this.next.past) void this.fetchPast();
    // A hidden page gets no animation frames, but `next` stays current and is drawn when the page is shown again.
    this.frameRequest ||= requestAnimationFrame(() => {
      this.frameRequest = 0;
      this.model = this.next;
    });
  }

  protected async load(): Promise<void> {
    try {
      const version = ++this.infoVersion;
      const info = await this.source.fetch("info");
      if (version === this.infoVersion || !this.next.info) this.update({ type: "info", info }, true);
      if (info.origin === "log") return await this.loadGrading(info);
      void this.loadFamily();
      // A newer grade may arrive on the socket during this request. It is not sent again, so do not overwrite it.
      const known = this.next.grade;
      const grade = await this.source.fetch("grade");
      if (this.next.grade === known) this.update({ type: "grade", grade });
    } catch (error) {
      if (error instanceof ApiError && error.problem.status === NOT_FOUND)
        this.update({ type: "problem", problem: error.problem });
    }
  }

  /** Reload `family`, the list of runs that are related to this run by branching. */
  async loadFamily(): Promise<void> {
    if (!this.isReplay) this.family = await this.source.fetch("family").catch(() => this.family);
  }

  /** Load the grade of a log replay from the grading of the uploaded logs, if the server still has that grading. */
  private async loadGrading({ id, grading, ticks }: RunInfo): Promise<void> {
    const found = grading === null ? null : await readGrading(grading).catch(() => null);
    const grade = found && gradeOfReplay(found.sets, id, ticks);
    this.submission = found && submissionOfReplay(found.sets, id);
    if (grade) this.update({ type: "grade", grade });
  }
}
