/** Partitions of the network. */
import { type FaultView, type LinkGroup, NOT_LISTED, type PeerView, type Snapshot } from "../wire";
import { ageOf, isUp } from "./peers";

/** A partition with more sides is not drawn as one. */
const MAX_SIDES = 5;

/** A partition: sides that cannot reach each other. */
export interface Split {
  readonly fault: FaultView;
  /** The peers of each side, in the order of their first peers. */
  readonly sides: readonly (readonly number[])[];
}

/** Return the first fault that partitions the network, with its sides; null: there is none. */
export function splitOf(faults: readonly FaultView[], size: number): Split | null {
  for (const fault of faults) {
    // A flapping peer is marked where it is: the ring would tear and close every few ticks.
    const groups = fault.does === "cuts" && !fault.peers.length && groupsOf(fault.links, size);
    if (groups && groups.length <= MAX_SIDES) return { fault, sides: groups.toSorted((a, b) => a[0]! - b[0]!) };
  }
  return null;
}

/** Return the groups of peers if the cut links are exactly those between groups, else null. */
export function groupsOf(links: readonly LinkGroup[], size: number): readonly (readonly number[])[] | null {
  const groups = links.map(({ sources, targets }) => (sources.length ? sources : without(targets, size)));
  const whole = links.every(({ targets }, i) => (targets.length || size - 1) === size - groups[i]!.length);
  const members = groups.flat();
  return whole && groups.length > 1 && members.length === size && new Set(members).size === size ? groups : null;
}

const without = (some: readonly number[], size: number): number[] =>
  Array.from({ length: size }, (_, i) => i + 1).filter((peer) => !some.includes(peer));

/** One side of a split. `listed`: the peers of other sides that a running peer here still has in its list. */
export interface Side {
  readonly peers: ReadonlySet<number>;
  readonly listed: ReadonlySet<number>;
}

/** `readsLists`: false for a large group, whose lists would take too long to read in every frame. */
export function sidesOf({ sides }: Split, shown: Snapshot, readsLists: boolean): Side[] {
  return sides.map((side) => {
    const peers = new Set(side);
    const observers = readsLists ? side.filter((peer) => isUp(shown.peers[peer - 1]!)) : [];
    const isListed = (other: number) =>
      !peers.has(other) && observers.some((one) => ageOf(shown, one, other) !== NOT_LISTED);
    return { peers, listed: new Set(shown.peers.map(({ peer }) => peer).filter(isListed)) };
  });
}

/** Return the peers with each side together on the circle, and the positions of the gaps between the sides. */
export function regroup(peers: readonly PeerView[], { sides }: Split): { peers: PeerView[]; tears: number[] } {
  // 0 stands for a gap. The first side comes last, which is on the left.
  const slots = sides.toReversed().flatMap((side) => [0, ...side]);
  const positions = new Map(slots.map((peer, i) => [peer, i / slots.length]));
  return {
    peers: peers.map((one) => ({ ...one, position: positions.get(one.peer)! })),
    tears: slots.flatMap((peer, i) => (peer ? [] : i / slots.length)),
  };
}
