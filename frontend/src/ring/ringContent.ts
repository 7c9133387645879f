/** The input of `Ring.svelte`: what a ring shows at one tick, and how it is used. */
import type { Selection } from "../routing/routes";
import { type Damage, NO_DAMAGE } from "../run/damage";
import type { FollowedKey } from "../run/followedKey";
import { conceptsOf } from "../run/node";
import type { PeerAppearance } from "../run/peers";
import type { Side } from "../run/split";
import type { FaultView, Hop, KeyView, MessageView, NodeInfo, OperationView, PeerView, Snapshot } from "../wire";
import type { Caption } from "./caption";
import type { Link } from "./connectors";

/** The data for the inner circle, on which all keys are marked. */
export interface RingKeys {
  /** A snapshot with very many keys lists only some of them. */
  readonly listed: readonly KeyView[];
  /** The number of stored keys, including those that are not listed. */
  readonly count: number;
  readonly damage: Damage;
  /** Whether we know which peers hold copies. A run that is replayed from a log lacks this information. */
  readonly areCopiesKnown: boolean;
  /** All ring positions of each peer. It is empty without virtual nodes, and null if there are too many to draw. */
  readonly virtualNodes: Snapshot["places"];
}

/** What a ring shows at one tick. */
export interface RingContent {
  readonly tick: number;
  /** The user's node class that the peers run, or null for the built-in store. */
  readonly node: NodeInfo | null;

  readonly peers: readonly PeerView[];
  /** How to draw each of `peers`. */
  readonly appearances: readonly PeerAppearance[];
  /** Whether `appearances` show one observer's member list instead of the actual state. */
  readonly isLocalView: boolean;

  readonly keys: RingKeys;
  readonly followed: FollowedKey | null;

  /** The operation whose coordinator and replies are shown. */
  readonly operation: OperationView | null;
  /** The messages that an operation has caused so far. They are drawn as numbered arrows. */
  readonly path: readonly Hop[];
  /** The messages that were sent in the last tick. */
  readonly messages: MessageView | null;
  /** Additional messages to draw as labelled arrows. */
  readonly labelled: readonly Omit<Link, "line">[];

  readonly faults: readonly FaultView[];
  /** The side of a partition that this ring shows, or null to show all peers. */
  readonly side: Side | null;
  /** Ring positions, from 0 to 1, at which a zigzag line separates the sides of a partition. */
  readonly tears: readonly number[];

  /** The text in the middle of the ring. */
  readonly caption: Caption | null;
}

export const EMPTY_RING: RingContent = {
  tick: 0,
  node: null,
  peers: [],
  appearances: [],
  isLocalView: false,
  keys: { listed: [], count: 0, damage: NO_DAMAGE, areCopiesKnown: true, virtualNodes: [] },
  followed: null,
  operation: null,
  path: [],
  messages: null,
  labelled: [],
  faults: [],
  side: null,
  tears: [],
  caption: null,
};

/** Peers and keys that differ between two runs. */
export interface RingDifferences {
  readonly peers: ReadonlySet<number>;
  readonly keys: ReadonlySet<string>;
}

/**
 * How a ring is used.
 *
 * - `live`: it follows a run, and the user can select peers and keys.
 * - `still`: it is only a picture, in which nothing can be selected.
 * - `story`: it illustrates a scene, which brings its own labels and its own centre.
 */
export type RingMode = "live" | "still" | "story";

/** The parts of the drawing that depend on the mode. */
export interface RingStyle {
  readonly isStill: boolean;
  /** Whether no space is left for the inner circle of keys. */
  readonly isPlain: boolean;
  readonly hasKeyCircle: boolean;
  /** Whether to write beside the marks what they mean. */
  readonly hasMarkLabels: boolean;
}

export function styleOf(mode: RingMode, node: NodeInfo | null): RingStyle {
  const isPlain = mode === "story" || !conceptsOf(node).positions;
  return {
    isStill: mode === "still",
    isPlain,
    hasKeyCircle: mode === "live" && !isPlain,
    hasMarkLabels: mode !== "story",
  };
}

/** Everything that the layout of a ring depends on, except for its size and the mouse. */
export interface RingInput extends RingContent {
  readonly style: RingStyle;
  readonly selected: Selection | null;
  /** Peers to emphasise, in addition to those involved in the followed key or the operation. */
  readonly highlighted: readonly number[];
  readonly differs: RingDifferences | null;
}

export const selectedPeerOf = ({ selected }: RingInput): number | null =>
  selected?.type === "peer" ? selected.peer : null;

/** Return whether a peer is on another side of a partition. */
export const isRemote = ({ side }: RingContent, peer: number): boolean => side !== null && !side.peers.has(peer);

/** Return whether the user's node defines its own labels, with a `_look_` method. */
export const hasLooks = ({ appearances }: RingContent): boolean => appearances.some(({ hasLook }) => hasLook);
