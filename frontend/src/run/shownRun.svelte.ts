/**
 * What the views show of a run: values derived from the model at the cursor, and the user's selection.
 *
 * This is the first layer of `Run`. See run.svelte.ts for the others, and for the terms *snapshot* and *cursor*.
 */
import { untrack } from "svelte";
import { type Focus, DEFAULT_FOCUS, type RunRoute, runRoute, type Selection } from "../routing/routes";
import type {
  DamageChange,
  FaultView,
  KeyView,
  Mark,
  NodeInfo,
  OperationView,
  PrintedLine,
  PropertyChange,
  RunGrade,
  RunInfo,
  Snapshot,
  Unknown,
} from "../wire";
import { readOnlyReason } from "./peerActions";
import { groupBy, isRole, defaultRingAttributes, type Track, tracksOf } from "./attributes";
import { type Challenge, challengeOf } from "./challenge";
import { statesExpectations } from "./confSettings";
import { Cursor } from "./cursor.svelte";
import { createDamageCache, type Damage, findKeyToFollow } from "./damage";
import { expectationsOf, expectationsWith } from "./expectations";
import { defaultFollowedKey } from "./followedKey";
import { type Headline, headlines, isTrouble } from "./headline";
import { type MarkKind, operationsAt, propertiesAt, type PropertyRow, ticksOf } from "./history";
import { LatestQuery } from "./latestQuery.svelte";
import { cellTable, type Concepts, conceptsOf, restrictTo, withAttributes, withLooks } from "./node";
import { AFTERGLOW_TICKS } from "./operations";
import { blockSizeOf, type PeerAppearance, peerAppearances } from "./peers";
import { expectedFailures, nameOfCode } from "./results";
import { findResult, type RunResult, withAdviceAside } from "./runResult";
import { isTestPending, scoreOf } from "./score";
import { statusLines } from "./status";
import { exemptIn, findHarmedKey, isDamageAllowed, reportIn } from "./survival";
import { areTestsLongOver } from "./testHeadline";
import type { RunSource, Topic } from "./source";
import { emptyModel, type RunModel } from "./runModel";

const NO_KEYS: readonly KeyView[] = [];
const NO_FAULTS: readonly FaultView[] = [];
/** The number of ticks that a branch gets for experiments, even if they go past the end of the original run. */
export const EXTRA_BRANCH_TICKS = 500;
const HAS_TEST = /^\s*(CRUD_TEST|SINGLE_FAILURE)/m;
const HAS_MEMBERSHIP_TEST = /^\s*SINGLE_FAILURE/m;
/** Topics that are not available for the replay of a log. */
const SIMULATED_ONLY: readonly Topic[] = ["messages", "why", "consistency"];

const KEY_PROPERTIES = ["replicas", "convergence", "durability", "consistency", "progress"];

/** If more operations than this are active at once, the ring only shows an operation that the user has sent. */
const FEW_OPERATIONS = 2;

export const isInconsistent = ({ properties }: RunModel): boolean =>
  properties.some(({ name, standing }) => name === "consistency" && standing === "violated");

/** The reactive state of a run at the cursor. */
export abstract class ShownRun extends Cursor {
  abstract readonly id: string;
  abstract readonly source: RunSource;

  /** The model that the views draw. It lags behind `LoadedRun.next` by up to one animation frame. */
  model: RunModel = $state.raw(emptyModel(""));
  /** The selection, the open tab and the filters, which are also stored in the URL. */
  readonly focus: Focus = $state({ ...DEFAULT_FOCUS });

  /** The user's node that the peers run, or null if they run the built-in store. */
  readonly node: NodeInfo | null = $derived(this.model.info?.node ?? null);
  /** The features that this run has, such as a ring or member lists. */
  readonly has: Concepts = $derived(conceptsOf(this.node));
  protected readonly snapshot = $derived(this.model.past ?? this.model.live);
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
  /** Whether the member lists come from lines of a log, which show neither heartbeats nor suspicions. */
  readonly hasLoggedLists = $derived(this.unknown.has("ages") || (this.node?.lists === "node" && this.node.writes_log));
  readonly inPast = $derived(this.model.pastTick !== null);
  readonly cursor = $derived(this.model.pastTick ?? this.model.live?.tick ?? 0);
  readonly end = $derived(this.model.live?.tick ?? 0);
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
  /** The grade of the snapshot `shown`, which arrives with it. A replayed log has only the grade of the whole log. */
  readonly grade: RunGrade | null = $derived(
    this.model.past && !this.isReplay ? this.model.pastGrade : this.model.grade,
  );
  /** Whether the system has survived the user's faults up to the cursor. It is null before the first such fault. */
  readonly tolerance = $derived(this.grade?.tolerance ?? null);
  /** Every change in the damaged keys, including those after the cursor. */
  readonly damageChanges: readonly DamageChange[] = $derived(this.model.damage);
  private readonly findDamage = createDamageCache();
  /** The keys that are damaged at the cursor. */
  readonly damage: Damage = $derived(
    this.findDamage(this.damageChanges, this.shown?.tick ?? 0, reportIn(this.grade), this.operations),
  );
  /** The progress from 0 to 1 while the server checks the keys in a copy of the run, and else null. */
  readonly auditProgress = $derived(this.grade?.audit_progress ?? null);
  // A string compares by value, so a new grade with the same names does not update the dependents of `exempt`.
  private readonly exemptNames = $derived.by(() => {
    // No fault excuses a guarantee that an expectation requires.
    const required = expectationsWith(this.grade, false).map(({ expectation }) => expectation!.guarantee);
    return exemptIn(this.grade)
      .filter((name) => !required.includes(name))
      .join(" ");
  });
  /** Whether damage and violated guarantees are amber instead of red, because only the expectations decide. */
  readonly isDamageAllowed = $derived(isDamageAllowed(this.grade));
  /** The names of the properties that are violated at the cursor, but for which the peers are not to blame. */
  readonly exempt: ReadonlySet<string> = $derived(new Set(this.exemptNames.match(/\S+/g)));
  /** Whether the grade has any checks. The scenarios of lessons and of users' nodes rarely have any. */
  readonly isGraded = $derived(scoreOf(this.grade) !== null);
  /** Whether the scenario has `EXPECT` lines. Until the first grade arrives, its text decides, to lay out the page. */
  readonly hasExpectations = $derived(
    this.model.grade ? expectationsOf(this.model.grade).length > 0 : statesExpectations(this.info?.scenario ?? ""),
  );
  /** Whether the run is a test. It then has a grade, or a note that explains why it has none. */
  readonly hasTest = $derived(
    this.isReplay || this.isGraded || this.hasExpectations || HAS_TEST.test(this.info?.scenario ?? ""),
  );
  /** Whether the course grades only the member lists of this run, even if the scenario also has a `CRUD_TEST`. */
  readonly isMembershipTest = $derived(
    Boolean(this.model.grade?.mp1.checks.length) || HAS_MEMBERSHIP_TEST.test(this.info?.scenario ?? ""),
  );
  /** The status of each checked property at the cursor. */
  readonly verdicts = $derived(propertiesAt(this.properties, this.shown?.tick ?? 0, this.node?.workload?.rule));
  /** Those `verdicts` that concern the run. A run without operations cannot test the guarantees about keys. */
  readonly guarantees = $derived.by(() => {
    if (this.allOperations.length || this.info?.tested_key) return this.verdicts;
    const isIdle = ({ name, isUntested }: PropertyRow) =>
      isUntested && KEY_PROPERTIES.includes(name) && !this.grade?.lacking_evidence.includes(name);
    return this.verdicts.filter((row) => !isIdle(row));
  });
  /** All operations of the run, including those after the cursor. */
  readonly allOperations = $derived(this.model.operations);
  /** The newest grade of the run, wherever the cursor is. */
  readonly lastGrade = $derived(this.model.grade);
  /** The transaction numbers of the operations that failed as a test requires. */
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
    if (this.model.link === "lost" && !this.isReplay) return "There is no connection to the server.";
    return this.inPast && !this.isReplay ? null : readOnlyReason(this.info);
  });
  /** Injected actions that a paused run has not executed yet. */
  readonly pendingActions: readonly string[] = $derived.by(() => {
    if (this.inPast || this.info?.state !== "paused") return [];
    return this.info.injected.filter(({ tick }) => tick === this.end).map(({ text }) => text);
  });
  readonly ticks = $derived(Math.max(1, this.info?.ticks ?? 0, this.end));
  /** Short sentences that describe the state at the cursor, the most serious first. */
  readonly headlines: readonly Headline[] = $derived.by(() => {
    const { shown, keys, operations, properties, marks, node, role, expected } = this;
    if (!shown) return [];
    const { isMembershipTest, exempt } = this;
    const grading = {
      expected,
      exempt,
      isMembershipTest,
      awaitsGrade: ({ started }: OperationView) => this.hasTest && isTestPending(this.grade, started),
      isScripted: this.hasTest && !this.tolerance,
      isNarrated: this.hasTest,
    };
    return headlines({ shown, keys, operations, properties, marks, node, role, ...grading });
  });
  /** A fault that would make the run fail from the cursor on, or null if there is none that the user can add. */
  private readonly lethalFault: Challenge | null = $derived.by(() => {
    // A lost key fails no test that has expectations, unless one of them is about that key.
    if (!this.isSimulated || this.hasExpectations) return null;
    return challengeOf(this.info!, this.shown!, this.followedKey);
  });
  /** The server's result if the cursor is at the end of the run, and otherwise null. A replayed log has none. */
  readonly result: RunResult | null = $derived.by(() => {
    const result = this.hasEnded ? findResult(this.grade, this.verdicts, this.headlines) : null;
    // The advice after a failed expectation is to ask *Why?*, which the banner offers.
    if (result && this.grade!.verdict!.cause === "expectation") return withAdviceAside(result);
    if (result?.outcome !== "passed") return result;
    // The advice after a survival is to try another fault, which "Now make it fail" offers.
    const cause = this.grade!.verdict!.cause;
    return this.lethalFault && (cause === "survived" || cause === "excused") ? withAdviceAside(result) : result;
  });
  /** The status lines for the banner, with the leading line first. */
  readonly status: readonly Headline[] = $derived.by(() => {
    const { shown, operations, headlines, damage, grade, result, hasEnded } = this;
    if (!shown) return [];
    const code = this.isReplay ? "" : nameOfCode(this.info);
    // Only official runs can confirm the points of C++, so the sentence is limited to "this run".
    const subject = code && this.node?.language === "C++" ? `This run of ${code}` : code;
    const rows = this.verdicts;
    return statusLines({ shown, operations, rows, headlines, damage, grade, result, hasEnded, subject });
  });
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
  readonly followedKey: string | null = $derived.by(() => this.pickedKey ?? this.findKeyToShow());
  /** The data needed to draw the ring at the cursor. Read this only after the first snapshot has arrived. */
  readonly moment = $derived.by(() => {
    const { shown, info, operations, properties, expected, wrong, tracks, ringAttributes, damage } = this;
    return { shown: shown!, info: info!, operations, properties, expected, wrong, tracks, ringAttributes, damage };
  });
  /** A suggestion for making this run fail. It is null unless the run has passed, or has full points and no problem. */
  readonly challenge = $derived.by(() => {
    if (this.status.some(({ tone }) => tone === "bad")) return null;
    if (this.hasEnded) return this.result?.outcome === "passed" ? this.lethalFault : null;
    const score = scoreOf(this.grade);
    const hasSurvived = !this.tolerance || this.tolerance.result === "survived";
    if (!score || score.won < score.max) return null;
    const isQuiet = hasSurvived && !this.status.some(isTrouble) && areTestsLongOver(this.grade!, this.tick);
    return isQuiet ? this.lethalFault : null;
  });

  /** The selection before a peer was selected. It is restored after an action, so the user sees the key again. */
  protected keyBefore: Selection | null = $state.raw(null);
  /** Fetches the operations whose answers violate consistency. */
  protected readonly histories = new LatestQuery((query) => this.source.fetch("consistency", query), {
    interval: 1000,
  });

  protected ticksOf(kind: MarkKind): number[] {
    return ticksOf(kind, this.marks, this.lastGrade);
  }

  private findKeyToShow(): string | null {
    if (this.hasLook && !this.has.positions) return null;
    return (
      findKeyToFollow(this.damage, this.operations, this.tick) ??
      findHarmedKey(this.tolerance, this.operations) ??
      this.defaultKey()
    );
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
    const isAvailable = this.has.lists && this.shown.peers[requested - 1] && blockSizeOf(this.shown) === 1;
    return isAvailable ? requested : null;
  }

  set observer(observer: number | null) {
    this.focus.observer = observer;
  }
}
