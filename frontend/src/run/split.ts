/** Recognises a network partition among the active faults, and prepares its sides for drawing. */
import { type FaultView, type LinkGroup, NOT_LISTED, type PeerView, type Snapshot } from "../wire";
import { ageOf, isUp } from "./peers";

/** A partition with more sides is not drawn as one. */
const MAX_SIDES = 5;
/** Marks an empty slot between two sides on the ring. Peer numbers start at 1. */
const GAP = 0;

/** A network partition, which divides the peers into sides that cannot reach each other. */
export interface Split {
  readonly fault: FaultView;
  /** The peer numbers of each side. The sides are sorted by their first peer. */
  readonly sides: readonly (readonly number[])[];
}

/** Return the first fault that partitions the `size` peers into at most `MAX_SIDES` sides, or null if there is none. */
export function splitOf(faults: readonly FaultView[], size: number): Split | null {
  for (const fault of faults) {
    // Skip faults of single peers, such as flapping. Otherwise the ring would split and close every few ticks.
    const groups = fault.does === "cuts" && !fault.peers.length && groupsOf(fault.links, size);
    if (groups && groups.length <= MAX_SIDES) return { fault, sides: groups.toSorted((a, b) => a[0]! - b[0]!) };
  }
  return null;
}

/** Return the groups into which the cut `links` divide all `size` peers, or null if they form no clean partition. */
export function groupsOf(links: readonly LinkGroup[], size: number): readonly (readonly number[])[] | null {
  const groups = links.map(({ sources, targets }) => (sources.length ? sources : allPeersExcept(targets, size)));
  const cutsAllOthers = links.every(({ targets }, i) => (targets.length || size - 1) === size - groups[i]!.length);
  const members = groups.flat();
  return cutsAllOthers && groups.length > 1 && members.length === size && new Set(members).size === size
    ? groups
    : null;
}

const allPeersExcept = (excluded: readonly number[], size: number): number[] =>
  Array.from({ length: size }, (_, i) => i + 1).filter((peer) => !excluded.includes(peer));

/** One side of a partition. `listed` holds the peers of other sides that a running peer of this side still lists. */
export interface Side {
  readonly peers: ReadonlySet<number>;
  readonly listed: ReadonlySet<number>;
}

/** Return the sides of a partition. If `readsLists` is false, `listed` stays empty, which is faster. */
export function sidesOf({ sides }: Split, shown: Snapshot, readsLists: boolean): Side[] {
  return sides.map((side) => {
    const peers = new Set(side);
    const observers = readsLists ? side.filter((peer) => isUp(shown.peers[peer - 1]!)) : [];
    const isListed = (other: number) =>
      !peers.has(other) && observers.some((observer) => ageOf(shown, observer, other) !== NOT_LISTED);
    return { peers, listed: new Set(shown.peers.map(({ peer }) => peer).filter(isListed)) };
  });
}

/** Reposition the peers so that each side is together on the ring. `tears` holds the positions of the gaps (0 to 1). */
export function regroup(peers: readonly PeerView[], { sides }: Split): { peers: PeerView[]; tears: number[] } {
  // The sides are reversed so that the first side is drawn on the left.
  const slots = sides.toReversed().flatMap((side) => [GAP, ...side]);
  const positions = new Map(slots.map((peer, i) => [peer, i / slots.length]));
  return {
    peers: peers.map((view) => ({ ...view, position: positions.get(view.peer)! })),
    tears: slots.flatMap((peer, i) => (peer === GAP ? i / slots.length : [])),
  };
}
