/**
 * Computes where the peers, labels and keys of the ring are drawn.
 *
 * A peer is drawn as a disc on a circle. Discs that would overlap are moved apart, so each has a true angle and a drawn
 * angle. Ring positions run from 0 to 1, clockwise from the top. Angles are in radians, and lengths are in CSS pixels
 * unless they are marked as em.
 */
import type { PeerView, Snapshot } from "../wire";
import { fitText, textWidth } from "./textWidth";

export const TURN = 2 * Math.PI;
/** In a cluster with more peers, only highlighted peers are drawn as discs. The others are short strokes. */
const MAX_DISCS = 150;
/** The maximum number of peers that get a note, an attribute or a value tag where space is short. */
export const MAX_HIGHLIGHTED = 16;
/** A cluster with more peers than this is drawn with less detail. */
export const LARGE = 50;
/** Labels beside peers are omitted if they would shrink the ring below this share of its size. */
const MIN_SHARE = 0.65;
/** The distance from the circle of discs to a label, in em. */
const TO_LABEL = 2.5;
/** The minimum width that is reserved for a label, in em. */
const MIN_LABEL = 4.9;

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

/**
 * Return the geometry of the largest ring that fits into `width` × `height` pixels together with its labels.
 *
 * @param scale The scale factor for text and discs.
 * @param plain Whether to omit the inner circle on which keys are marked.
 * @param hasTags Whether to leave space for the values that are shown next to the discs.
 * @param characters The length of the longest attribute text next to a peer.
 */
export function ringGeometry(
  width: number,
  height: number,
  peers: number,
  scale = 1,
  plain = false,
  hasTags = false,
  characters = 0,
): RingGeometry {
  const baseFontSize = Math.max(13, Math.min(28, Math.min(width, height) / 46));
  const em = scale * baseFontSize;
  const isCrowded = peers > MAX_DISCS;
  const radiusWith = (beside: number, above: number) =>
    Math.max(4 * em, Math.min(width / 2 - beside * em, height / 2 - above * em));
  const discOn = (radius: number) => Math.max(3, Math.min(1.4 * em, (2.6 * radius) / Math.max(1, peers)));
  const tight = radiusWith(2.1, 2.1);
  const hasNumbers = discOn(tight) >= 1.15 * em;
  const radiusFor = (label: number) => radiusWith(TO_LABEL + Math.max(MIN_LABEL, label), characters ? 4.2 : 2.7);
  // An estimated text width decides whether there are labels, so that this does not depend on the font. The measured
  // width only decides how much space they get.
  const estimatedRadius = radiusFor(CHARACTER * characters);
  const measuredRadius = radiusFor(
    Math.max(textWidth(plain ? "coordinator" : "suspected"), textWidth("n") * characters),
  );
  // Attributes are important enough to accept a small ring, as long as the discs still fit on it.
  const fitsAttributes = characters > 0 && plain && estimatedRadius >= Math.max(4.5, 0.6 * peers) * em;
  const hasLabels = fitsAttributes || (width >= 36 * baseFontSize && estimatedRadius >= MIN_SHARE * tight);
  const radiusWithNumbers = radiusWith(Math.max(3.6, 1.8 + textWidth(String(peers), true)), 3);
  const radius = hasLabels
    ? Math.max(0.85 * estimatedRadius, Math.min(estimatedRadius, measuredRadius))
    : hasNumbers
      ? hasTags
        ? radiusWith(3.6, 2.4)
        : tight
      : radiusWithNumbers;
  const disc = isCrowded ? 0.65 * em : discOn(radius);
  const rim = plain ? radius : radius - (isCrowded ? 2 * em : disc + 0.7 * em);
  return {
    width,
    height,
    cx: width / 2,
    cy: height / 2,
    em,
    radius,
    rim,
    disc,
    hasNumbers,
    hasLabels,
    isCrowded,
  };
}

/** Return the point at distance `radius` from the center, at `angle` clockwise from the top. */
export function polar(frame: Pick<RingGeometry, "cx" | "cy">, angle: number, radius: number): Point {
  return { x: frame.cx + radius * Math.sin(angle), y: frame.cy - radius * Math.cos(angle) };
}

/** Return a point's angle, clockwise from the top, and its distance from the center. This is the inverse of `polar`. */
export function toPolar(
  { cx, cy }: Pick<RingGeometry, "cx" | "cy">,
  { x, y }: Point,
): { angle: number; distance: number } {
  return { angle: (Math.atan2(x - cx, cy - y) + TURN) % TURN, distance: Math.hypot(x - cx, y - cy) };
}

/** Return the item whose angle is nearest to `angle`, or null if no item is within `reach` radians. */
export function nearest<T>(items: readonly T[], angleOf: (item: T) => number, angle: number, reach: number): T | null {
  let best: T | null = null;
  let closest = reach;
  for (const item of items) {
    const off = Math.abs(angleOf(item) - angle);
    const distance = Math.min(off, TURN - off);
    if (distance < closest) [closest, best] = [distance, item];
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
  const most = peers.reduce((most, peer) => Math.max(most, peer.copies), 0);
  const smallest = Math.max(3, frame.disc * 0.76);
  const discs = peers.filter(({ peer }) => !frame.isCrowded || highlighted.has(peer));
  const spaced = spread(
    discs.map((peer) => peer.position * TURN),
    (2 * frame.disc + 0.35 * frame.em) / frame.radius,
  );
  const moved = new Map(discs.map(({ peer }, i) => [peer, spaced[i]!]));
  return peers.map(({ peer, position, copies }) => {
    const angle = position * TURN;
    const shown = moved.get(peer) ?? angle;
    const share = most ? copies / most : 1;
    const r = Math.sqrt(smallest ** 2 + share * (frame.disc ** 2 - smallest ** 2));
    return {
      peer,
      angle,
      shown,
      r,
      isDisc: moved.has(peer) && !isAbsent(peer),
      isAbsent: isAbsent(peer),
      ...polar(frame, shown, frame.radius),
    };
  });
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
  const wanted = position * TURN;
  const clockwise = (from: number, to: number) => (to - from + TURN) % TURN;
  const discs = nodes
    .filter(({ isDisc }) => isDisc)
    .sort((a, b) => clockwise(wanted, a.angle) - clockwise(wanted, b.angle));
  const [after, before] = [discs[0], discs.at(-1)];
  if (!after || !before) return { angle: wanted, ...polar(frame, wanted, frame.radius) };
  const least = (before.r + halfWidth) / frame.radius;
  const most = (clockwise(before.shown, after.shown) || TURN) - (after.r + halfWidth) / frame.radius;
  const fits = least <= most;
  const off = clockwise(before.angle, wanted) + before.angle - before.shown;
  const angle = before.shown + (fits ? Math.max(least, Math.min(most, off)) : (least + most) / 2);
  return { angle, ...polar(frame, angle, frame.radius + (fits ? 0 : 1.35 * frame.em)) };
}

/** Return the position of a peer's mark with the given index. The marks form a row from the disc towards the center. */
export const peerMarkPosition = ({ x, y, r, shown }: RingNode, index: number, { em }: RingGeometry): Point =>
  polar({ cx: x, cy: y }, shown, -(r + (1 + index * 1.35) * em));

/**
 * Return a function that maps a true angle on the ring to the angle at which it is drawn.
 *
 * Discs are moved apart to avoid overlaps. The function moves a key along with them, so that it stays between the same
 * two peers.
 */
export function shiftedLike(nodes: readonly RingNode[]): (angle: number) => number {
  const order = nodes.toSorted((a, b) => a.angle - b.angle);
  return (angle) => {
    const next = order.findIndex((node) => node.angle >= angle);
    const [before, after] = [order.at(Math.max(0, next) - 1)!, order[Math.max(0, next)]!];
    const share = ((angle - before.angle + TURN) % TURN) / ((after.angle - before.angle + TURN) % TURN || TURN);
    return (angle + (before.shown - before.angle) * (1 - share) + (after.shown - after.angle) * share + TURN) % TURN;
  };
}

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

/**
 * Move the `wanted` angles as little as possible so that they are at least `gap` apart, keeping their order.
 *
 * Neighbours that are too close form an evenly spaced block around their mean. If the circle is too small for `gap`, a
 * smaller gap is used.
 */
export function spread(wanted: readonly number[], gap: number): number[] {
  const n = wanted.length;
  if (n < 2) return [...wanted];
  const step = Math.min(gap, (0.96 * TURN) / n);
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

interface Block {
  readonly size: number;
  /** Each member would be at its wanted angle for one particular `start`. This is the sum of these values. */
  readonly sum: number;
  readonly start: number;
}

function mergeIntoBlocks(wanted: readonly number[], step: number): Block[] {
  const done: Block[] = [];
  for (const angle of wanted) {
    let block: Block = { size: 1, sum: angle, start: angle };
    let before = done.at(-1);
    while (before && before.start + before.size * step > block.start) {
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

// --- labels next to peers ---

export interface PeerLabel {
  readonly peer: number;
  /** The peer's number if it does not fit into the disc, or else an empty string. */
  readonly number: string;
  readonly lines: readonly string[];
  /** Whether `lines` include the peer's status text. */
  readonly hasNote: boolean;
  readonly x: number;
  /** The vertical center of the first line. */
  readonly y: number;
  readonly anchor: "start" | "end";
  /** The font size in pixels. It is smaller than the ring's if the text would otherwise leave the picture. */
  readonly size: number;
  /** A line that connects a displaced label to its disc, or null if the label is right next to the disc. */
  readonly leader: { x1: number; y1: number; x2: number; y2: number } | null;
}

/** The height of a line of text, in em. */
export const LINE = 1.15;
/** The average width of a character, in em. */
const CHARACTER = 0.54;
/** The margin between a label and the edge of the picture, in pixels. */
const EDGE = 3;
/** In a cluster with more peers, only every n-th peer is labelled with its number. */
const MAX_NUMBERS = 60;

interface Box {
  readonly node: RingNode;
  readonly number: string;
  readonly lines: readonly string[];
  /** Whether the label contains an attribute, which may be shown in bold and so needs more width. */
  readonly isBold: boolean;
  readonly width: number;
  readonly height: number;
  readonly anchor: PeerLabel["anchor"];
  x: number;
  y: number;
}

/**
 * Return the labels next to the peers, moved so that they do not overlap or leave the picture.
 *
 * @param notes The status text of a peer, by peer number.
 * @param attributes The lines to show above the note, by peer number.
 */
export function placeLabels(
  nodes: readonly RingNode[],
  notes: ReadonlyMap<number, string>,
  frame: RingGeometry,
  attributes: ReadonlyMap<number, readonly string[]> = new Map(),
): PeerLabel[] {
  const every = nodes.length > MAX_NUMBERS ? Math.ceil(nodes.length / 24) : 1;
  const boxes = nodes.flatMap((node) => {
    if (node.isAbsent) return [];
    const note = notes.get(node.peer);
    const wanted = note !== undefined || attributes.has(node.peer) || (!frame.isCrowded && node.peer % every === 0);
    const number = frame.hasNumbers || !wanted ? "" : String(node.peer);
    const lines = frame.hasLabels
      ? [...(attributes.get(node.peer) ?? []), ...(note ? splitLine(note, frame) : [])]
      : [];
    return number || lines.length ? [boxFor(node, number, lines, attributes.has(node.peer), frame)] : [];
  });
  const right = resolveOverlaps(
    boxes.filter((box) => box.anchor === "start"),
    frame,
  );
  const left = resolveOverlaps(
    boxes.filter((box) => box.anchor === "end"),
    frame,
  );
  // If there are too many labels, some are pushed beyond the top edge. We drop those.
  return [...left, ...right]
    .filter(({ y, height }) => y >= height / 2)
    .map((box) => ({ ...labelOf(box, frame), hasNote: frame.hasLabels && Boolean(notes.get(box.node.peer)) }));
}

/** Split a long text into two lines of similar length. */
function splitLine(note: string, frame: RingGeometry): string[] {
  const freeWidth = (frame.width / 2 - frame.radius) / frame.em - TO_LABEL;
  if (note.length <= 11 && textWidth(note) <= freeWidth) return [note];
  const blanks = [...note.matchAll(/ /g)].map(({ index }) => index);
  if (note.length <= 9 || !blanks.length) return [note];
  const off = (blank: number) => Math.abs(blank - note.length / 2 + 0.5);
  const at = blanks.reduce((best, blank) => (off(blank) < off(best) ? blank : best));
  return [note.slice(0, at), note.slice(at + 1)];
}

function boxFor(node: RingNode, number: string, lines: readonly string[], isBold: boolean, frame: RingGeometry): Box {
  const at = polar(frame, node.shown, reachOf(node, frame));
  const width = Math.max(textWidth(number, true), ...lines.map((line) => textWidth(line, isBold)));
  const height = (lines.length + (number ? 1 : 0)) * LINE * frame.em;
  // Near the top and the bottom, move the text away from the discs.
  const upright = Math.cos(node.shown);
  const lift = -upright * Math.abs(upright) * (height / 2 - 2);
  return {
    node, number, lines, isBold, height, width: (width + 0.5) * frame.em,
    anchor: at.x < frame.cx ? "end" : "start", x: at.x, y: at.y + lift,
  }; // prettier-ignore
}

/** Return a label's distance from the center of the ring, which puts it outside the peer's disc and halo. */
const reachOf = (node: RingNode, frame: RingGeometry): number => frame.radius + node.r + 0.95 * frame.em;

/**
 * Move the boxes on one side of the ring apart, by pushing them down and then back up from the bottom edge.
 *
 * The boxes are modified in place. The result omits notes that still overlap another label.
 */
function resolveOverlaps(boxes: Box[], frame: RingGeometry): Box[] {
  const sorted = [...boxes].sort((a, b) => a.y - b.y || a.node.peer - b.node.peer);
  sorted.forEach((box, i) => {
    box.y = Math.max(box.y, box.height / 2 + 2);
    for (const above of sorted.slice(0, i)) {
      if (overlap(above, box)) box.y = Math.max(box.y, above.y + (above.height + box.height) / 2);
    }
  });
  for (let i = sorted.length - 1; i >= 0; i--) {
    const box = sorted[i]!;
    box.y = Math.min(box.y, frame.height - box.height / 2 - 2);
    for (const below of sorted.slice(i + 1)) {
      if (overlap(box, below)) box.y = Math.min(box.y, below.y - (below.height + box.height) / 2);
    }
  }
  for (const box of sorted) box.x = besideRing(box, frame);
  for (const box of sorted) box.x = besideDisc(box);
  // Drop a note or a number that these moves have pushed onto another label. The peer's disc shows the same status.
  const isHidden = (box: Box, i: number) => sorted.slice(0, i).some((above) => overlap(above, box));
  return sorted.filter((box, i) => (box.number && box.lines.length) || box.isBold || !isHidden(box, i));
}

/** Return an x coordinate that keeps a vertically moved box outside the circle of discs. */
function besideRing(box: Box, frame: RingGeometry): number {
  const reach = reachOf(box.node, frame);
  const off = Math.abs(box.y - frame.cy);
  if (off >= reach) return box.x;
  const half = Math.sqrt(reach ** 2 - off ** 2);
  return box.anchor === "end" ? Math.min(box.x, frame.cx - half) : Math.max(box.x, frame.cx + half);
}

/** Return an x coordinate that keeps a box off its own disc and halo, onto which the picture's edge may push it. */
function besideDisc({ node, anchor, x, y, height }: Box): number {
  const halo = 1.2 * node.r + 4;
  const off = Math.max(0, Math.abs(y - node.y) - height / 2);
  if (off >= halo) return x;
  const half = Math.sqrt(halo ** 2 - off ** 2);
  return anchor === "end" ? Math.min(x, node.x - half) : Math.max(x, node.x + half);
}

function overlap(a: Box, b: Box): boolean {
  const from = (box: Box) => (box.anchor === "end" ? box.x - box.width : box.x);
  const apart = Math.abs(a.y - b.y) >= (a.height + b.height) / 2 - 0.01;
  return !apart && from(a) < from(b) + b.width && from(b) < from(a) + a.width;
}

function labelOf(
  { node, number, lines, isBold, x, y, height, anchor }: Box,
  frame: RingGeometry,
): Omit<PeerLabel, "hasNote"> {
  const home = polar(frame, node.shown, reachOf(node, frame));
  const edge = polar(frame, node.shown, frame.radius + node.r + 2);
  const leader = { x1: edge.x, y1: edge.y, x2: x + (anchor === "end" ? 3 : -3), y2: y };
  const moved = Math.hypot(x - home.x, y - home.y) > 1.6 * frame.em;
  const first = y - height / 2 + (LINE * frame.em) / 2;
  const freeWidth = (anchor === "end" ? x : frame.width - x) - EDGE;
  const size = Math.min(
    fitText(number, freeWidth, frame.em, true).size,
    ...lines.map((line) => fitText(line, freeWidth, frame.em, isBold).size),
  );
  const fitted = lines.map((line) => fitText(line, freeWidth, size, isBold).text);
  return { peer: node.peer, number, lines: fitted, size, x, y: first, anchor, leader: moved ? leader : null };
}

// --- paths ---

/** Return the SVG path of the clockwise arc between two angles. Equal angles give a full circle. */
export function arc(frame: Pick<RingGeometry, "cx" | "cy">, from: number, to: number, radius: number): string {
  const sweep = (((to - from) % TURN) + TURN) % TURN;
  const r = formatNumber(radius);
  if (sweep > TURN - 1e-6 || sweep === 0)
    return `M${formatNumber(frame.cx)} ${formatNumber(frame.cy - radius)}a${r} ${r} 0 1 1 -.01 0z`;
  return `M${formatPoint(polar(frame, from, radius))}A${r} ${r} 0 ${sweep > Math.PI ? 1 : 0} 1 ${formatPoint(polar(frame, to, radius))}`;
}

/** Return the SVG path of a radial line at `angle`, between the distances `from` and `to` from the center. */
export const spoke = (frame: Pick<RingGeometry, "cx" | "cy">, angle: number, from: number, to: number): string =>
  `M${formatPoint(polar(frame, angle, from))}L${formatPoint(polar(frame, angle, to))}`;

/** Return the control point of a quadratic curve from `a` to `b` that bends towards the center of the ring. */
export function bend(frame: Pick<RingGeometry, "cx" | "cy">, a: Point, b: Point): Point {
  const pull = 0.45;
  return {
    x: ((a.x + b.x) / 2) * (1 - pull) + frame.cx * pull,
    y: ((a.y + b.y) / 2) * (1 - pull) + frame.cy * pull,
  };
}

/** Return the SVG path of a curve from `a` to `b` that bends towards the center of the ring. */
export const curve = (frame: Pick<RingGeometry, "cx" | "cy">, a: Point, b: Point): string =>
  `M${formatPoint(a)}Q${formatPoint(bend(frame, a, b))} ${formatPoint(b)}`;

/** Return the point at `t`, from 0 to 1, on the quadratic curve with the control point `by`. */
export function along({ from, by, to }: { from: Point; by: Point; to: Point }, t: number): Point {
  const u = 1 - t;
  const at = (a: number, b: number, c: number) => u * u * a + 2 * u * t * b + t * t * c;
  return { x: at(from.x, by.x, to.x), y: at(from.y, by.y, to.y) };
}

const formatNumber = (n: number): string => n.toFixed(1);
const formatPoint = ({ x, y }: Point): string => `${formatNumber(x)} ${formatNumber(y)}`;
