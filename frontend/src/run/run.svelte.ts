/**
 * The state of the run that is open on the page. Every view draws from a `Run`, so start reading the dashboard here.
 *
 * 1. A `RunSource` (source.ts) delivers updates, from the server or from a saved file.
 * 2. `Run.update` applies each update to the private model `next`, using `reduce` (runModel.ts).
 * 3. At most once per animation frame, `next` is copied to the reactive `model`.
 * 4. The `$derived` fields compute from `model` what the views show.
 *
 * Views call methods such as `act`, `goTo` and `togglePlay`. The rules for pausing and resuming are in playback.ts.
 *
 * Three terms are used throughout:
 * - *Snapshot* n is the state after n ticks, so its last tick is n - 1. A `tick` parameter is often a snapshot number.
 * - The *cursor* is the number of the snapshot on screen. It either follows the newest snapshot or is *in the past*.
 * - A *branch* is a new run that shares its first ticks with this run. An action in the past creates a branch.
 */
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
  DamageChange,
  FaultAnswer,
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
import { failureSince, isPlayedOut, patienceOf } from "./aftermath";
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
import { groupBy, isRole, defaultRingAttributes, type Track, tracksOf } from "./attributes";
import { leaveBranchStart, modelOfBranch, takeBranchStart } from "./branchStart";
import { type Challenge, challengeOf } from "./challenge";
import { Cursor, NORMAL_SPEED, SPEEDS } from "./cursor.svelte";
import { createDamageCache, type Damage, findKeyToFollow } from "./damage";
import { continuedRun } from "./family";
import { defaultFollowedKey } from "./followedKey";
import { type Headline, headlines } from "./headline";
import { type MarkKind, operationIn, operationsAt, propertiesAt, ticksOf } from "./history";
import { LatestQuery } from "./latestQuery.svelte";
import { cellTable, type Concepts, conceptsOf, restrictTo, withAttributes, withLooks } from "./node";
import { AFTERGLOW_TICKS } from "./operations";
import { blockSizeOf, type PeerAppearance, peerAppearances } from "./peers";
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
import { expectedFailures, nameOfCode, passedChecks } from "./results";
import { isTestPending, scoreOf } from "./score";
import { standings } from "./standings.svelte";
import { statusLines } from "./status";
import { exemptIn, findHarmedKey, reportIn } from "./survival";
import type { OpenSource, RunSource, Topic } from "./source";
import { RunStory } from "./runStory.svelte";
import { servedFiles } from "./servedFiles.svelte";
import { gradeOfReplay, submissionOfReplay } from "./submissions";
import { emptyModel, type ModelUpdate, reduce, type RunModel } from "./runModel";

const NO_KEYS: readonly KeyView[] = [];
const NO_FAULTS: readonly FaultView[] = [];
/** Maximum length of a branch's label. */
const MAX_LABEL_LENGTH = 80;
/** The number of ticks that a branch gets for experiments, even if they go past the end of the original run. */
const EXTRA_BRANCH_TICKS = 500;
const HAS_TEST = /^\s*(CRUD_TEST|SINGLE_FAILURE)/m;
const HAS_MEMBERSHIP_TEST = /^\s*SINGLE_FAILURE/m;
/** Topics that are not available for the replay of a log. */
const SIMULATED_ONLY: readonly Topic[] = ["messages", "why", "consistency"];

/** If more operations than this are active at once, the ring only shows an operation that the user has sent. */
const FEW_OPERATIONS = 2;
/** A run with at most this many ticks has only just started, so `playFromStart` does not rewind it. */
const JUST_STARTED_TICKS = 10;

/** The time that a user who is about to press *Pause* needs to notice that the page has already paused. */
const REACTION_MS = 1200;

/** The HTTP status that stands for a socket command without a response. */
const GATEWAY_TIMEOUT = 504;
const NOT_FOUND = 404;
const CONFLICT = 409;

const isInconsistent = ({ properties }: RunModel): boolean =>
  properties.some(({ name, standing }) => name === "consistency" && standing === "violated");

/** The run that is open on the page: its reactive state at the cursor, and the commands that the user can give. */
export class Run extends Cursor {
  /** The model that the views draw. It lags behind `next` by up to one animation frame. */
  model: RunModel = $state.raw(emptyModel(""));
  /** The selection, the open tab and the filters, which are also stored in the URL. */
  readonly focus: Focus = $state({ ...DEFAULT_FOCUS });

  /** The user's node that the peers run, or null if they run the built-in store. */
  readonly node: NodeInfo | null = $derived(this.model.info?.node ?? null);
  /** The features that this run has, such as a ring or member lists. */
  readonly has: Concepts = $derived(conceptsOf(this.node));
  private readonly snapshot = $derived(this.model.past ?? this.model.live);
  /** The snapshot at the cursor. */
  readonly shown: Snapshot | null = $derived(this.snapshot && restrictTo(this.has, this.snapshot));
  // These are derived separately, so that a frame that leaves them unchanged does not update their dependents.
  readonly keys: readonly KeyView[] = $derived(this.shown?.keys ?? NO_KEYS);
  readonly faults: readonly FaultView[] = $derived(this.shown?.faults ?? NO_FAULTS);
  readonly marks: readonly Mark[] = $derived(this.model.marks);
  readonly properties: readonly PropertyChange[] = $derived(this.model.properties);
  /** The lines that the peers' code has printed. */
  readonly output: readonly PrintedLine[] = $derived(this.model.output);
  private readonly changes = $derived(this.model.attributes);
  private readonly cutOff = $derived(this.model.cutOff);
  /** The history of each attribute of the user's node. */
  readonly tracks: readonly Track[] = $derived(tracksOf(this.changes, this.cutOff));
  /** Whether the user's node defines its own label for the ring. */
  readonly hasLook = $derived(this.shown?.looks.some(({ label }) => label) ?? false);
  /** The name of the attribute that holds a peer's role, such as leader or follower. */
  readonly role: string | undefined = $derived(this.tracks.find(isRole)?.name);
  /** The names of the attributes that are shown beside each peer on the ring. */
  readonly ringAttributes: readonly string[] = $derived(
    this.focus.attributes ?? (this.hasLook ? [] : defaultRingAttributes(this.tracks)),
  );
  readonly cells = $derived(this.shown && cellTable(this.shown, this.tracks));
  /** How to draw each peer at the cursor: in its actual state, or as the selected observer sees it. */
  readonly appearances: readonly PeerAppearance[] = $derived.by(() => {
    const states = peerAppearances(this.shown!, this.observer, this.info!);
    return this.observer === null ? this.withNode(states) : states;
  });
  readonly size = $derived(this.shown?.peers.length ?? 0);
  readonly info: RunInfo | null = $derived(this.model.info);
  /** Whether the run is the read-only replay of a log. */
  readonly isReplay = $derived(this.info?.origin === "log");
  /** Whether the server computes the ticks. In a log replay or a saved run, all snapshots exist from the start. */
  readonly isSimulated = $derived.by(() => !this.isReplay && !this.source.offline);
  /** The kinds of data that the snapshot lacks because it was reconstructed from a log. */
  readonly unknown: ReadonlySet<Unknown> = $derived(new Set(this.shown?.unknown));
  readonly inPast = $derived(this.model.pastTick !== null);
  readonly cursor = $derived(this.model.pastTick ?? this.model.live?.tick ?? 0);
  readonly end = $derived(this.model.live?.tick ?? 0);
  /** Whether the cursor is advancing by itself. Screen readers should then not announce each change. */
  readonly isMoving = $derived.by(() => isMoving(this.situationIn(this.model)));
  /** Whether peers have data on disk that a restart could lose. The built-in store has none before any operation. */
  readonly hasDisks: boolean = $derived.by(() => this.node?.uses_disk ?? this.operations.length > 0);
  /** The client operations as they were at the cursor. For a user's node the quorum is unknown, so it is set to 0. */
  readonly operations: OperationView[] = $derived(
    operationsAt(this.model.operations, this.shown?.tick ?? 0).map((operation) =>
      this.node ? { ...operation, quorum: 0 } : operation,
    ),
  );

  /** Whether the run has finished and the cursor is at its last snapshot. */
  readonly hasEnded = $derived(!this.inPast && this.info?.state === "finished");
  /** Whether the cursor is at the end of a finished simulation. Playing or acting there opens a longer branch. */
  readonly isOver = $derived(this.isSimulated && this.hasEnded);
  /** The length in ticks of the run that would receive an action now: this run, or a longer branch if `isOver`. */
  readonly horizon = $derived((this.info?.ticks ?? 0) + (this.isOver ? EXTRA_BRANCH_TICKS : 0));
  /** If this run continues past the end of an ancestor, that ancestor's final grade, which still counts. */
  keptGrade: RunGrade | null = $state.raw(null);
  /** This run's grade for the snapshot `shown`. A past snapshot and its grade arrive together. */
  private readonly shownGrade = $derived(this.model.past && !this.isReplay ? this.model.pastGrade : this.model.grade);
  private readonly isPastGrade = $derived.by(() => (this.shown?.tick ?? 0) >= (this.keptGrade?.tick ?? Infinity));
  /** The grade whose points count at the cursor. A replayed log has only the grade of the whole log. */
  readonly grade: RunGrade | null = $derived.by(() => (this.isPastGrade ? this.keptGrade : this.shownGrade));
  /** Whether the system has survived the user's faults up to the cursor. It is null before the first such fault. */
  readonly tolerance = $derived(this.shownGrade?.tolerance ?? null);
  /** Every change in the damaged keys, including those after the cursor. */
  readonly damageChanges: readonly DamageChange[] = $derived(this.model.damage);
  private readonly findDamage = createDamageCache();
  /** The keys that are damaged at the cursor. */
  readonly damage: Damage = $derived(
    this.findDamage(this.damageChanges, this.shown?.tick ?? 0, reportIn(this.shownGrade), this.operations),
  );
  /** The progress from 0 to 1 while the server checks the keys in a copy of the run, and else null. */
  readonly auditProgress = $derived(this.shownGrade?.audit_progress ?? null);
  // A string compares by value, so a new grade with the same names does not update the dependents of `exempt`.
  private readonly exemptNames = $derived(exemptIn(this.shownGrade).join(" "));
  /** The names of the properties that are violated at the cursor, but for which the peers are not to blame. */
  readonly exempt: ReadonlySet<string> = $derived(new Set(this.exemptNames.match(/\S+/g)));
  /** Whether the grade has any checks. The scenarios of lessons and of users' nodes rarely have any. */
  readonly isGraded = $derived(scoreOf(this.grade) !== null);
  /** Whether the run is a test of the course. It then has a grade, or a note that explains why it has none. */
  readonly hasTest = $derived(this.isReplay || this.isGraded || HAS_TEST.test(this.info?.scenario ?? ""));
  /** Whether the course grades only the member lists of this run, even if the scenario also has a `CRUD_TEST`. */
  readonly isMembershipTest = $derived(
    Boolean(this.model.grade?.mp1.checks.length) || HAS_MEMBERSHIP_TEST.test(this.info?.scenario ?? ""),
  );
  /** The status of each checked property at the cursor. */
  readonly verdicts = $derived(propertiesAt(this.properties, this.shown?.tick ?? 0, this.node?.workload?.rule));
  /** All operations of the run, including those after the cursor. */
  readonly allOperations = $derived(this.model.operations);
  /** The newest grade of the run, wherever the cursor is. */
  readonly lastGrade = $derived(this.keptGrade ?? this.model.grade);
  /** The transaction numbers of the operations that failed as the course's test requires. */
  readonly expected = $derived(expectedFailures(this.allOperations, this.lastGrade));
  /** The transaction numbers of the operations whose answers violate consistency. */
  readonly wrong: ReadonlySet<number> = $derived.by(
    () => new Set(this.histories.answer?.keys.flatMap(({ wrong }) => wrong)),
  );
  /** Whether consistency is violated, but the list of wrong answers (`wrong`) has not arrived yet. */
  readonly isChecking = $derived.by(() => this.histories.answer === null && isInconsistent(this.model));
  /** The reason why the user cannot inject an action at the cursor, or null if they can. */
  readonly disabledReason: string | null = $derived.by(() => {
    if (this.source.offline) return "This is a saved run, so it is read-only.";
    return this.inPast && !this.isReplay ? null : readOnlyReason(this.info);
  });
  /** Injected actions that a paused run has not executed yet. */
  readonly pendingActions: readonly string[] = $derived.by(() => {
    if (this.inPast || this.info?.state !== "paused") return [];
    return this.info.injected.filter(({ tick }) => tick === this.end).map(({ text }) => text);
  });
  /** This run and all runs related to it by branching, starting with the original run. */
  family: readonly RunInfo[] = $state.raw([]);
  readonly ticks = $derived(Math.max(1, this.info?.ticks ?? 0, this.end));
  /** The reason why the last action or command was rejected, or null if it was accepted. */
  rejection: Problem | null = $state.raw(null);
  /** Short sentences that describe the state at the cursor, the most serious first. */
  readonly headlines: readonly Headline[] = $derived.by(() => {
    const { shown, keys, operations, properties, marks, node, role, expected } = this;
    if (!shown) return [];
    const { isMembershipTest, exempt } = this;
    const grading = {
      expected,
      exempt,
      isMembershipTest,
      awaitsGrade: ({ started }: OperationView) => this.hasTest && isTestPending(this.shownGrade, started),
      isScripted: this.hasTest && !this.tolerance,
      isNarrated: this.hasTest,
      lacking: this.grade?.lacking_evidence,
    };
    return headlines({ shown, keys, operations, properties, marks, node, role, ...grading });
  });
  /** The lines of the status bar: the headlines, led by the result at the cursor. */
  readonly status: readonly Headline[] = $derived.by(() => {
    const { shown, operations, expected, wrong, hasEnded } = this;
    if (!shown) return [];
    // The detail of a verdict names the code. Beside a user's code, the headline does too, to prevent a mix-up.
    const isServing = servedFiles.all?.some(({ node }) => node !== null);
    const needsName = !this.isReplay && (isServing || !this.shownGrade?.verdict?.subject);
    const code = needsName ? nameOfCode(this.info) : "";
    // Only official runs can confirm that C++ passes in the course, so this verdict is limited to "this run".
    const subject = code && this.node?.language === "C++" ? `This run of ${code}` : code;
    const standing = this.node?.language === "C++" ? standings.of(this.node.reference) : null;
    return statusLines({
      hasObstacle: [standing?.next, ...(standing?.warnings ?? [])].some((cause) => cause?.kind === "build"),
      shown,
      operations,
      expected,
      wrong,
      hasEnded,
      subject,
      rows: this.verdicts,
      headlines: this.headlines,
      damage: this.damage,
      grade: this.shownGrade,
      keptGrade: this.isPastGrade ? this.keptGrade : null,
      hasOwnFaults: !this.hasTest && Boolean(this.info?.faults.length),
    });
  });
  /** Whether the verdict at the cursor says that the run has passed. */
  readonly hasPassed = $derived(
    this.status[0]?.tone === "good" && (this.hasEnded || (this.grade !== this.keptGrade && !!passedChecks(this.grade))),
  );
  /** The snapshot to which the page moved the cursor after a user's action caused a failure. */
  private failureShown: number | null = $state(null);
  /** Whether the run is paused at `failureShown`. *Play* then resumes the run instead of replaying it. */
  readonly isPausedAtFailure: boolean = $derived.by(() => this.isAtRest && this.cursor === this.failureShown);
  /** The operation to draw on the ring. It is in progress at the cursor, or has just ended. */
  readonly currentOperation: OperationView | null = $derived.by(() => {
    const recent = this.operations.filter(({ ended }) => ended === null || this.tick - ended <= AFTERGLOW_TICKS);
    if (recent.length > FEW_OPERATIONS) {
      // The run pauses after each operation that the user sends, so these operations are only a few ticks apart.
      const sent = this.info?.injected.at(-1);
      return recent.findLast(({ started }) => started === sent?.tick && !sent.is_fault) ?? null;
    }
    return recent.findLast(({ key }) => key === this.followedKey) ?? recent[0] ?? null;
  });
  /** The selected operation as it was at the cursor. */
  readonly operation: OperationView | null = $derived.by(() => {
    const selected = this.selection;
    if (selected?.type !== "key" || !selected.operation) return null;
    return this.operations.find(({ transaction }) => transaction === selected.operation) ?? null;
  });
  /** The key that the user has selected or has chosen to follow, or null if there is none. */
  readonly pickedKey: string | null = $derived.by(() => {
    const selected = this.selection?.type === "peer" ? this.keyBefore : this.selection;
    return selected?.type === "key" ? selected.key : this.focus.follow;
  });
  /**
   * The key whose copies the ring shows. It is the user's choice, or else a default key. There is no default for a node
   * that defines its own label and has no ring positions.
   */
  readonly followedKey: string | null = $derived(
    this.pickedKey ??
      (this.hasLook && !this.has.positions
        ? null
        : (findKeyToFollow(this.damage, this.operations, this.tick) ??
          findHarmedKey(this.tolerance, this.operations) ??
          this.defaultKey())),
  );
  /** The data needed to draw the ring at the cursor. Read this only after the first snapshot has arrived. */
  readonly moment = $derived.by(() => {
    const { shown, info, operations, properties, expected, wrong, tracks, ringAttributes, damage } = this;
    return { shown: shown!, info: info!, operations, properties, expected, wrong, tracks, ringAttributes, damage };
  });
  /** Called to navigate to a new branch. `focus` holds the parts of the focus that should change there. */
  onBranch: (branch: RunInfo, focus?: Partial<Focus>) => void = () => {};
  /** For a log replay, the number of the submission that the log belongs to. It is null unless there are several. */
  submission: number | null = $state(null);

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
  private askedAt: number | null | undefined;
  /** The selection before a peer was selected. It is restored after an action, so the user sees the key again. */
  private keyBefore: Selection | null = $state.raw(null);
  /** The request for a branch that is in progress, if any. */
  private opening: BranchBody | null = null;
  /** The speed that the user last chose, in ticks per second. */
  private pace = $state(NORMAL_SPEED);
  /** Number of speed changes that the server has not answered yet. */
  private pendingSpeeds = 0;
  /** The newest model. It is copied to `model` in the next animation frame. */
  private next: RunModel;
  private frameRequest = 0;
  private isClosed = false;
  private seeking = false;
  /** The pending request that makes the server compute more ticks, if any. */
  private computing: Promise<void> | null = null;
  /** The snapshot up to which `follow` has requested ticks from the server. */
  private computed = 0;
  private readonly histories = new LatestQuery((query) => this.source.fetch("consistency", query), { interval: 1000 });
  readonly source: RunSource;

  /** Open the run `id` at snapshot `tick`. If `tick` is null, the cursor follows the newest snapshot. */ /** Counts the requests for `info` and its updates from the socket, so that a late response replaces no newer one. */
  private infoVersion = 0;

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

  private defaultKey(): string | null {
    if (!this.isMembershipTest) return defaultFollowedKey(this.operations, this.info?.tested_key ?? null);
    // A membership test crashes peers during its batch of creates. The ring must show the crash, not those keys.
    const byTick = [...groupBy(this.operations, ({ started }) => started).values()];
    return defaultFollowedKey(byTick.filter(({ length }) => length <= FEW_OPERATIONS).flat(), null);
  }

  /** Return the peers' appearances with the attributes, labels and colours of the user's node added. */
  withNode(states: readonly PeerAppearance[]): readonly PeerAppearance[] {
    return withLooks(withAttributes(states, this.shown!, this.tracks, this.ringAttributes), this.shown!);
  }

  /** Return whether `topic` can be fetched for this run. If `query` is given, test that particular query. */
  canAnswer(topic: Topic, query?: string): boolean {
    // Not every node promises consistency. A counter that merges its replicas does not, for example.
    if (topic === "consistency" && this.node && !this.properties.some(({ name }) => name === topic)) return false;
    return this.source.canAnswer(topic, query) && !(this.isReplay && SIMULATED_ONLY.includes(topic));
  }

  // --- selection ---

  /** Return the route to the current view at snapshot `tick`, or at the newest snapshot if `tick` is null. */
  routeAt(tick: number | null): RunRoute {
    return runRoute(this.id, { ...this.focus, observer: this.observer, tick });
  }

  /**
   * Return the route to the current view in the run `other`, at snapshot `tick`.
   *
   * The *Why?* question and the selected operation are dropped, because they may not exist in that run.
   */
  routeIn(other: string, tick: number | null): RunRoute {
    const selection = this.selection?.type === "key" ? { ...this.selection, operation: null } : this.selection;
    return { ...this.routeAt(tick), run: other, why: null, selection };
  }

  get selection(): Selection | null {
    return this.focus.selection;
  }

  set selection(selection: Selection | null) {
    // Without `untrack`, an effect that sets the selection would depend on it, and so trigger itself.
    const before = untrack(() => this.selection);
    if (before?.type !== "peer") this.keyBefore = before;
    this.focus.selection = selection;
    this.focus.inspect = false;
  }

  selectPeer(peer: number | null): void {
    this.selection = peer === null ? null : { type: "peer", peer };
  }

  /** Select a peer to show its contents, without offering actions for it. */
  inspectPeer(peer: number): void {
    this.selectPeer(peer);
    this.focus.inspect = true;
  }

  /** Select a key and, optionally, an operation by its transaction number. A null key clears the selection. */
  selectKey(key: string | null, operation: number | null = null): void {
    this.selection = key === null ? null : { type: "key", key, operation };
  }

  /** The peer whose member list is shown instead of the actual state. It is null if none is chosen or available. */
  get observer(): number | null {
    const requested = this.focus.observer;
    if (requested === null || !this.shown) return requested;
    return this.has.lists && this.shown.peers[requested - 1] && blockSizeOf(this.shown) === 1 ? requested : null;
  }

  set observer(observer: number | null) {
    this.focus.observer = observer;
  }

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
    const isAtStep = this.step !== null && this.stepTick === this.tick;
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
    return this.isSimulated ? (this.info?.speed ?? 0) : this.pace;
  }

  set speed(value: number) {
    this.pace = value;
    if (!this.isSimulated) return;
    this.pendingSpeeds++;
    void this.control("speed", value).finally(() => this.pendingSpeeds--);
  }

  /** The speeds on offer. "fastest" is only available if the server computes the ticks. */
  readonly speeds = $derived.by(() => SPEEDS.filter(([speed]) => speed > 0 || this.isSimulated));

  /** Switch to the next higher (1) or lower (-1) speed. */
  changeSpeed(step: 1 | -1): void {
    // Start from the last requested speed, because key presses may repeat faster than the server responds.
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
    const requested = Math.max(1, Math.round(tick)); // Snapshot 0 is empty.
    if (requested >= (this.next.live?.tick ?? Infinity)) return this.update({ type: "live" });
    this.update({ type: "seek", tick: requested });
    void this.fetchPast();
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

  override goToEnd(): void {
    this.playing = false;
    this.update({ type: "live" });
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
    void this.handle({ type: "hold" });
  }

  /** Resume playback if `hold` has paused it, unless the *Why?* panel is open. */
  release(): void {
    // This is deferred because the caller may be a component that is being destroyed, which sees an outdated focus.
    queueMicrotask(() => this.focus.why === null && void this.handle({ type: "release" }));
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
      isPastGrade: this.keptGrade !== null,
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
  private async fetchGrade(tick: number): Promise<RunGrade | null> {
    return this.isReplay ? null : this.source.fetch("grade", `tick=${tick}`).catch(() => null);
  }

  /** Wait until the snapshot at the cursor has been fetched, and copy it to `model` at once. */
  async catchUp(): Promise<void> {
    while (this.seeking && !this.playing) await new Promise(requestAnimationFrame);
    this.model = this.next;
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
    const stops = stopsAfterAction(this.playback, situation);
    // Close the panels that were used to choose the action, so that its effect is visible.
    const focusAfterAction = {
      why: null,
      selection: selection?.type === "peer" ? this.keyBefore : selection,
    };
    const inBranch = async () =>
      (await this.openBranch(
        { tick, line, ticks: this.lengthOfBranch(tick) },
        focusAfterAction,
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
    Object.assign(focus, focusAfterAction);
    await this.handle({ type: "acted", awaited: stops ? answer.injected.at(-1)! : null });
    return true;
  }

  /** Open and play a branch in which the action `line` is injected at `tick`. Resolves to null if that is rejected. */
  actAt(tick: number, line: string): Promise<RunInfo | null> {
    return this.openBranch({ tick, line, ticks: this.lengthOfBranch(tick) }, {}, "playsOut");
  }

  /** Pause the run. If the action is a fault that was followed by a failure, move the cursor to that failure. */
  private async stopAfter({ tick, is_fault }: ActionInfo): Promise<void> {
    const { grade, info, pastTick } = this.next;
    const failureIn = (grade: RunGrade | null) => (is_fault ? failureSince(tick, grade, !this.keptGrade) : null);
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

  /** Undo the last injected action. If it has already taken effect, open a branch that forks just before it. */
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

  /** Open a paused branch that forks just before the faults of `answer`. It lacks them, and has all other actions. */
  undoFaults({ lines, began }: FaultAnswer): Promise<RunInfo | null> {
    const label = `without ${lines.map((line) => line.replace(/^AT \d+ /, "")).join(", ")}`.slice(0, MAX_LABEL_LENGTH);
    return this.openBranch({ tick: began, label, without: lines, ticks: this.lengthOfBranch(began) });
  }

  /** Create a paused branch at snapshot `tick`, and open it. Resolves to null if that is rejected. */
  branch(tick = this.position, label = ""): Promise<RunInfo | null> {
    return this.openBranch({ tick, label, ticks: this.lengthOfBranch(tick) });
  }

  /**
   * Return the length in ticks for a branch that forks at `tick`, where 0 means as long as this run.
   *
   * A branch near the end is made longer, so that a fault has time to show its effect.
   */
  private lengthOfBranch(tick: number): number {
    return tick < this.info!.ticks && (this.isGraded || tick + 2 * patienceOf(this.info!) < this.info!.ticks)
      ? 0
      : tick + EXTRA_BRANCH_TICKS;
  }

  /** Open a paused branch at snapshot `tick`, and offer `suggestions` there as actions to try. */
  async tryAt(tick: number, suggestions: readonly Suggestion[]): Promise<RunInfo | null> {
    if (tick > this.end) await this.pauseAt(tick);
    return this.openBranch({ tick, ticks: tick + EXTRA_BRANCH_TICKS }, { suggestions, tab: null });
  }

  /** A suggestion for making this run fail. It is null if the run has not passed, or if there is nothing to suggest. */
  readonly challenge = $derived.by(() => {
    const hasGoodVerdict = this.isOver && this.grade?.verdict && this.grade.verdict.outcome !== "failed";
    const isSuccessful = this.hasPassed || (hasGoodVerdict && !this.status.some(({ tone }) => tone === "bad"));
    const hasSurvived = !this.tolerance || (this.tolerance.result === "survived" && !scoreOf(this.grade)?.lost);
    return isSuccessful && hasSurvived && this.isSimulated && !this.keptGrade
      ? challengeOf(this.info!, this.operations, this.grade!)
      : null;
  });

  /** Move the cursor back to the challenge's snapshot, and offer the action that should make the run fail. */
  takeChallenge({ tick, key, suggestion }: Challenge): void {
    Object.assign(this.focus, { suggestions: [suggestion], follow: key, selection: null, tab: null });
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
      // At full speed the new ticks would be over before they are seen.
      if ((requested.ticks || requested.line) && !branch.speed) await setSpeed(branch.id, NORMAL_SPEED);
      if (then !== "waits") {
        const { model, snapshot, shownGrade } = this;
        const info = await resumeRun(branch.id);
        const awaited = then === "playsOut" ? info.injected.at(-1)! : null;
        leaveBranchStart({ model: modelOfBranch(model, info, snapshot, shownGrade), awaited });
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

  private update(message: ModelUpdate, isFetched = false): void {
    if (message.type === "info" && !isFetched) this.infoVersion++;
    const { operations } = this.next;
    this.next = reduce(this.next, message);
    if (operations !== this.next.operations && isInconsistent(this.next))
      this.histories.request(`tick=${this.next.live!.tick}`);
    const { awaited } = this.playback;
    if (
      awaited &&
      (message.type === "frame" || message.type === "grade") &&
      isPlayedOut(awaited, this.next, !this.keptGrade)
    )
      void this.stopAfter(awaited);
    if (this.next.missed) void this.source.watch();
    if (message.type === "linked" && message.link === "live") void this.load();
    if (message.type === "frame" && this.next.pastTick !== null && !this.next.past) void this.fetchPast();
    // A hidden page gets no animation frames, but `next` stays current and is drawn when the page is shown again.
    this.frameRequest ||= requestAnimationFrame(() => {
      this.frameRequest = 0;
      this.model = this.next;
    });
  }

  private async load(): Promise<void> {
    try {
      const version = ++this.infoVersion;
      const info = await this.source.fetch("info");
      if (version === this.infoVersion || !this.next.info) this.update({ type: "info", info }, true);
      if (info.origin === "log") return await this.loadGrading(info);
      void this.loadFamily().then(async () => {
        const ended = continuedRun(info, this.family);
        this.keptGrade = ended && (await fetchTopic(ended.id, "grade").catch(() => null));
      });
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
