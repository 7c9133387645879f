/**
 * Decides what is written and marked beside each peer of a ring, and lays out the peers.
 *
 * The attributes come first, because the size of the ring depends on their length. `layoutPeers` does the rest. In a
 * large cluster few peers have a text or a mark, so these are kept in maps by peer number.
 */
import type { PeerAppearance } from "../run/peers";
import { repliesOf } from "../run/replies";
import { ON_DISCS } from "./faultShapes";
import {
  CLIENT_MARK,
  DIFFERS_MARK,
  faultMark,
  initialMark,
  isStopped,
  type PeerMark,
  rankMark,
  voteMark,
} from "./peerMarks";
import { hasLooks, isRemote, type RingContent, type RingInput, selectedPeerOf } from "./ringContent";
import { type PeerLabel, placeLabels } from "./peerLabels";
import { LARGE, layoutNodes, MAX_HIGHLIGHTED, type RingGeometry, type RingNode } from "./ringLayout";

/** The attribute lines to write next to a peer, by peer number. */
export type Attributes = ReadonlyMap<number, readonly string[]>;

export interface PeerLayer {
  /** The position and size of each peer. */
  readonly nodes: readonly RingNode[];
  /** How to draw each peer. Unlike in the ring's content, the peers that are not involved are faded. */
  readonly appearances: readonly PeerAppearance[];
  readonly labels: readonly PeerLabel[];
  /** The small round marks next to a peer, by peer number. The most important peers come first. */
  readonly marks: ReadonlyMap<number, readonly PeerMark[]>;
  /** The replicas of the selected key, starting with the primary. */
  readonly ranked: readonly number[];
}

/** Return the attributes to write. Among many peers, only the selected one and a few with an unusual value get them. */
export function chooseAttributes(input: RingInput): Attributes {
  const all = new Map<number, readonly string[]>();
  input.appearances.forEach(({ attributes }, i) => {
    if (attributes?.length) all.set(i + 1, attributes);
  });
  if (input.peers.length <= MAX_HIGHLIGHTED) return all;

  const unusual = [...all].filter(([peer]) => input.appearances[peer - 1]!.tint?.isUsual === false);
  const chosen = new Map(unusual.length <= MAX_HIGHLIGHTED ? unusual : []);
  const selected = selectedPeerOf(input);
  if (selected !== null && all.has(selected)) chosen.set(selected, all.get(selected)!);
  return chosen;
}

/** The space for labels from a `_look_` method, in characters. A longer label gets space only while it is shown. */
const MIN_RESERVED_CHARACTERS = 9;
const MAX_RESERVED_CHARACTERS = 11;

/**
 * Remembers the length of the longest label so far.
 *
 * Labels from a node's `_look_` change often, so we reserve this space to keep the ring from growing and shrinking.
 */
export class LabelSpace {
  private reservedCharacters = MIN_RESERVED_CHARACTERS;

  /** Return the number of characters for which the ring must leave space beside the peers. */
  reserve(content: RingContent, attributes: Attributes): number {
    const longest = Math.max(0, ...[...attributes.values()].flat().map(({ length }) => length));
    if (!hasLooks(content)) return longest;
    this.reservedCharacters = Math.max(this.reservedCharacters, Math.min(longest, MAX_RESERVED_CHARACTERS));
    return Math.max(this.reservedCharacters, longest);
  }
}

/** Return the peers that take part in the operation. The set is empty if they are unknown. */
export function participantsOf({ operation, path }: RingContent): Set<number> {
  const participants = new Set(path.flatMap(({ source, target }) => [source, target]));
  if (operation?.replicas.length) {
    participants.add(operation.coordinator);
    for (const { peer } of repliesOf(operation)) participants.add(peer);
  }
  return participants;
}

export function layoutPeers(input: RingInput, attributes: Attributes, frame: RingGeometry): PeerLayer {
  const { peers, followed, operation, selected, highlighted, side } = input;
  const holders = followed?.copies.map(({ peer }) => peer) ?? [];
  const involved = new Set([...highlighted, ...holders, ...participantsOf(input)]);
  const ranked = selected?.type === "key" && !operation ? (followed?.replicas ?? []) : [];
  const notes = chooseNotes(input, involved);
  const marks = chooseMarks(input, ranked, attributes, frame);

  const annotated = new Set([...notes.keys(), ...marks.keys(), ...attributes.keys()]);
  // A peer of another side is drawn only while this side lists it, or if it has replied to the operation.
  const replies = operation ? repliesOf(operation) : [];
  const hasReplied = (peer: number) => replies.some((reply) => reply.peer === peer && reply.delivery !== "unsent");
  const isAbsent = (peer: number) => isRemote(input, peer) && !side!.listed.has(peer) && !hasReplied(peer);
  const nodes = layoutNodes(peers, frame, annotated, isAbsent);

  const labels = placeLabels(nodes, notes, frame, attributes);
  return { nodes, appearances: fadeBystanders(input, involved), labels, marks, ranked };
}

/** Fade the healthy peers of a small cluster that are not `involved`, unless no peer is involved. */
function fadeBystanders(input: RingInput, involved: ReadonlySet<number>): readonly PeerAppearance[] {
  if (!involved.size || input.peers.length > LARGE) return input.appearances;
  const selected = selectedPeerOf(input);
  return input.appearances.map((appearance, i) => {
    const isOrdinary = appearance.status === "alive" && !appearance.tint;
    const isBystander = !involved.has(i + 1) && selected !== i + 1;
    return isOrdinary && isBystander ? { ...appearance, isFaded: true } : appearance;
  });
}

/** Return the status text to write next to a peer, by peer number. An empty text still gives the peer its number. */
function chooseNotes(input: RingInput, involved: ReadonlySet<number>): Map<number, string> {
  const { peers, appearances, followed } = input;
  const isLarge = peers.length > LARGE;
  const notes = new Map<number, string>();
  appearances.forEach(({ note, status }, i) => {
    // Such a peer gets a mark label instead, if there is space.
    const isLongGone = status === "removed" || (isLarge && status === "left");
    if (note && !isLongGone && !isRemote(input, i + 1)) notes.set(i + 1, note);
  });
  if (isLarge && notes.size > MAX_HIGHLIGHTED) notes.clear();

  // Shorten the note of a crashed peer to make space for its value. Its arc still shows how many peers suspect it.
  for (const { peer, state } of followed?.copies ?? []) {
    if (state === "gone" && notes.has(peer)) notes.set(peer, "crashed");
  }
  // A large cluster fades no peers, so the involved peers must stand out by their numbers.
  if (isLarge && involved.size <= MAX_HIGHLIGHTED) {
    for (const peer of involved) notes.set(peer, notes.get(peer) ?? "");
  }
  const selected = selectedPeerOf(input);
  if (selected !== null && !notes.has(selected)) notes.set(selected, appearances[selected - 1]?.note ?? "");
  return notes;
}

function chooseMarks(
  input: RingInput,
  ranked: readonly number[],
  attributes: Attributes,
  frame: RingGeometry,
): Map<number, PeerMark[]> {
  const { operation, path, faults, appearances, differs } = input;
  const marks = new Map<number, PeerMark[]>();
  const add = (peer: number, mark: PeerMark) => marks.set(peer, [...(marks.get(peer) ?? []), mark]);

  ranked.forEach((peer, i) => add(peer, rankMark(i + 1)));
  if (operation) {
    add(operation.coordinator, CLIENT_MARK);
    const hasReplyLines = !path.length && !hasLooks(input);
    for (const { peer, vote, delivery } of repliesOf(operation)) {
      const isMarkedOnLine = hasReplyLines && isStopped(delivery) && peer !== operation.coordinator;
      // A small ring omits the "yes" mark, because the arrow from the replica already shows that it has answered.
      const isObvious = vote === "yes" && delivery === "arrived" && !frame.hasLabels;
      if (!isMarkedOnLine && !isObvious) add(peer, voteMark(vote));
    }
  }
  for (const fault of faults) {
    if (ON_DISCS.includes(fault.does)) continue;
    for (const peer of fault.peers) add(peer, faultMark(fault));
  }
  if (!frame.hasLabels) {
    for (const peer of attributes.keys()) {
      const { tint } = appearances[peer - 1]!;
      if (tint && !tint.isUsual) add(peer, initialMark(tint.word, tint.color));
    }
  }
  for (const peer of differs?.peers ?? []) add(peer, DIFFERS_MARK);
  return marks;
}
