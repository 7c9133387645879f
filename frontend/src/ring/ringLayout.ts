/** Layout of the ring. Position 0 is at the top, clockwise; lengths in CSS pixels, angles in radians. */
import type { PeerView, Snapshot } from "../wire";
import { fitText, textWidth } from "./textWidth";

export const TURN = 2 * Math.PI;
/** With more peers, only highlighted ones are discs; the others are strokes. */
const MAX_DISCS = 150;
/** Maximum number of highlighted peers in a cluster of more than `LARGE`; beyond it none is highlighted. */
export const MAX_HIGHLIGHTED = 16;
export const LARGE = 50;
/** Labels beside peers are omitted if they would shrink the ring below this share of its size. */
const MIN_SHARE = 0.65;
/** From the circle of discs to a label, and the least room for its text, in em. */
const TO_LABEL = 2.5;
const MIN_LABEL = 4.9;

export interface Point {
  readonly x: number;
  readonly y: number;
}

export interface RingGeometry {
  readonly width: number;
  readonly height: number;
  readonly cx: number;
  readonly cy: number;
  /** Font size. All other sizes are proportional to it, from phone to projector. */
  readonly em: number;
  /** Radius of the circle of discs. */
  readonly radius: number;
  /** Radius at which the keys are marked. */
  readonly rim: number;
  /** Radius of the largest disc. */
  readonly disc: number;
  /** Discs are large enough for the peers' numbers. */
  readonly hasNumbers: boolean;
  /** There is room for labels beside peers. */
  readonly hasLabels: boolean;
  /** There are too many peers for a disc each. */
  readonly isCrowded: boolean;
}

/**
 * `scale`: factor of text and discs; `plain`: without an inner rim; `hasTags`: values stand beside discs;
 * `characters`: of the longest attribute beside a peer.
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
  const usual = Math.max(13, Math.min(28, Math.min(width, height) / 46));
  const em = scale * usual;
  const isCrowded = peers > MAX_DISCS;
  const radiusWith = (beside: number, above: number) =>
    Math.max(4 * em, Math.min(width / 2 - beside * em, height / 2 - above * em));
  const discOn = (radius: number) => Math.max(3, Math.min(1.4 * em, (2.6 * radius) / Math.max(1, peers)));
  const tight = radiusWith(2.1, 2.1);
  const hasNumbers = discOn(tight) >= 1.15 * em;
  const radiusFor = (label: number) => radiusWith(TO_LABEL + Math.max(MIN_LABEL, label), characters ? 4.2 : 2.7);
  // Whether there are labels does not depend on the font; how much room they get does.
  const worded = radiusFor(CHARACTER * characters);
  const measured = radiusFor(Math.max(textWidth(plain ? "coordinator" : "suspected"), textWidth("n") * characters));
  // Attributes are worth a small ring, as long as its discs fit.
  const fitsAttributes = characters > 0 && plain && worded >= Math.max(4.5, 0.6 * peers) * em;
  const hasLabels = fitsAttributes || (width >= 36 * usual && worded >= MIN_SHARE * tight);
  const numbered = radiusWith(Math.max(3.6, 1.8 + textWidth(String(peers), true)), 3);
  const radius = hasLabels
    ? Math.max(0.85 * worded, Math.min(worded, measured))
    : hasNumbers
      ? hasTags
        ? radiusWith(3.6, 2.4)
        : tight
      : numbered;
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

export function polar(frame: Pick<RingGeometry, "cx" | "cy">, angle: number, radius: number): Point {
  return { x: frame.cx + radius * Math.sin(angle), y: frame.cy - radius * Math.cos(angle) };
}

/** Polar coordinates of a point. */
export function fromMiddle(
  { cx, cy }: Pick<RingGeometry, "cx" | "cy">,
  { x, y }: Point,
): { angle: number; distance: number } {
  return { angle: (Math.atan2(x - cx, cy - y) + TURN) % TURN, distance: Math.hypot(x - cx, y - cy) };
}

/** Return the item nearest to an angle, at most `reach` away, or null. */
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

export interface RingNode extends Point {
  readonly peer: number;
  /** Angle of the position, and of the disc, which may be shifted to avoid others. */
  readonly angle: number;
  readonly shown: number;
  readonly r: number;
  /** Drawn as a disc; false: as a stroke. */
  readonly isDisc: boolean;
  /** Not drawn: it is on another side of a split. */
  readonly isAbsent: boolean;
}

/** Place every peer on the circle. The area of a disc grows with the peer's copies. */
export function layoutNodes(
  peers: readonly PeerView[],
  frame: RingGeometry,
  outstanding: ReadonlySet<number>,
  isAbsent: (peer: number) => boolean = () => false,
): RingNode[] {
  const most = peers.reduce((most, peer) => Math.max(most, peer.copies), 0);
  const smallest = Math.max(3, frame.disc * 0.76);
  const discs = peers.filter(({ peer }) => !frame.isCrowded || outstanding.has(peer));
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
 * Place a mark for a position (0 to 1), `half` its width: on the ring between the discs, or outside if it does not
 * fit.
 */
export function markAt(
  position: number,
  nodes: readonly RingNode[],
  frame: RingGeometry,
  half: number,
): Point & { readonly angle: number } {
  const wanted = position * TURN;
  const clockwise = (from: number, to: number) => (to - from + TURN) % TURN;
  const discs = nodes
    .filter(({ isDisc }) => isDisc)
    .sort((a, b) => clockwise(wanted, a.angle) - clockwise(wanted, b.angle));
  const [after, before] = [discs[0], discs.at(-1)];
  if (!after || !before) return { angle: wanted, ...polar(frame, wanted, frame.radius) };
  const least = (before.r + half) / frame.radius;
  const most = (clockwise(before.shown, after.shown) || TURN) - (after.r + half) / frame.radius;
  const fits = least <= most;
  const off = clockwise(before.angle, wanted) + before.angle - before.shown;
  const angle = before.shown + (fits ? Math.max(least, Math.min(most, off)) : (least + most) / 2);
  return { angle, ...polar(frame, angle, frame.radius + (fits ? 0 : 1.35 * frame.em)) };
}

/** Return the place of a peer's small sign; they stand in a row towards the centre. */
export const markPlace = ({ x, y, r, shown }: RingNode, number: number, { em }: RingGeometry): Point =>
  polar({ cx: x, cy: y }, shown, -(r + (1 + number * 1.35) * em));

/** Return where an angle is drawn, so that a key stays between the same two peers although their discs are shifted. */
export function shiftedLike(nodes: readonly RingNode[]): (angle: number) => number {
  const order = nodes.toSorted((a, b) => a.angle - b.angle);
  return (angle) => {
    const next = order.findIndex((node) => node.angle >= angle);
    const [before, after] = [order.at(Math.max(0, next) - 1)!, order[Math.max(0, next)]!];
    const share = ((angle - before.angle + TURN) % TURN) / ((after.angle - before.angle + TURN) % TURN || TURN);
    return (angle + (before.shown - before.angle) * (1 - share) + (after.shown - after.angle) * share + TURN) % TURN;
  };
}

/** One position of a peer on the ring; with virtual nodes it has several. */
export interface PeerPosition {
  readonly peer: number;
  readonly angle: number;
}

/** Return all positions of these peers, clockwise. `places`: as in `Snapshot`; null: too many to draw. */
export function positionsOf(nodes: readonly RingNode[], places: Snapshot["places"]): PeerPosition[] {
  if (!places) return [];
  const all = nodes.flatMap(
    ({ peer, angle }) => places[peer - 1]?.map((place) => ({ peer, angle: place * TURN })) ?? [{ peer, angle }],
  );
  return all.sort((a, b) => a.angle - b.angle);
}

/** Return the position of each replica that is the first one clockwise from `angle`. */
export function positionsAfter(
  angle: number,
  replicas: readonly number[],
  clockwise: readonly PeerPosition[],
): PeerPosition[] {
  const from = [...clockwise.filter((place) => place.angle >= angle), ...clockwise];
  return replicas.flatMap((replica) => from.find(({ peer }) => peer === replica) ?? []);
}

/**
 * Return angles near the wanted ones, in the same order, at least `gap` apart.
 *
 * Neighbours that are too close form a block around their mean. If the circle is too small for `gap`, all gaps shrink.
 */
export function spread(wanted: readonly number[], gap: number): number[] {
  const n = wanted.length;
  if (n < 2) return [...wanted];
  const step = Math.min(gap, (0.96 * TURN) / n);
  const order = wanted.map((_, i) => i).sort((a, b) => wanted[a]! - wanted[b]! || a - b);
  const sorted = order.map((i) => wanted[i]!);
  // Three copies of the circle in a row; the result is the middle one, whose ends have neighbours on both sides.
  const turns = [-TURN, 0, TURN].flatMap((turn) => sorted.map((angle) => angle + turn));
  const spaced = blocks(turns, step).flatMap((block) =>
    Array.from({ length: block.size }, (_, k) => block.start + k * step),
  );
  const result = new Array<number>(n);
  order.forEach((i, at) => (result[i] = spaced[n + at]!));
  return result;
}

interface Block {
  readonly size: number;
  /** Sum of the block's starts that its members prefer. */
  readonly sum: number;
  readonly start: number;
}

function blocks(wanted: readonly number[], step: number): Block[] {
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

// --- labels beside peers: they never overlap or leave the picture, and shifted ones get a leader line ---

export interface PeerLabel {
  readonly peer: number;
  /** The peer's number if its disc is too small for it, else empty. */
  readonly number: string;
  readonly lines: readonly string[];
  readonly x: number;
  /** Center of the first line. */
  readonly y: number;
  readonly anchor: "start" | "end";
  /** Font size: that of the ring, or less if the text would cross the edge. */
  readonly size: number;
  /** Line to the disc; null: the label is beside it. */
  readonly leader: { x1: number; y1: number; x2: number; y2: number } | null;
}

/** Height of a line and mean width of a character, in em. */
export const LINE = 1.15;
const CHARACTER = 0.54;
/** Pixels between a label and the edge of the picture. */
const EDGE = 3;
/** With more peers, only every second, third, … one has its number. */
const MAX_NUMBERS = 60;

interface Box {
  readonly node: RingNode;
  readonly number: string;
  readonly lines: readonly string[];
  /** An attribute may be set in bold. */
  readonly isBold: boolean;
  readonly width: number;
  readonly height: number;
  readonly anchor: PeerLabel["anchor"];
  x: number;
  y: number;
}

/** `notes`: texts by peer; `attributes`: lines above them. */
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
  // Labels that a crowd has pushed over the top are left out.
  return [...left, ...right].filter(({ y, height }) => y >= height / 2).map((box) => labelOf(box, frame));
}

/** Split a long text into two lines of similar length. */
function splitLine(note: string, frame: RingGeometry): string[] {
  const room = (frame.width / 2 - frame.radius) / frame.em - TO_LABEL;
  if (note.length <= 11 && textWidth(note) <= room) return [note];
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

/** Distance of a label from the center: outside all discs and their halos. */
const reachOf = (node: RingNode, frame: RingGeometry): number => frame.radius + node.r + 0.95 * frame.em;

/** Resolve overlaps on one side: push boxes down, then back up from the bottom edge. */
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
  // A note that these shifts have pushed onto another label is left out; the shape of its disc says the same.
  const isHidden = (box: Box, i: number) => sorted.slice(0, i).some((above) => overlap(above, box));
  return sorted.filter((box, i) => box.number || box.isBold || !isHidden(box, i));
}

/** Keep a shifted box off the discs beside it. */
function besideRing(box: Box, frame: RingGeometry): number {
  const reach = reachOf(box.node, frame);
  const off = Math.abs(box.y - frame.cy);
  if (off >= reach) return box.x;
  const half = Math.sqrt(reach ** 2 - off ** 2);
  return box.anchor === "end" ? Math.min(box.x, frame.cx - half) : Math.max(box.x, frame.cx + half);
}

/** Keep a box that the edge of the picture has pushed back off its own disc and halo. */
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

function labelOf({ node, number, lines, isBold, x, y, height, anchor }: Box, frame: RingGeometry): PeerLabel {
  const home = polar(frame, node.shown, reachOf(node, frame));
  const edge = polar(frame, node.shown, frame.radius + node.r + 2);
  const leader = { x1: edge.x, y1: edge.y, x2: x + (anchor === "end" ? 3 : -3), y2: y };
  const moved = Math.hypot(x - home.x, y - home.y) > 1.6 * frame.em;
  const first = y - height / 2 + (LINE * frame.em) / 2;
  const room = (anchor === "end" ? x : frame.width - x) - EDGE;
  const size = Math.min(
    fitText(number, room, frame.em, true).size,
    ...lines.map((line) => fitText(line, room, frame.em, isBold).size),
  );
  const fitted = lines.map((line) => fitText(line, room, size, isBold).text);
  return { peer: node.peer, number, lines: fitted, size, x, y: first, anchor, leader: moved ? leader : null };
}

// --- paths ---

/** Path of the arc clockwise from one angle to another. */
export function arc(frame: Pick<RingGeometry, "cx" | "cy">, from: number, to: number, radius: number): string {
  const sweep = (((to - from) % TURN) + TURN) % TURN;
  const r = fix(radius);
  if (sweep > TURN - 1e-6 || sweep === 0) return `M${fix(frame.cx)} ${fix(frame.cy - radius)}a${r} ${r} 0 1 1 -.01 0z`;
  return `M${pair(polar(frame, from, radius))}A${r} ${r} 0 ${sweep > Math.PI ? 1 : 0} 1 ${pair(polar(frame, to, radius))}`;
}

/** Path of a line along the radius. */
export const spoke = (frame: Pick<RingGeometry, "cx" | "cy">, angle: number, from: number, to: number): string =>
  `M${pair(polar(frame, angle, from))}L${pair(polar(frame, angle, to))}`;

/** Control point of the curve between two points, which bends towards the center. */
export function bend(frame: Pick<RingGeometry, "cx" | "cy">, a: Point, b: Point): Point {
  const pull = 0.45;
  return {
    x: ((a.x + b.x) / 2) * (1 - pull) + frame.cx * pull,
    y: ((a.y + b.y) / 2) * (1 - pull) + frame.cy * pull,
  };
}

export const curve = (frame: Pick<RingGeometry, "cx" | "cy">, a: Point, b: Point): string =>
  `M${pair(a)}Q${pair(bend(frame, a, b))} ${pair(b)}`;

/** Point of a quadratic curve at `t`, from 0 to 1. */
export function along({ from, by, to }: { from: Point; by: Point; to: Point }, t: number): Point {
  const u = 1 - t;
  const at = (a: number, b: number, c: number) => u * u * a + 2 * u * t * b + t * t * c;
  return { x: at(from.x, by.x, to.x), y: at(from.y, by.y, to.y) };
}

const fix = (n: number): string => n.toFixed(1);
const pair = ({ x, y }: Point): string => `${fix(x)} ${fix(y)}`;
