/** Lays out the shapes of a ring: its peers, faults and arrows. Afterwards, ringTexts.ts fits the texts among them. */
import { type Link, links, numbered } from "./connectors";
import type { KeyPlace } from "./copyTags";
import { type FaultDrawing, layoutFaults } from "./faultShapes";
import { type Attributes, layoutPeers, type PeerLayer } from "./peerLayer";
import type { RingInput } from "./ringContent";
import { markAt, type RingGeometry, type RingNode, shiftedLike, TURN } from "./ringLayout";
import { arc } from "./ringPaths";

/** The distance that the arrows of messages keep from the center, as a fraction of the ring's radius. */
const HOP_CLEARANCE = 0.6;
/** Half the width of the followed key's mark. */
const KEY_MARK_RADIUS_EM = 0.6;

/** The shapes that do not depend on the mouse. */
export interface RingShapes extends PeerLayer {
  readonly frame: RingGeometry;
  /** Maps the true angle of a key to the angle at which it is drawn. See `shiftedLike`. */
  readonly shifted: (angle: number) => number;
  readonly faults: FaultDrawing;
  /** The arrows of the operation's path and of the labelled messages. */
  readonly hops: readonly Link[];
  /** Where the followed key is marked, or null if it is not. */
  readonly keyPlace: KeyPlace | null;
  /** The SVG path of the arc from the followed key clockwise to its last replica. It may be empty. */
  readonly replicaArc: string;
}

/** This is one function for all frames, so that a crowded ring need not draw its keys again. */
const unshifted = (angle: number) => angle;

export function layoutShapes(input: RingInput, attributes: Attributes, frame: RingGeometry): RingShapes {
  const peerLayer = layoutPeers(input, attributes, frame);
  const { nodes } = peerLayer;
  const keyPlace = findKeyPlace(input, nodes, frame);
  return {
    ...peerLayer,
    frame,
    shifted: frame.isCrowded ? unshifted : shiftedLike(nodes),
    faults: layoutFaults(input.faults, nodes, frame),
    hops: links([...numbered(input.path), ...input.labelled], nodes, frame, HOP_CLEARANCE),
    keyPlace,
    replicaArc: keyPlace ? arcToLastReplica(input, keyPlace, nodes, frame) : "",
  };
}

function findKeyPlace(input: RingInput, nodes: readonly RingNode[], frame: RingGeometry): KeyPlace | null {
  const { followed, node, style } = input;
  if (!followed || followed.position === null) return null;
  // A position is worth marking if it explains the replicas, lies on the node's own ring, or shows where damage is.
  const isDamageMarked = followed.damage !== undefined && !style.isPlain;
  const isOfInterest = followed.replicas.length > 0 || Boolean(node?.ring_size) || isDamageMarked;
  return isOfInterest ? markAt(followed.position, nodes, frame, KEY_MARK_RADIUS_EM * frame.em) : null;
}

function arcToLastReplica(
  { followed, keys }: RingInput,
  { angle }: KeyPlace,
  nodes: readonly RingNode[],
  frame: RingGeometry,
): string {
  // With virtual nodes, a peer's disc shows only one of its positions, so an arc would mislead.
  const hasVirtualNodes = keys.virtualNodes?.length !== 0;
  if (!followed?.replicas.length || hasVirtualNodes) return "";
  const sweep = Math.max(...followed.replicas.map((replica) => (nodes[replica - 1]!.shown - angle + TURN) % TURN));
  return arc(frame, angle, angle + sweep, frame.radius);
}

/**
 * Return the arrows for the pointers of one peer, such as its finger table.
 *
 * The pointers of all peers together would be unreadable. A plain ring, as in a story, hides them while it shows a path.
 */
export function layoutPointers(input: RingInput, { nodes, frame }: RingShapes, source: number | null): Link[] {
  if (source === null || (input.style.isPlain && input.path.length)) return [];
  const pointers = input.appearances[source - 1]?.pointers ?? {};
  const wanted = Object.entries(pointers).map(([target, text]) => ({ source, target: Number(target), text }));
  return links(wanted, nodes, frame, 0);
}
