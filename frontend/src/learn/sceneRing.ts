/** Chooses what the ring shows in a scene: the emphasised peers, the copies of the key, the faults and the messages. */
import { EMPTY_RING, type RingContent } from "../ring/ringContent";
import { type FollowedKey, followKey } from "../run/followedKey";
import { filterMessages, rowsOf } from "../run/messageRows";
import { IN_FLIGHT, roleOf } from "../run/messages";
import { isUp, type PeerAppearance, peerAppearances, sideAppearances } from "../run/peers";
import { groupsOf } from "../run/split";
import type { FaultView, MessageView, OperationTrace } from "../wire";
import { highlightsOf } from "./scene";
import { findRequestLines, noteOf } from "./sceneNotes";
import { isOnSide, type Scene } from "./sceneSubject";

/** If the selected peer sends more messages than this in one tick, they get no labels. */
const MAX_LABELLED_MESSAGES = 2;
/** The kinds of the built-in protocol's messages that get a label. */
const JOIN_OR_GOODBYE = /^(join-|goodbye)/;

/** The active faults, except for a partition, which has its own rings. */
interface SceneFaults {
  readonly all: readonly FaultView[];
  /** The faults of particular links, which are drawn across the ring. */
  readonly onLinks: readonly FaultView[];
  /** The fault that the centre shows instead of the ring, or null. */
  readonly central: FaultView | null;
}

export interface SceneRing {
  readonly content: RingContent;
  /** The peers to emphasise. The others are faded, unless this is empty. */
  readonly highlighted: readonly number[];
  /** The operation's coordinator, or else the single peer that the scene is about, or null. */
  readonly selected: number | null;
  readonly faults: SceneFaults;
}

export function composeRing(scene: Scene): SceneRing {
  const { run, shown, subject } = scene;
  const involved = new Set(listInvolved(scene));
  // If the scene is about how all members see one peer, no peer is faded.
  const isAboutAllMembers = scene.newcomer !== null || (scene.detection !== null && !scene.key);
  const highlighted = isAboutAllMembers ? new Set<number>() : involved;
  const faults = classifyFaults(scene);
  const selected = findSelected(scene, faults);
  const content: RingContent = {
    ...EMPTY_RING,
    tick: shown.tick,
    node: run.node,
    peers: shown.peers,
    appearances: appearancesOf(scene, highlighted),
    faults: faults.all.filter((fault) => fault !== faults.central),
    messages: findMessages(scene, involved, faults),
    labelled: selected === null ? [] : labelMessages(scene, selected),
    followed: findFollowedKey(scene),
    path: subject.kind === "operation" ? (subject.operation.path ?? []) : [],
  };
  return { content, highlighted: [...highlighted], selected, faults };
}

const traceOf = ({ subject }: Scene): OperationTrace | null => (subject.kind === "operation" ? subject.trace : null);

/** Return whether the scene is only about the peers and their links, so that gossip and faults do not distract. */
function isAboutGroup({ step, subject, newcomer }: Scene): boolean {
  // The step's operation may start later, or on another side. It is then not the subject.
  if (highlightsOf(step, "operation").length) return false;
  return subject.kind === "group" || newcomer !== null;
}

// --- peers ---

function listInvolved({ subject, victims, namedPeers, holders }: Scene): number[] {
  if (subject.kind !== "operation") return [...victims, ...namedPeers, ...holders];
  const { operations, operation, trace } = subject;
  return [
    ...operations.map(({ coordinator }) => coordinator),
    ...(trace ?? operation).replicas,
    ...(operation.path ?? []).map(({ target }) => target),
  ];
}

function appearancesOf(scene: Scene, highlighted: ReadonlySet<number>): PeerAppearance[] {
  const { run, shown, side } = scene;
  const states = side ? sideAppearances(shown, side, run.info!) : peerAppearances(shown, null, run.info!);
  return run.withNode(states).map((appearance, i) => {
    const peer = i + 1;
    const requestLines = findRequestLines(scene, peer);
    const isBystander = highlighted.size > 0 && !highlighted.has(peer) && !appearance.hasLook;
    return {
      // This side cannot see the attributes of a peer on another side.
      ...(isOnSide(scene, peer) ? appearance : states[i]!),
      ...(requestLines && { attributes: requestLines }),
      note: noteOf(scene, peer, appearance),
      isFaded: appearance.isFaded || isBystander,
    };
  });
}

function findSelected(scene: Scene, faults: SceneFaults): number | null {
  const { subject, namedPeers, victims } = scene;
  if (subject.kind === "operation") return subject.operation.coordinator;
  const healthy = namedPeers.filter((peer) => !victims.includes(peer));
  const candidates = healthy.length ? healthy : listBridges(scene, faults);
  return candidates.length === 1 ? candidates[0]! : null;
}

/** Return the members that reach all others while some links are cut. */
function listBridges(scene: Scene, { onLinks }: SceneFaults): number[] {
  if (!isAboutGroup(scene) || scene.side) return [];
  const cuts = onLinks.filter(({ does }) => does === "cuts").flatMap(({ links }) => links);
  // An empty list of sources or targets stands for all peers.
  const affectsAllPeers = cuts.some(({ sources, targets }) => !sources.length || !targets.length);
  if (!cuts.length || affectsAllPeers) return [];
  const affected = new Set(cuts.flatMap(({ sources, targets }) => [...sources, ...targets]));
  return scene.members.filter((peer) => !affected.has(peer));
}

// --- the key ---

/** Return the scene's key with the replicas, copies and repairs to draw, or null if the scene has no key. */
function findFollowedKey(scene: Scene): FollowedKey | null {
  const { run, shown, key, side, namedPeers } = scene;
  const whole = key && followKey(key.key, shown, run.operations);
  if (!whole) return null;
  const trace = traceOf(scene);
  const copies = whole.copies.filter(({ peer, state }) => {
    if (!isOnSide(scene, peer) || state === "gone") return false;
    return state !== "missing" || namedPeers.includes(peer);
  });
  // The arc includes a crashed replica that still gets requests. It includes a new replica once that has a copy or is
  // named.
  const onArc = whole.copies
    .filter((copy) => copy.state === "gone" || (whole.replicas.includes(copy.peer) && copies.includes(copy)))
    .map(({ peer }) => peer);
  return {
    ...whole,
    replicas: side ? [] : (trace?.replicas ?? onArc),
    copies: showsValues(scene, copies) ? copies : [],
    repairs: trace ? [] : whole.repairs.filter(({ target }) => isOnSide(scene, target)),
  };
}

/** An operation's answers or a node's own labels replace the values, unless a lesson needs both. */
function showsValues(scene: Scene, copies: FollowedKey["copies"]): boolean {
  const { run, subject, isLesson, isNarrow } = scene;
  if (!traceOf(scene) && !run.hasLook) return true;
  const hasSucceeded = subject.kind === "operation" && subject.operation.outcome === "success";
  const areValuesObvious = hasSucceeded && copies.every(({ state }) => state === "newest");
  const areValuesLeftToTable = isNarrow && Boolean(run.cells);
  return isLesson && run.has.ring && !areValuesObvious && !areValuesLeftToTable;
}

// --- faults and messages ---

function classifyFaults(scene: Scene): SceneFaults {
  const { run, shown, side, subject, victims } = scene;
  const isPartition = ({ does, links }: FaultView) => does === "cuts" && groupsOf(links, run.size) !== null;
  const all = side ? run.faults.filter((fault) => !isPartition(fault)) : run.faults;
  const onLinks = all.filter(
    ({ peers, links }) => !peers.length && links.some(({ sources, targets }) => sources.length || targets.length),
  );
  const isCentreFree = subject.kind === "group" && isAboutGroup(scene) && !onLinks.length;
  // A partition or a crash matters more than any other fault.
  const hasWorseEvent = side !== null || victims.some((peer) => !isUp(shown.peers[peer - 1]!));
  const central = isCentreFree && !hasWorseEvent ? (all.at(-1) ?? null) : null;
  return { all, onLinks, central };
}

/**
 * Return the messages to draw: gossip, or those of a user's node. Returns null if messages would distract.
 *
 * If any peers are `involved`, only their messages are drawn.
 */
function findMessages(scene: Scene, involved: ReadonlySet<number>, { onLinks }: SceneFaults): MessageView | null {
  const { run, shown } = scene;
  const needsNodeMessages = run.node !== null && !traceOf(scene);
  if (!isAboutGroup(scene) && !needsNodeMessages) return null;
  const hasCutLinks = onLinks.some(({ does }) => does === "cuts");
  return filterMessages(shown.messages, ({ kind, source, target, fate }) => {
    if (!run.node && roleOf(kind) !== "gossip") return false;
    // A cut link is drawn itself, so the messages that it stops would only hide it.
    if (hasCutLinks && fate !== IN_FLIGHT) return false;
    const isOfInterest = !involved.size || involved.has(source) || involved.has(target);
    return isOfInterest && isOnSide(scene, source);
  });
}

/** Return arrows for the join, goodbye or user-defined messages that `sender` has just sent. Only lessons have them. */
function labelMessages({ run, shown, subject, isLesson, isNarrow }: Scene, sender: number): RingContent["labelled"] {
  if (!isLesson || run.node?.ring_size) return [];
  // An operation in progress needs the space, and on a narrow screen so does one that has ended.
  if (subject.kind === "operation" && (subject.operation.ended === null || isNarrow)) return [];
  const getsLabel = (kind: string) => (run.node ? run.node.messages.includes(kind) : JOIN_OR_GOODBYE.test(kind));
  const sent = rowsOf(shown.messages).filter(
    ({ kind, source, fate }) => source === sender && fate === IN_FLIGHT && getsLabel(kind),
  );
  if (sent.length > MAX_LABELLED_MESSAGES) return [];
  return sent.map(({ source, target, kind }) => ({ source, target, text: kind }));
}
