/** The open run: its model, drawn at most once per animation frame, and the actions of the user. */
import { untrack } from "svelte";
import {
  type Focus,
  DEFAULT_FOCUS,
  type RunRoute,
  runRoute,
  type Selection,
  snapshotAfter,
  type Suggestion,
} from "../routing/routes";
import { showToast } from "../ui/toasts.svelte";
import type {
  ActionInfo,
  BranchBody,
  FaultView,
  KeyView,
  Mark,
  NodeInfo,
  OperationView,
  PrintedLine,
  Problem,
  PropertyChange,
  RunGrade,
  RunInfo,
  Snapshot,
  Unknown,
} from "../wire";
import { patienceOf, settledAt } from "./aftermath";
import { readOnlyReason } from "./peerActions";
import {
  fetchTopic,
  isNotYours,
  isOfKind,
  isProblem,
  problem,
  readGrading,
  resumeRun,
  setSpeed,
  ApiError,
} from "./api";
import { isRole, tellingNames, type Track, tracksOf } from "./attributes";
import { leaveBranchStart, modelOfBranch, takeBranchStart } from "./branchStart";
import { type Challenge, challengeOf } from "./challenge";
import { Cursor, NORMAL, SPEEDS } from "./cursor.svelte";
import { continuedRun } from "./family";
import { usualKey } from "./followedKey";
import { type Headline, headlines } from "./headline";
import { type MarkKind, operationIn, operationsAt, propertiesAt, ticksOf } from "./history";
import { LatestQuery } from "./latestQuery.svelte";
import { cellTable, type Concepts, conceptsOf, restrictTo, withAttributes, withLooks } from "./node";
import { AFTERGLOW } from "./operations";
import { blockOf, type PeerAppearance, peerAppearances } from "./peers";
import {
  actsInBranch,
  type Command,
  type Control,
  isMoving,
  type PlaybackEvent,
  type Situation,
  stopsAfterAction,
  transition,
  UNTOUCHED,
} from "./playback";
import { expectedFailures, failedChecks, failureSince, passedChecks, scoreOf, verdictOf, withVerdict } from "./results";
import type { OpenSource, RunSource, Topic } from "./source";
import { RunStory } from "./runStory.svelte";
import { servedFiles } from "./servedFiles.svelte";
import { gradeOfReplay, submissionOfReplay } from "./submissions";
import { emptyModel, type ModelUpdate, reduce, type RunModel } from "./runModel";

const NO_KEYS: readonly KeyView[] = [];
const NO_FAULTS: readonly FaultView[] = [];
/** Maximum length of a branch's label. */
const MAX_LABEL_LENGTH = 80;
/** Ticks that a person gets to try things out, also past the end of a run. */
const MORE_TICKS = 500;
const HAS_TEST = /^\s*(CRUD_TEST|SINGLE_FAILURE)/m;
const HAS_MEMBERSHIP_TEST = /^\s*SINGLE_FAILURE/m;
/** Topics that are not available for the replay of a log. */
const SIMULATED_ONLY: readonly Topic[] = ["messages", "why", "consistency"];

/** Of more operations at once than these, the ring shows only one that a person has sent. */
const FEW_OPERATIONS = 2;
/** A run that is not further than this when it is opened to be played is simply joined. */
const JUST_BEGUN = 10;

/** A person who reaches for *Pause* needs so long to see that the page has paused by itself. */
const REACTION_MS = 1200;

/** Status of a command on the socket that got no answer. */
const GATEWAY_TIMEOUT = 504;

const isInconsistent = ({ properties }: RunModel): boolean =>
  properties.some(({ name, standing }) => name === "consistency" && standing === "violated");

export class Run extends Cursor {
  model: RunModel = $state.raw(emptyModel(""));
  /** Selection, tab and filters, as the URL holds them. */
  readonly focus: Focus = $state({ ...DEFAULT_FOCUS });

  /** The user's node that the peers run; null: our store. */
  readonly node: NodeInfo | null = $derived(this.model.info?.node ?? null);
  readonly has: Concepts = $derived(conceptsOf(this.node));
  private readonly snapshot = $derived(this.model.past ?? this.model.live);
  /** The snapshot at the cursor. */
  readonly shown: Snapshot | null = $derived(this.snapshot && restrictTo(this.has, this.snapshot));
  // Derived values of their own, so that a frame without changes in them does not update what depends on them.
  readonly keys: readonly KeyView[] = $derived(this.shown?.keys ?? NO_KEYS);
  readonly faults: readonly FaultView[] = $derived(this.shown?.faults ?? NO_FAULTS);
  readonly marks: readonly Mark[] = $derived(this.model.marks);
  readonly properties: readonly PropertyChange[] = $derived(this.model.properties);
  /** What the code of the peers has printed. */
  readonly output: readonly PrintedLine[] = $derived(this.model.output);
  private readonly changes = $derived(this.model.attributes);
  private readonly cutOff = $derived(this.model.cutOff);
  /** The attributes of the node over time. */
  readonly tracks: readonly Track[] = $derived(tracksOf(this.changes, this.cutOff));
  /** The node chooses its own label. */
  readonly hasLook = $derived(this.shown?.looks.some(({ label }) => label) ?? false);
  /** Name of the one that is the role of a peer, and of those on the ring. */
  readonly role: string | undefined = $derived(this.tracks.find(isRole)?.name);
  readonly ringAttributes: readonly string[] = $derived(
    this.focus.attributes ?? (this.hasLook ? [] : tellingNames(this.tracks)),
  );
  readonly cells = $derived(this.shown && cellTable(this.shown, this.tracks));
  /** The peers at the cursor: their actual state, or the local view of the observer. */
  readonly appearances: readonly PeerAppearance[] = $derived.by(() => {
    const states = peerAppearances(this.shown!, this.observer, this.info!);
    return this.observer === null ? this.withNode(states) : states;
  });
  readonly size = $derived(this.shown?.peers.length ?? 0);
  readonly info: RunInfo | null = $derived(this.model.info);
  /** The run is the replay of a log, which is read-only. */
  readonly isReplay = $derived(this.info?.origin === "log");
  /** The server simulates the run, at its own speed. false: all snapshots exist, as in a replay. */
  readonly isSimulated = $derived.by(() => !this.isReplay && !this.source.offline);
  /** What the snapshot of a log lacks. */
  readonly unknown: ReadonlySet<Unknown> = $derived(new Set(this.shown?.unknown));
  readonly inPast = $derived(this.model.pastTick !== null);
  readonly cursor = $derived(this.model.pastTick ?? this.model.live?.tick ?? 0);
  readonly end = $derived(this.model.live?.tick ?? 0);
  /** The snapshot changes without the user's doing, so screen readers should not announce each change. */
  readonly isMoving = $derived.by(() => isMoving(this.situationIn(this.model)));
  /** Whether peers have a disk to lose. The built-in store writes nothing before the first operation. */
  readonly hasDisks: boolean = $derived.by(() => this.node?.uses_disk ?? this.operations.length > 0);
  /** As of the cursor. The quorum of a user's node is not known, whatever the scenario says. */
  readonly operations: OperationView[] = $derived(
    operationsAt(this.model.operations, this.shown?.tick ?? 0).map((one) => (this.node ? { ...one, quorum: 0 } : one)),
  );

  /** The cursor is at the end of the scenario. */
  readonly hasEnded = $derived(!this.inPast && this.info?.state === "finished");
  /** Whatever a person does there goes on in a longer branch. */
  readonly isOver = $derived(this.isSimulated && this.hasEnded);
  /** The length of the run in which an action at the cursor takes effect. */
  readonly horizon = $derived((this.info?.ticks ?? 0) + (this.isOver ? MORE_TICKS : 0));
  /** The final grade of the run past whose end this one goes on. */
  keptGrade: RunGrade | null = $state.raw(null);
  /** The grade at the cursor, or the last one received; see its `tick`. */
  readonly grade: RunGrade | null = $derived.by(() => {
    if (this.keptGrade && this.cursor >= this.keptGrade.tick) return this.keptGrade;
    return this.inPast && !this.isReplay && !this.isAtFailedCheck
      ? (this.grades.answer ?? this.model.grade)
      : this.model.grade;
  });
  /** The rubrics have checks for its scenario; those of lessons and of nodes rarely do. */
  readonly isGraded = $derived(scoreOf(this.grade) !== null);
  /** It has a grade, or a note on why not. */
  readonly hasTest = $derived(this.isReplay || this.isGraded || HAS_TEST.test(this.info?.scenario ?? ""));
  /** The course grades only its member lists, even if the scenario also has a `CRUD_TEST`. */
  readonly isMembershipTest = $derived(
    Boolean(this.model.grade?.mp1.checks.length) || HAS_MEMBERSHIP_TEST.test(this.info?.scenario ?? ""),
  );
  /** The verdicts of the properties at the cursor. */
  readonly verdicts = $derived(propertiesAt(this.properties, this.shown?.tick ?? 0, this.node?.workload?.rule));
  /** All operations and the grade of the whole run, whatever the cursor shows. */
  readonly allOperations = $derived(this.model.operations);
  readonly lastGrade = $derived(this.keptGrade ?? this.model.grade);
  /** See `Judged`. */
  readonly expected = $derived(expectedFailures(this.allOperations, this.lastGrade));
  readonly wrong: ReadonlySet<number> = $derived.by(
    () => new Set(this.histories.answer?.keys.flatMap(({ wrong }) => wrong)),
  );
  /** Some answers are wrong, and `wrong` does not know yet which. */
  readonly isChecking = $derived.by(() => this.histories.answer === null && isInconsistent(this.model));
  /** Why no action can be injected at the cursor; null: it can. In the past it creates a branch. */
  readonly disabledReason: string | null = $derived.by(() => {
    if (this.source.offline) return "This is a saved run: it is read-only.";
    return this.inPast && !this.isReplay ? null : readOnlyReason(this.info);
  });
  /** Injected actions that a paused run has not executed yet. */
  readonly pendingActions: readonly string[] = $derived.by(() => {
    if (this.inPast || this.info?.state !== "paused") return [];
    return this.info.injected.filter(({ tick }) => tick === this.end).map(({ text }) => text);
  });
  /** This run and all that share a branch with it, the first one first. */
  family: readonly RunInfo[] = $state.raw([]);
  readonly ticks = $derived(Math.max(1, this.info?.ticks ?? 0, this.end));
  /** Why the last action was rejected; null: it was not. */
  rejection: Problem | null = $state.raw(null);
  /** The state at the cursor, the worst first. */
  readonly headlines: readonly Headline[] = $derived.by(() => {
    const { shown, keys, operations, properties, marks, node, role, expected } = this;
    const lacking = this.grade?.lacking_evidence;
    const { isMembershipTest } = this;
    return shown
      ? headlines({ shown, keys, operations, properties, marks, node, role, expected, isMembershipTest, lacking })
      : [];
  });
  /** The headlines with the verdict so far: at the end the final one, before it what the checks have decided. */
  readonly status: readonly Headline[] = $derived.by(() => {
    // While a user's code is served, a verdict must not be taken for that of other code.
    const isServing = !this.isReplay && servedFiles.all?.some(({ node }) => node !== null);
    const code = isServing ? (this.node?.source ?? "The built-in store") : "";
    // One run does not show that C++ would pass in the course; its confirmation does.
    const whose = code && this.node?.language === "C++" ? `This run of ${code}` : code;
    // The verdict is about the whole run, so it is left out where it would belie the points that were kept.
    const own = this.model.grade;
    if (this.hasEnded && (!this.keptGrade || scoreOf(own)?.won === scoreOf(this.keptGrade)?.won))
      return withVerdict(verdictOf(own, this.operations, this, this.verdicts, whose), this.headlines);
    if (this.grade === this.keptGrade) return this.headlines;
    // In the past, the grade of a later tick stands in until that of the cursor has arrived.
    const hasPassed =
      this.grade && this.grade.tick <= this.cursor && this.headlines.every(({ tone }) => tone !== "bad");
    return withVerdict(
      failedChecks(this.grade, this.isAtFailedCheck && this.inPast) ??
        (hasPassed ? passedChecks(this.grade, whose) : null),
      this.headlines,
    );
  });
  /** The verdict at the cursor is that the run has passed. */
  readonly hasPassed = $derived(
    this.status[0]?.tone === "good" && (this.hasEnded || (this.grade !== this.keptGrade && !!passedChecks(this.grade))),
  );
  /** The snapshot to which the cursor went when an action made a check fail. */
  private failureShown: number | null = $state(null);
  /** Time has stopped there. The course may decide the check later, so the grade looks ahead. */
  readonly isAtFailedCheck: boolean = $derived.by(() => this.isAtRest && this.cursor === this.failureShown);
  /** The operation that is under way at the cursor, or has just ended. */
  readonly currentOperation: OperationView | null = $derived.by(() => {
    const recent = this.operations.filter(({ ended }) => ended === null || this.tick - ended <= AFTERGLOW);
    if (recent.length > FEW_OPERATIONS) {
      // Time stops after each operation that a person sends, so these follow each other closely.
      const sent = this.info?.injected.at(-1);
      return recent.findLast(({ started }) => started === sent?.tick && !sent.is_fault) ?? null;
    }
    return recent.findLast(({ key }) => key === this.followedKey) ?? recent[0] ?? null;
  });
  /** The selected operation, as of the cursor. */
  readonly operation: OperationView | null = $derived.by(() => {
    const one = this.selection;
    if (one?.type !== "key" || !one.operation) return null;
    return this.operations.find(({ transaction }) => transaction === one.operation) ?? null;
  });
  /** The key that a person has selected or picked; null: none. */
  readonly pickedKey: string | null = $derived.by(() => {
    const one = this.selection?.type === "peer" ? this.keyBefore : this.selection;
    return one?.type === "key" ? one.key : this.focus.follow;
  });
  /** The key that the ring follows. A node with a look of its own shows what matters, so none is followed unasked. */
  readonly followedKey: string | null = $derived(
    this.pickedKey ??
      (this.hasLook && !this.has.positions
        ? null
        : usualKey(this.operations, this.isMembershipTest ? null : (this.info?.tested_key ?? null))),
  );
  /** What the picture of the cursor needs, once there is a snapshot. */
  readonly moment = $derived.by(() => {
    const { shown, info, operations, properties, expected, wrong, tracks, ringAttributes } = this;
    return { shown: shown!, info: info!, operations, properties, expected, wrong, tracks, ringAttributes };
  });
  /** Opens a new branch; `focus`: what is to differ there. */
  onBranch: (branch: RunInfo, focus?: Partial<Focus>) => void = () => {};
  /** Of a replay: number of its submission, if there are several. */
  submission: number | null = $state(null);

  readonly story: RunStory;
  /** The explanation for the open question of *Why?*. */
  readonly why = new LatestQuery((question, signal) => this.source.fetch("why", question, signal), { clears: true });
  /** Index of the step of that explanation that the user has opened. */
  step: number | null = $state(null);
  /** The tick to which that has moved the cursor. */
  private stepTick = 0;
  /** The explanation has moved the cursor to its deciding moment, or a link has named the tick. */
  isMomentShown: boolean;

  /** A plain field, since a component that is being destroyed would read an old value of a state. */
  private playback = UNTOUCHED;
  private shownPlayback = $state.raw(UNTOUCHED);
  /** Time stands still while a person chooses an action. */
  readonly isHeld = $derived(this.shownPlayback.held !== null);
  /** The page has paused the run, because all that followed from an action is over. */
  readonly isAtRest = $derived(this.shownPlayback.hasPlayedOut && this.info?.state === "paused");
  readonly hasJustStopped = $derived(this.shownPlayback.hasJustStopped);
  /** The cursor when *Why?* was asked; null: at the newest snapshot; undefined: a link has asked. */
  private askedAt: number | null | undefined;
  /** The key that was selected before the peer: whoever crashes its replicas one by one wants to see it again. */
  private keyBefore: Selection | null = $state.raw(null);
  /** The branch that is being opened. */
  private opening: BranchBody | null = null;
  private pace = $state(NORMAL);
  /** Number of speed changes that the server has not answered yet. */
  private pendingSpeeds = 0;
  private next: RunModel;
  private frameRequest = 0;
  private isClosed = false;
  private seeking = false;
  private computing: Promise<void> | null = null;
  /** Ticks that are computed or requested. */
  private computed = 0;
  private readonly grades = new LatestQuery((query) => this.source.fetch("grade", query), {
    interval: 120,
    cacheSize: 400,
  });
  private readonly histories = new LatestQuery((query) => this.source.fetch("consistency", query), { interval: 1000 });
  readonly source: RunSource;

  /** `tick`: number of the snapshot to show; null: follow the run. */
  constructor(
    readonly id: string,
    tick: number | null,
    open: OpenSource,
  ) {
    super();
    const start = takeBranchStart(id);
    this.next = start?.model ?? emptyModel(id);
    this.playback = { ...UNTOUCHED, awaited: start?.awaited ?? null };
    if (tick !== null) this.next = reduce(this.next, { type: "seek", tick });
    this.model = this.next;
    this.source = open((message) => this.update(message));
    this.story = new RunStory(this.source);
    this.isMomentShown = tick !== null;
    if (tick !== null) this.grades.request(`tick=${tick}`);
    void this.load();
  }

  close(): void {
    this.isClosed = true;
    void this.handle({ type: "left" });
    cancelAnimationFrame(this.frameRequest);
    this.story.close();
    this.playing = false;
    this.grades.close();
    this.histories.close();
    this.why.close();
    this.source.close();
  }

  /** Add to the appearances of the peers what their node shows. */
  withNode(states: readonly PeerAppearance[]): readonly PeerAppearance[] {
    return withLooks(withAttributes(states, this.shown!, this.tracks, this.ringAttributes), this.shown!);
  }

  /** Whether a topic is available, or exactly this `query` of it. */
  canAnswer(topic: Topic, query?: string): boolean {
    // Not every node promises it: a counter that merges does not.
    if (topic === "consistency" && this.node && !this.properties.some(({ name }) => name === topic)) return false;
    return this.source.canAnswer(topic, query) && !(this.isReplay && SIMULATED_ONLY.includes(topic));
  }

  // --- selection ---

  /** Return the route to the same selection at another snapshot; null: the newest. */
  routeAt(tick: number | null): RunRoute {
    return runRoute(this.id, { ...this.focus, observer: this.observer, tick });
  }

  /** Return the route to the same view of another run, which may lack what a question or an operation's number means. */
  routeIn(other: string, tick: number | null): RunRoute {
    const selection = this.selection?.type === "key" ? { ...this.selection, operation: null } : this.selection;
    return { ...this.routeAt(tick), run: other, why: null, selection };
  }

  get selection(): Selection | null {
    return this.focus.selection;
  }

  set selection(selection: Selection | null) {
    const before = untrack(() => this.selection); // else an effect that selects would depend on itself
    if (before?.type !== "peer") this.keyBefore = before;
    this.focus.selection = selection;
    this.focus.inspect = false;
  }

  selectPeer(peer: number | null): void {
    this.selection = peer === null ? null : { type: "peer", peer };
  }

  /** Select a peer to show what it holds, without offering its actions. */
  inspectPeer(peer: number): void {
    this.selectPeer(peer);
    this.focus.inspect = true;
  }

  /** Select a key and an operation on it. */
  selectKey(key: string | null, operation: number | null = null): void {
    this.selection = key === null ? null : { type: "key", key, operation };
  }

  /** The peer whose local view is shown; null: the actual state, also if that peer does not exist. */
  get observer(): number | null {
    const wanted = this.focus.observer;
    if (wanted === null || !this.shown) return wanted;
    return this.has.lists && this.shown.peers[wanted - 1] && blockOf(this.shown) === 1 ? wanted : null;
  }

  set observer(observer: number | null) {
    this.focus.observer = observer;
  }

  /** Open a question of *Why?*, and select the operation that it is about. The answer then moves the cursor to the deciding moment. */
  askWhy(question: string | null): void {
    this.isMomentShown = false;
    if (this.focus.why === null) this.askedAt = this.next.pastTick;
    this.focus.why = question;
    const about = operationIn(question);
    const key = this.model.operations.find(({ transaction }) => transaction === about)?.key;
    if (key !== undefined) this.selectKey(key, about);
  }

  /** Close the explanation. If it has moved the cursor, that goes back to where the question was asked. Time goes on. */
  closeWhy(): void {
    const isAtStep = this.step !== null && this.stepTick === this.tick;
    this.focus.why = null;
    if (isAtStep && this.askedAt === null) this.goToEnd();
    else if (isAtStep && this.askedAt) this.goTo(this.askedAt);
    this.release();
  }

  /** Open a step of the explanation; the cursor moves to `tick`, by default that of the step. */
  openStep(step: number, tick?: number): void {
    const found = this.why.answer?.steps[step];
    if (!found) return;
    this.isMomentShown = true;
    this.step = step;
    this.stepTick = tick ?? found.tick;
    this.goToMark(this.stepTick);
  }

  // --- time ---

  /** Ticks per second, see `SPEEDS`. All viewers of a simulated run share it. */
  get speed(): number {
    return this.isSimulated ? (this.info?.speed ?? 0) : this.pace;
  }

  set speed(value: number) {
    this.pace = value;
    if (!this.isSimulated) return;
    this.pendingSpeeds++;
    void this.control("speed", value).finally(() => this.pendingSpeeds--);
  }

  /** Existing snapshots have no "fastest". */
  readonly speeds = $derived.by(() => SPEEDS.filter(([speed]) => speed > 0 || this.isSimulated));

  /** Select the next higher (1) or lower (-1) speed. Counts from the last requested one: keys may repeat faster than answers arrive. */
  changeSpeed(step: 1 | -1): void {
    const now = this.pendingSpeeds || !this.isSimulated ? this.pace : this.next.info?.speed;
    const next = this.speeds[this.speeds.findIndex(([speed]) => speed === now) + step];
    if (next) this.speed = next[0];
  }

  protected override get position(): number {
    return this.next.pastTick ?? this.next.live?.tick ?? 0;
  }

  protected ticksOf(kind: MarkKind): number[] {
    return ticksOf(kind, this.marks, this.lastGrade);
  }

  seek(tick: number): void {
    const wanted = Math.max(1, Math.round(tick)); // snapshot 0 is empty
    if (wanted >= (this.next.live?.tick ?? Infinity)) return this.update({ type: "live" });
    this.update({ type: "seek", tick: wanted });
    if (!this.isReplay) this.grades.request(`tick=${wanted}`);
    void this.fetchPast();
  }

  /** Play from the first tick: the ticks that are computed already as a replay, and then the run itself. */
  playFromStart(): void {
    if (this.end <= JUST_BEGUN) {
      if (this.info?.state === "paused") void this.control("resume");
      return;
    }
    this.seek(1);
    this.play(this.speed || NORMAL);
  }

  override goTo(tick: number): void {
    void this.handle({ type: "moved" });
    super.goTo(tick);
  }

  override goToEnd(): void {
    this.playing = false;
    this.update({ type: "live" });
  }

  override skipToEnd(): void {
    void this.handle({ type: "skip" });
  }

  /** At the end of a paused run, a step forward computes more ticks. */
  override move(ticks: number): void {
    if (ticks < 0 || this.next.pastTick !== null) return super.move(ticks);
    this.playing = false;
    if (this.info?.state === "paused") void this.control("step", ticks);
  }

  /** In the past, replay; at the end, pause or resume the run, or go on past its end. */
  override togglePlay(): void {
    if (this.isAtFailedCheck && !this.hasJustStopped) this.goToEnd();
    void this.handle({ type: "toggle" });
  }

  /** Stop time while a person chooses an action, so that it takes effect in the tick that they see. */
  hold(): void {
    void this.handle({ type: "hold" });
  }

  /** Let time go on, if `hold` has stopped it and no explanation is open. */
  release(): void {
    // Later, since the caller may be a component that is being destroyed, and would see an old focus.
    queueMicrotask(() => this.focus.why === null && void this.handle({ type: "release" }));
  }

  /** Leave the run as it is from now on: every action creates a branch. */
  beGuest(): void {
    this.playback = { ...this.playback, isGuest: true };
  }

  private situationIn({ info, pastTick }: RunModel): Situation {
    return {
      state: info?.state,
      inPast: pastTick !== null,
      isReplaying: this.playing,
      isSimulated: this.isSimulated,
      isPastGrade: this.keptGrade !== null,
      isFastest: !info?.speed,
    };
  }

  /** Carry out what `transition` makes of an event. A command waits only for a request before it. */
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
    slowDown: () => this.control("speed", NORMAL),
    finish: () => this.control("step", this.info!.ticks),
    replay: () => this.play(this.speed || NORMAL),
    stopReplay: () => void (this.playing = false),
    rewind: () => this.seek(0),
    freezeView: () => this.seek(this.position - 1),
    followLive: () => this.goToEnd(),
    // The run that has ended stays as it is, with its grade, id and log.
    goOnPastEnd: () => this.openBranch({ tick: this.position, ticks: this.position + MORE_TICKS }, {}, "plays"),
    branch: () => this.openBranch({ tick: this.position }, { story: this.focus.story }),
    branchAndPlay: () => this.openBranch({ tick: this.position }, { story: this.focus.story }, "plays"),
  };

  /** Pause at a snapshot, which may have to be computed first. */
  async pauseAt(tick: number): Promise<void> {
    this.playing = false;
    await this.computing;
    this.follow(tick);
    await this.computing;
  }

  /** Show the end of a tick. If the run has not come that far, compute it, and pause there. */
  goAheadTo(tick: number): void {
    if (tick >= this.ticks - 1 && this.isSimulated) return this.skipToEnd();
    if (snapshotAfter(tick) <= this.end || !this.isSimulated) return this.goToMark(tick);
    // A run that is playing may be a few ticks further than the page knows, and so pause too late.
    void this.pauseAt(snapshotAfter(tick)).then(() => this.goToMark(tick));
  }

  protected override follow(due: number): void {
    // Steps count from the end of the run, which only the first frame tells.
    if (this.isSimulated && !this.next.live) return;
    const known = Math.max(this.computed, this.next.live?.tick ?? 0);
    if (due < known || !this.isSimulated) return this.seek(due);
    if (this.next.pastTick !== null) this.update({ type: "live" });
    if (due === known || this.computing) return;
    this.computed = due;
    this.computing = this.control("step", due - known).finally(() => (this.computing = null));
  }

  /** Fetch the requested past snapshot: one request at a time, then the latest one. */
  private async fetchPast(): Promise<void> {
    if (this.seeking) return;
    this.seeking = true;
    let requested = -1;
    while (this.next.pastTick !== null && this.next.pastTick !== requested) {
      if (this.next.live && this.next.pastTick >= this.next.live.tick) {
        this.update({ type: "live" }); // a URL may contain a future tick
        break;
      }
      requested = this.next.pastTick;
      const answer = await this.source.seek(requested);
      if (isProblem(answer)) {
        this.showRejection(answer);
        this.goToEnd();
      } else this.update({ type: "past", frame: answer });
    }
    this.seeking = false;
  }

  /** Wait until the snapshot at the cursor is shown; after a move, the one from before stays for a moment. */
  async catchUp(): Promise<void> {
    while (this.seeking && !this.playing) await new Promise(requestAnimationFrame);
    this.model = this.next;
  }

  // --- actions ---

  async control(control: Control, value: number | null = null): Promise<void> {
    void this.handle({ type: "sent", control });
    const answer = await this.source.control(control, value);
    if (!isProblem(answer)) return this.update({ type: "info", info: answer });
    // The run has reached its end before the command arrived, so there is nothing left to play.
    if (isOfKind(answer, "ended")) return;
    if (!isNotYours(answer)) return this.showRejection(answer);
    await this.handle({ type: "refused", control });
  }

  /**
   * Inject an action at the cursor, and let time run, so that it shows at once. Returns whether it was accepted.
   *
   * `line`: a timeline line without `AT <tick>`, or several for one tick.
   * A run that stood still stops again when the consequences are over.
   * `onRejected` tells of a line that the server does not accept; by default a toast does.
   */
  async act(
    line: string | readonly string[],
    onRejected = (problem: Problem) => this.showRejection(problem),
  ): Promise<boolean> {
    this.rejection = null;
    if (this.disabledReason) {
      this.showRejection(problem(409, "Not done", this.disabledReason));
      return false;
    }
    const { position: tick, focus, selection } = this;
    const situation = this.situationIn(this.next);
    const stops = stopsAfterAction(this.playback, situation);
    // What served to choose the action makes room for the parts that show its effect.
    const watching = {
      why: null,
      panel: focus.panel === "faults" ? null : focus.panel,
      selection: selection?.type === "peer" ? this.keyBefore : selection,
    };
    const inBranch = async () =>
      (await this.openBranch(
        { tick, line, ticks: this.lengthOfBranch(tick) },
        watching,
        stops ? "playsOut" : "plays",
        onRejected,
      )) !== null;
    if (actsInBranch(this.playback, situation)) return inBranch();
    const answer = await this.source.act(line);
    if (isProblem(answer)) {
      // The run may have reached its end after the tick that the user saw.
      if (isNotYours(answer) || isOfKind(answer, "ended")) return inBranch();
      onRejected(answer);
      return false;
    }
    this.update({ type: "info", info: answer });
    Object.assign(focus, watching);
    await this.handle({ type: "acted", awaited: stops ? answer.injected.at(-1)! : null });
    return true;
  }

  /** Play a branch in which `line` takes effect at an earlier `tick`. */
  actAt(tick: number, line: string): Promise<RunInfo | null> {
    return this.openBranch({ tick, line, ticks: this.lengthOfBranch(tick) }, {}, "playsOut");
  }

  /**
   * Whether what followed from an action has been seen: the answer to an operation; after a fault a failed check, or
   * else recovery and the whole grade.
   */
  private isPlayedOut({ tick, is_fault }: ActionInfo): boolean {
    const { live, info, operations, properties, grade } = this.next;
    if (!live || !info) return false;
    if (!is_fault)
      return live.tick > tick + 1 && operations.every(({ started, ended }) => started < tick || ended !== null);
    if (!this.keptGrade && grade && grade.tick <= live.tick && failureSince(tick, grade, operations) !== null)
      return true;
    const awaitsChecks = !this.keptGrade && (scoreOf(grade)?.open ?? 0) > 0;
    return !awaitsChecks && settledAt(tick, properties, patienceOf(info), live.tick) !== null;
  }

  /** Pause, and show the tick at which a check has failed, if one has. */
  private async stopAfter({ tick, is_fault }: ActionInfo): Promise<void> {
    const { grade, operations, info, pastTick } = this.next;
    const failure = is_fault && !this.keptGrade ? failureSince(tick, grade, operations) : null;
    if (info?.state !== "running") return;
    await this.handle({ type: "playedOut" });
    this.failureShown = failure === null ? null : snapshotAfter(failure);
    // A cursor that a person has placed stays there.
    if (this.failureShown !== null && pastTick === null && this.next.pastTick === null) this.seek(this.failureShown);
  }

  /** Undo the last injected action: remove it if it is pending, else create a branch without it. */
  async undo(): Promise<void> {
    const last = this.info?.injected.at(-1);
    if (!last || !this.isSimulated) return;
    const { actions, injected } = this.info!;
    if (this.pendingActions.length) {
      const answer = await this.source.undo();
      if (!isProblem(answer)) {
        this.update({ type: "info", info: answer });
        return showToast(actions.at(-1)!, "Undone");
      }
      if (!isOfKind(answer, "nothing-to-undo")) return this.showRejection(answer);
      // Either an earlier Undo has removed the action, or it has just taken effect and needs a branch.
      if (this.next.info!.injected.length < injected.length) return;
    }
    const undone = injected.filter(({ tick }) => tick === last.tick).map(({ text }) => text);
    await this.branch(last.tick, `without ${undone.join(", ")}`.slice(0, MAX_LABEL_LENGTH));
  }

  /** Create a paused branch at snapshot `tick`, and open it; null if it was rejected. */
  branch(tick = this.position, label = ""): Promise<RunInfo | null> {
    return this.openBranch({ tick, label, ticks: this.lengthOfBranch(tick) });
  }

  /** 0: as long as this run. Near its end, a branch gets the ticks that a fault needs to show its effect. */
  private lengthOfBranch(tick: number): number {
    return tick < this.info!.ticks && (this.isGraded || tick + 2 * patienceOf(this.info!) < this.info!.ticks)
      ? 0
      : tick + MORE_TICKS;
  }

  /** Open a paused branch at snapshot `tick`, in which the workbench suggests actions. */
  async tryAt(tick: number, suggestions: readonly Suggestion[]): Promise<RunInfo | null> {
    if (tick > this.end) await this.pauseAt(tick);
    return this.openBranch({ tick, ticks: tick + MORE_TICKS }, { suggestions, tab: null });
  }

  /** How the run can be made to fail; null: it has not passed, or no way is known. */
  readonly challenge = $derived.by(() => {
    const isDecided = this.grade !== null && !scoreOf(this.grade)?.open;
    const isWell = this.hasPassed || (this.isOver && isDecided && !this.status.some(({ tone }) => tone === "bad"));
    return isWell && this.isSimulated && !this.keptGrade ? challengeOf(this.info!, this.operations, this.grade!) : null;
  });

  /** Go back to where the run can be made to fail, and suggest how. */
  takeChallenge({ tick, key, suggestion }: Challenge): void {
    Object.assign(this.focus, { suggestions: [suggestion], follow: key, selection: null, tab: null });
    this.goTo(tick);
  }

  /** Inject the next suggestion, and play. */
  async followSuggestion(): Promise<void> {
    const all = this.focus.suggestions;
    this.focus.suggestions = all.slice(1); // first, since the action may open a branch
    if (!(await this.act(all[0]!.line))) this.focus.suggestions = all;
  }

  /** `then`: the branch waits, plays, or plays until the consequences of its action are over. */
  private async openBranch(
    wanted: BranchBody,
    focus: Partial<Focus> = {},
    then: "waits" | "plays" | "playsOut" = "waits",
    onRejected = (problem: Problem) => this.showRejection(problem),
  ): Promise<RunInfo | null> {
    if (this.opening) {
      // The same action again is a double click. Another gets a toast, which outlasts this page, unlike `onRejected`.
      if (wanted.line && String(wanted.line) !== String(this.opening.line))
        this.showRejection(problem(409, "Not done", `A branch was just being opened. Try “${wanted.line}” again.`));
      return null;
    }
    this.opening = wanted;
    try {
      const branch = await this.source.branch(wanted);
      // At full speed the new ticks would be over before they are seen.
      if ((wanted.ticks || wanted.line) && !branch.speed) await setSpeed(branch.id, NORMAL);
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

  private showRejection(problem: Problem): void {
    // Closing the socket fails the requests that have no answer yet, which is not the server's fault.
    if (this.isClosed && problem.status === GATEWAY_TIMEOUT) return;
    this.rejection = problem;
    showToast(problem.detail || problem.title, "Not done", "bad");
  }

  // --- updates of the model ---

  private update(message: ModelUpdate): void {
    const { operations } = this.next;
    this.next = reduce(this.next, message);
    if (operations !== this.next.operations && isInconsistent(this.next))
      this.histories.request(`tick=${this.next.live!.tick}`);
    const { awaited } = this.playback;
    if (awaited && (message.type === "frame" || message.type === "grade") && this.isPlayedOut(awaited))
      void this.stopAfter(awaited);
    if (this.next.missed) void this.source.watch();
    if (message.type === "linked" && message.link === "live") void this.load();
    if (message.type === "frame" && this.next.pastTick !== null && !this.next.past) void this.fetchPast();
    // A hidden page gets no animation frames; its model is up to date when it is shown again.
    this.frameRequest ||= requestAnimationFrame(() => {
      this.frameRequest = 0;
      this.model = this.next;
    });
  }

  private async load(): Promise<void> {
    try {
      const info = await this.source.fetch("info");
      this.update({ type: "info", info });
      if (info.origin === "log") return await this.loadGrading(info);
      void this.loadFamily().then(async () => {
        const ended = continuedRun(info, this.family);
        this.keptGrade = ended && (await fetchTopic(ended.id, "grade").catch(() => null));
      });
      // The socket may overtake this answer, and sends no grade a second time.
      const known = this.next.grade;
      const grade = await this.source.fetch("grade");
      if (this.next.grade === known) this.update({ type: "grade", grade });
    } catch (error) {
      if (error instanceof ApiError && error.problem.status === 404)
        this.update({ type: "problem", problem: error.problem });
    }
  }

  /** Reload the list of branches. */
  async loadFamily(): Promise<void> {
    if (!this.isReplay) this.family = await this.source.fetch("family").catch(() => this.family);
  }

  /** Load the grade of a replay from its grading, if the server still has it. */
  private async loadGrading({ id, grading, ticks }: RunInfo): Promise<void> {
    const found = grading === null ? null : await readGrading(grading).catch(() => null);
    const grade = found && gradeOfReplay(found.sets, id, ticks);
    this.submission = found && submissionOfReplay(found.sets, id);
    if (grade) this.update({ type: "grade", grade });
  }
}
