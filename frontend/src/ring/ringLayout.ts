/**
 * Computes where on the ring the peers and keys are drawn.
 *
 * A peer is drawn as a disc on a circle. Discs that would overlap are moved apart, so each has a true angle and a drawn
 * angle. Ring positions run from 0 to 1, clockwise from the top. Angles are in radians, and lengths are in CSS pixels
 * unless they are marked as em.
 *
 * `ringSize.ts` chooses the size of the ring before this, and `peerLabels.ts` places the peers' labels afterwards.
 */
import type { PeerView, Snapshot } from "../wire";

export const TURN = 2 * Math.PI;
/** The maximum number of peers that get a note, an attribute or a value tag where space is short. */
export const MAX_HIGHLIGHTED = 16;
/** A cluster with more peers than this is drawn with less detail. */
export const LARGE = 50;
/** The height of a line of text, in em. */
export const LINE = 1.15;
/** The space that is reserved between the circle of discs and a label. */
export const LABEL_DISTANCE_EM = 2.5;
/** The smallest radius of a disc. */
export const MIN_DISC_PX = 3;

/** The radius of the disc of a peer without copies, as a share of the largest disc's radius. */
const EMPTY_DISC_SHARE = 0.76;
/** The space between two discs that were moved apart. */
const DISC_SPACING_EM = 0.35;
/** Discs that were moved apart take at most this share of the circle, so that the last one stays clear of the first. */
const MAX_FILLED_SHARE = 0.96;
/** The distance from a disc to the center of its first mark, and from one mark to the next. */
const FIRST_MARK_EM = 1;
const MARK_STEP_EM = 1.35;
/** How far outside the ring a marker is drawn if it does not fit between two discs. */
const MARKER_OUTSIDE_EM = 1.35;

export interface Point {
  readonly x: number;
  readonly y: number;
}

/** The size of the picture, and the center and radii of the ring in it. */
export interface RingGeometry {
  readonly width: number;
  readonly height: number;
  readonly cx: number;
  readonly cy: number;
  /** The font size in pixels. Most other sizes are multiples of it, so that the ring scales to any screen. */
  readonly em: number;
  /** Radius of the circle of discs. */
  readonly radius: number;
  /** Radius at which the keys are marked. */
  readonly rim: number;
  /** Radius of the largest disc. */
  readonly disc: number;
  /** Whether the discs are large enough to contain the peers' numbers. */
  readonly hasNumbers: boolean;
  /** Whether there is space for labels next to the peers. */
  readonly hasLabels: boolean;
  /** Whether there are too many peers to draw a disc for each. */
  readonly isCrowded: boolean;
}

/** The center of a circle, usually that of the ring. */
export type Center = Pick<RingGeometry, "cx" | "cy">;

// --- angles ---

/** Return the point at distance `radius` from the center, at `angle` clockwise from the top. */
export function polar(frame: Center, angle: number, radius: number): Point {
  return { x: frame.cx + radius * Math.sin(angle), y: frame.cy - radius * Math.cos(angle) };
}

/** Return a point's angle, clockwise from the top, and its distance from the center. This is the inverse of `polar`. */
export function toPolar({ cx, cy }: Center, { x, y }: Point): { angle: number; distance: number } {
  return { angle: (Math.atan2(x - cx, cy - y) + TURN) % TURN, distance: Math.hypot(x - cx, y - cy) };
}

/** Return how far it is clockwise from the angle `from` to the angle `to`. Equal angles give 0. */
const clockwiseAngle = (from: number, to: number): number => (to - from + TURN) % TURN;

/** Return the item whose angle is nearest to `angle`, or null if no item is within `reach` radians. */
export function nearest<T>(items: readonly T[], angleOf: (item: T) => number, angle: number, reach: number): T | null {
  let best: T | null = null;
  let closest = reach;
  for (const item of items) {
    const difference = Math.abs(angleOf(item) - angle);
    const distance = Math.min(difference, TURN - difference);
    if (distance < closest) {
      closest = distance;
      best = item;
    }
  }
  return best;
}

// --- peers ---

/** The position and size of one peer in the drawing. */
export interface RingNode extends Point {
  readonly peer: number;
  /** The angle of the peer's true position on the ring. */
  readonly angle: number;
  /** The angle at which the peer is drawn. It differs from `angle` if the disc was moved to avoid an overlap. */
  readonly shown: number;
  /** The radius of the disc. */
  readonly r: number;
  /** Whether the peer is drawn as a disc instead of a short stroke. */
  readonly isDisc: boolean;
  /** Whether the peer is not drawn at all, because it is on another side of a partition. */
  readonly isAbsent: boolean;
}

/**
 * Return the position and size of every peer. The more copies a peer holds, the larger its disc.
 *
 * @param highlighted The peers that are drawn as discs even on a crowded ring.
 */
export function layoutNodes(
  peers: readonly PeerView[],
  frame: RingGeometry,
  highlighted: ReadonlySet<number>,
  isAbsent: (peer: number) => boolean = () => false,
): RingNode[] {
  const maxCopies = peers.reduce((max, peer) => Math.max(max, peer.copies), 0);
  const emptyRadius = Math.max(MIN_DISC_PX, frame.disc * EMPTY_DISC_SHARE);
  const discs = peers.filter(({ peer }) => !frame.isCrowded || highlighted.has(peer));
  const trueAngles = discs.map((peer) => peer.position * TURN);
  const drawnAngles = spread(trueAngles, (2 * frame.disc + DISC_SPACING_EM * frame.em) / frame.radius);
  const drawnAngleOfDisc = new Map(discs.map(({ peer }, i) => [peer, drawnAngles[i]!]));
  return peers.map(({ peer, position, copies }) => {
    const angle = position * TURN;
    const shown = drawnAngleOfDisc.get(peer) ?? angle;
    const share = maxCopies ? copies / maxCopies : 1;
    // The area of the disc, not its radius, grows in step with the copies.
    const r = Math.sqrt(emptyRadius ** 2 + share * (frame.disc ** 2 - emptyRadius ** 2));
    return {
      peer,
      angle,
      shown,
      r,
      isDisc: drawnAngleOfDisc.has(peer) && !isAbsent(peer),
      isAbsent: isAbsent(peer),
      ...polar(frame, shown, frame.radius),
    };
  });
}

/** Return the position of a peer's mark with the given index. The marks form a row from the disc towards the center. */
export const peerMarkPosition = ({ x, y, r, shown }: RingNode, index: number, { em }: RingGeometry): Point =>
  polar({ cx: x, cy: y }, shown, -(r + (FIRST_MARK_EM + index * MARK_STEP_EM) * em));

// --- keys between peers ---

/** The part of the ring from one peer clockwise to the next. */
interface Gap {
  readonly before: RingNode;
  readonly after: RingNode;
  /** The angle between the true positions of the two peers. */
  readonly trueWidth: number;
  /** The angle between the two peers as they are drawn. */
  readonly drawnWidth: number;
}

/** Return the gap that ends at the peer with the given index. `clockwise` lists at least one peer, in that order. */
function gapBefore(clockwise: readonly RingNode[], index: number): Gap {
  // The last peer comes before the first.
  const before = clockwise.at(index - 1)!;
  const after = clockwise[index]!;
  return {
    before,
    after,
    trueWidth: gapWidth(before.angle, after.angle),
    drawnWidth: gapWidth(before.shown, after.shown),
  };
}

/** A gap that ends where it starts, as that of a single peer does, goes around the whole ring. */
function gapWidth(from: number, to: number): number {
  const width = clockwiseAngle(from, to);
  return width === 0 ? TURN : width;
}

/**
 * Return where to draw a marker for a ring position, such as that of a key, so that it covers no disc.
 *
 * The marker goes between the two neighbouring discs, or just outside the ring if that gap is too small. `position` is
 * from 0 to 1, and `halfWidth` is half the marker's width in pixels.
 */
export function markAt(
  position: number,
  nodes: readonly RingNode[],
  frame: RingGeometry,
  halfWidth: number,
): Point & { readonly angle: number } {
  const trueAngle = position * TURN;
  const discsFromMarker = nodes
    .filter(({ isDisc }) => isDisc)
    .sort((a, b) => clockwiseAngle(trueAngle, a.angle) - clockwiseAngle(trueAngle, b.angle));
  if (!discsFromMarker.length) return { angle: trueAngle, ...polar(frame, trueAngle, frame.radius) };
  const { before, after, drawnWidth } = gapBefore(discsFromMarker, 0);

  // An offset is an angle that is measured clockwise from where `before` is drawn.
  const minOffset = (before.r + halfWidth) / frame.radius;
  const maxOffset = drawnWidth - (after.r + halfWidth) / frame.radius;
  if (minOffset > maxOffset) {
    const angle = before.shown + (minOffset + maxOffset) / 2;
    return { angle, ...polar(frame, angle, frame.radius + MARKER_OUTSIDE_EM * frame.em) };
  }
  const wantedOffset = clockwiseAngle(before.angle, trueAngle) + before.angle - before.shown;
  const angle = before.shown + Math.max(minOffset, Math.min(maxOffset, wantedOffset));
  return { angle, ...polar(frame, angle, frame.radius) };
}

/**
 * Return a function that maps a true angle on the ring to the angle at which it is drawn.
 *
 * Discs are moved apart to avoid overlaps. The function moves a key along with them, so that it stays between the same
 * two peers.
 */
export function shiftedLike(nodes: readonly RingNode[]): (angle: number) => number {
  const clockwise = nodes.toSorted((a, b) => a.angle - b.angle);
  return (trueAngle) => {
    const next = clockwise.findIndex((node) => node.angle >= trueAngle);
    const isPastLastPeer = next === -1;
    const { before, after, trueWidth } = gapBefore(clockwise, isPastLastPeer ? 0 : next);
    // The nearer the key is to one of the two peers, the more it follows that peer's shift.
    const shareOfGap = clockwiseAngle(before.angle, trueAngle) / trueWidth;
    const shiftFromBefore = (before.shown - before.angle) * (1 - shareOfGap);
    const shiftFromAfter = (after.shown - after.angle) * shareOfGap;
    return (trueAngle + shiftFromBefore + shiftFromAfter + TURN) % TURN;
  };
}

// --- virtual nodes ---

/** One position of a peer on the ring. With virtual nodes, a peer has several positions. */
export interface PeerPosition {
  readonly peer: number;
  readonly angle: number;
}

/**
 * Return all ring positions of `nodes`, in clockwise order.
 *
 * `places` lists each peer's virtual nodes, if it has any. Null means that there are too many to draw, and then the
 * result is empty.
 */
export function positionsOf(nodes: readonly RingNode[], places: Snapshot["places"]): PeerPosition[] {
  if (!places) return [];
  const all = nodes.flatMap(
    ({ peer, angle }) => places[peer - 1]?.map((place) => ({ peer, angle: place * TURN })) ?? [{ peer, angle }],
  );
  return all.sort((a, b) => a.angle - b.angle);
}

/** Return, for each replica, the first of its positions that comes clockwise from `angle`. */
export function positionsAfter(
  angle: number,
  replicas: readonly number[],
  clockwise: readonly PeerPosition[],
): PeerPosition[] {
  const from = [...clockwise.filter((place) => place.angle >= angle), ...clockwise];
  return replicas.flatMap((replica) => from.find(({ peer }) => peer === replica) ?? []);
}

// --- moving discs apart ---

/**
 * Move the `wanted` angles as little as possible so that they are at least `distance` apart, keeping their order.
 *
 * Neighbours that are too close form an evenly spaced block around their mean. If the circle is too small for
 * `distance`, a smaller one is used.
 */
export function spread(wanted: readonly number[], distance: number): number[] {
  const n = wanted.length;
  if (n < 2) return [...wanted];
  const step = Math.min(distance, (MAX_FILLED_SHARE * TURN) / n);
  const order = wanted.map((_, i) => i).sort((a, b) => wanted[a]! - wanted[b]! || a - b);
  const sorted = order.map((i) => wanted[i]!);
  // To handle the wrap-around, we lay out three copies of the circle in a row and use the middle copy.
  const turns = [-TURN, 0, TURN].flatMap((turn) => sorted.map((angle) => angle + turn));
  const spaced = mergeIntoBlocks(turns, step).flatMap((block) =>
    Array.from({ length: block.size }, (_, k) => block.start + k * step),
  );
  const result = new Array<number>(n);
  order.forEach((i, at) => (result[i] = spaced[n + at]!));
  return result;
}

/** A run of neighbouring angles that are exactly one step apart. */
interface Block {
  /** The number of members. */
  readonly size: number;
  /** Each member would be at its wanted angle for one particular `start`. This is the sum of these values. */
  readonly sum: number;
  /** The angle of the first member. It is the mean of the values in `sum`. */
  readonly start: number;
}

/** Give each of the ascending `wanted` angles a block, and merge blocks that are less than `step` apart. */
function mergeIntoBlocks(wanted: readonly number[], step: number): Block[] {
  const done: Block[] = [];
  for (const angle of wanted) {
    let block: Block = { size: 1, sum: angle, start: angle };
    let before = done.at(-1);
    while (before && before.start + before.size * step > block.start) {
      // Each member of `block` now has `before.size` more members in front of it, so it wants an earlier start.
      const sum: number = before.sum + block.sum - block.size * before.size * step;
      const size: number = before.size + block.size;
      block = { size, sum, start: sum / size };
      done.pop();
      before = done.at(-1);
    }
    done.push(block);
  }
  return done;
}
