/**
 * Finds out what a scene of a story or lesson is about.
 *
 * A step only names peers, keys, operations and panels. `readScene` looks them up in the snapshot, and chooses one
 * `Subject`. From its result, sceneFigure.ts makes the number in the centre, and sceneRing.ts makes the ring.
 */
import { LARGE } from "../ring/ringLayout";
import { type Detection, findDetection } from "../run/detection";
import { ageOf, isUp } from "../run/peers";
import { repliesOf } from "../run/replies";
import type { Run } from "../run/run.svelte";
import {
  type KeyView,
  type LessonStep,
  NOT_LISTED,
  type OperationTrace,
  type OperationView,
  type PeerView,
  type Snapshot,
} from "../wire";
import { highlightsOf } from "./scene";

/** A peer counts as a newcomer for this many ticks. */
const NEW_TICKS = 15;
/** If more operations than this start in one tick, only their number is shown. */
const MAX_SINGLE_OPERATIONS = 8;

/** The step to draw, and where it is drawn. */
export interface SceneSetting {
  /** The run, whose first snapshot must have arrived. */
  readonly run: Run;
  readonly step: LessonStep;
  /** The peers on this side of a partition, or null if there is no partition. */
  readonly side: readonly number[] | null;
  /** True for a lesson, and false for a story, whose picture has fewer details. */
  readonly isLesson: boolean;
  /** Whether the screen is narrow. The ring then omits details, such as values that a node's table already shows. */
  readonly isNarrow: boolean;
}

/** The peers and the key that appear in a scene. */
interface Cast extends SceneSetting {
  readonly shown: Snapshot;
  /** The peers that the step highlights. */
  readonly namedPeers: readonly number[];
  /** The named peers that are down or suspected. */
  readonly victims: readonly number[];
  /** The members on this side, without the victims. */
  readonly members: readonly number[];
  /** The key of the operation, or else the key that the step highlights. */
  readonly key: KeyView | null;
  /** The peers on this side that have a copy of `key`, whether new or old. */
  readonly holders: readonly number[];
}

export interface OperationSubject {
  readonly kind: "operation";
  /** The highlighted operations that are coordinated on this side. */
  readonly operations: readonly OperationView[];
  /** The first of `operations`. The centre has space for only one. */
  readonly operation: OperationView;
  /** The messages and answers of `operation`, or null if it is not drawn as a request to its replicas. */
  readonly trace: OperationTrace | null;
}

/** The main topic of a scene. If several kinds apply, the first in this list is chosen. */
export type Subject =
  | OperationSubject
  // Many operations that started in one tick.
  | { readonly kind: "batch"; readonly operations: readonly OperationView[] }
  // The members are noticing that the victims have crashed.
  | { readonly kind: "detection"; readonly detection: Detection }
  // The members are adding a new peer to their lists.
  | { readonly kind: "newcomer"; readonly peer: number }
  // Members suspect all victims, although these may be running.
  | { readonly kind: "suspicion"; readonly suspectingCount: number }
  // The step highlights the view of the member lists.
  | { readonly kind: "memberLists" }
  | { readonly kind: "key" }
  // Only the peers and their links.
  | { readonly kind: "group" };

/** A scene at one snapshot. `detection` and `newcomer` affect the peers' notes even if they are not the subject. */
export interface Scene extends Cast {
  readonly subject: Subject;
  /** Which members have noticed the victims' crashes. It is null in a scene about an operation. */
  readonly detection: Detection | null;
  /** The first named peer, if it has just started. It is null in a scene about an operation or a key. */
  readonly newcomer: PeerView | null;
}

export const isOnSide = ({ side }: SceneSetting, peer: number): boolean => side === null || side.includes(peer);

export function readScene(setting: SceneSetting): Scene {
  const transactions = highlightsOf(setting.step, "operation");
  const operations = setting.run.operations.filter(
    ({ transaction, coordinator }) => transactions.includes(String(transaction)) && isOnSide(setting, coordinator),
  );
  const operation = operations[0];
  const cast = readCast(setting, operation?.key ?? highlightsOf(setting.step, "key")[0]);
  if (operation) {
    const subject: Subject = { kind: "operation", operations, operation, trace: findTrace(cast, operation) };
    return { ...cast, subject, detection: null, newcomer: null };
  }
  const detection = findVictimsDetection(cast);
  const newcomer = findNewcomer(cast);
  return { ...cast, subject: chooseSubject(cast, detection, newcomer), detection, newcomer };
}

function readCast(setting: SceneSetting, keyName: string | undefined): Cast {
  const { run, step } = setting;
  const shown = run.shown!;
  const namedPeers = highlightsOf(step, "peer").map(Number);
  const victims = namedPeers.filter((peer) => {
    const view = shown.peers[peer - 1];
    return view && (!isUp(view) || view.suspected_by > 0);
  });
  const members = shown.peers
    .filter(({ peer, state }) => state === "member" && isOnSide(setting, peer) && !victims.includes(peer))
    .map(({ peer }) => peer);
  // The replay of a log does not contain the copies.
  const knownKeys = run.unknown.has("keys") ? [] : run.keys;
  const key = knownKeys.find((view) => view.key === keyName) ?? null;
  const holders = key ? [...key.holders, ...key.stale].filter((peer) => isOnSide(setting, peer)) : [];
  return { ...setting, shown, namedPeers, victims, members, key, holders };
}

/** Return the subject of a scene that has no operation. */
function chooseSubject(cast: Cast, detection: Detection | null, newcomer: PeerView | null): Subject {
  const batch = listBatch(cast);
  if (batch.length) return { kind: "batch", operations: batch };
  // A key gives way to the detection only while members suspect the victims.
  if (detection && (!cast.key || detection.suspecting)) return { kind: "detection", detection };
  if (newcomer) return { kind: "newcomer", peer: newcomer.peer };
  const suspectingCount = detection ? 0 : countSuspecting(cast);
  if (suspectingCount) return { kind: "suspicion", suspectingCount };
  if (highlightsOf(cast.step, "view").includes("members")) return { kind: "memberLists" };
  return { kind: cast.key ? "key" : "group" };
}

function findTrace({ run, step, shown }: Cast, operation: OperationView): OperationTrace | null {
  const trace = step.asked.find(({ transaction }) => transaction === operation.transaction);
  const goesToReplicas = run.has.ring && !operation.path?.length;
  if (!trace || !goesToReplicas) return null;
  if (!run.node || !operation.tallies) return trace;
  // For users' code, the trace shows what each replica did with its copy. That may differ from its reply.
  const answers = repliesOf(operation)
    .filter(({ delivery }) => delivery === "arrived")
    .map(({ peer, vote }) => ({ tick: shown.tick - 1, peer, ok: vote !== "no" }));
  return { ...trace, answers };
}

/** Return the operations of the last tick in which many started, if the step highlights the panel of operations. */
function listBatch({ run, step }: Cast): OperationView[] {
  if (!highlightsOf(step, "panel").includes("operations")) return [];
  // The operations are sorted by their first tick.
  const last = run.operations.findLast(({ started }, i, all) => all[i - MAX_SINGLE_OPERATIONS]?.started === started);
  return run.operations.filter(({ started }) => started === last?.started);
}

/** Return which members have noticed the victims' crashes, or null unless all victims have crashed. */
function findVictimsDetection({ run, shown, side, victims }: Cast): Detection | null {
  const views = victims.map((peer) => shown.peers[peer - 1]!);
  const haveCrashed = views.length > 0 && views.every(({ state }) => state === "failed");
  if (!haveCrashed || side || !run.has.lists) return null;
  if (run.size <= LARGE) return findDetection(shown, views, run.info!);
  // In a large group, the step names only some of the peers that crashed in one tick, so we add the others.
  const crashedTogether = shown.peers.filter(({ state, since }) => state === "failed" && since === views[0]!.since);
  return findDetection(shown, crashedTogether, run.info!);
}

function findNewcomer({ run, shown, side, isLesson, key, namedPeers, members }: Cast): PeerView | null {
  const teachesMembership = isLesson && run.has.lists && !key && !side;
  if (!teachesMembership || !namedPeers.length) return null;
  const view = shown.peers[namedPeers[0]! - 1];
  if (!view || !isUp(view)) return null;
  const isNew = shown.tick - view.since <= NEW_TICKS;
  const hasGroupToJoin = members.some((member) => member !== view.peer);
  return isNew && hasGroupToJoin ? view : null;
}

/** Return the number of members that suspect all victims, or 0 if there are no victims. */
function countSuspecting(cast: Cast): number {
  const { run, shown, victims, members } = cast;
  if (!victims.length) return 0;
  // Snapshots of large groups do not contain all member lists, so we estimate from the least suspected victim.
  if (run.size > LARGE) return Math.min(...victims.map((peer) => shown.peers[peer - 1]!.suspected_by));
  return members.filter((member) => victimsSuspectedBy(cast, member).length === victims.length).length;
}

/** Return the victims that `observer` suspects. The group must not be large. */
export function victimsSuspectedBy({ run, shown, victims }: Cast, observer: number): number[] {
  return victims.filter((victim) => {
    const age = ageOf(shown, observer, victim);
    return age !== NOT_LISTED && age > run.info!.t_fail;
  });
}
