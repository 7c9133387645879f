/**
 * Computes the shapes that show active faults on the ring.
 *
 * A faulty link is a chord, which is a line between two peers. A partition is a zigzag line. A fault that cannot be
 * drawn on links or at peers is a badge in a corner.
 */
import type { FaultImpact, FaultView } from "../wire";
import type { LinkGroup } from "../wire";
import { type RingGeometry, type RingNode, type Point, polar } from "./ringLayout";
import { along, bend, curve } from "./ringPaths";
import type { Box } from "./tags";

/** A fault that affects more links than this is drawn as a badge instead of as chords. */
export const MAX_CHORDS = 40;
/** If a fault has more chords than this, only one of them shows the fault's icon. */
const MAX_ICONS = 8;
/** In a larger cluster the affected links are not counted, because counting takes quadratic time and memory. */
const MAX_COUNTED_PEERS = 1500;

/** A point on a line, with the direction of the line at that point. */
export interface DirectedPoint extends Point {
  readonly degrees: number;
}

/** The line that shows one faulty link, or all faulty links of one peer. */
export interface Chord {
  readonly key: string;
  readonly fault: FaultView;
  readonly path: string;
  /** Position of the icon, and the direction of the chord there. */
  readonly icon: DirectedPoint;
  readonly hasIcon: boolean;
  /** The position of the arrow head, or null if the fault affects both directions. */
  readonly arrow: DirectedPoint | null;
}

/** A label in a corner of the picture, for a fault that is not drawn on links or at peers. */
export interface Badge {
  readonly fault: FaultView;
  readonly text: string;
  /** The senders and receivers to mark on the ring. Both lists are empty if the fault names no particular peers. */
  readonly sources: readonly number[];
  readonly targets: readonly number[];
}

export interface FaultDrawing {
  readonly chords: readonly Chord[];
  readonly badges: readonly Badge[];
}

/** The fault effects that are drawn on links. All other effects are drawn at peers. */
const ON_LINKS: readonly FaultImpact[] = ["cuts", "loses", "holds", "alters"];
/** The fault effects that a peer's disc already shows, so that they need no separate mark. */
export const ON_DISCS: readonly FaultImpact[] = ["stops", "slows"];

/** Return the chords and badges for the active faults. Faults that affect only particular peers get neither. */
export function layoutFaults(
  faults: readonly FaultView[],
  nodes: readonly RingNode[],
  frame: RingGeometry,
): FaultDrawing {
  const chords: Chord[] = [];
  const badges: Badge[] = [];
  const isDrawn = ({ from, to }: PeerPair) => !nodes[from - 1]!.isAbsent && !nodes[to - 1]!.isAbsent;
  const rayCounts = new Map<number, number>();
  faults.forEach((fault, index) => {
    const links = ON_LINKS.includes(fault.does) ? fault.links : [];
    const everywhere = links.some(({ sources, targets }) => !sources.length && !targets.length);
    if (everywhere || (!links.length && !fault.peers.length)) {
      badges.push({ fault, text: fault.label, sources: [], targets: [] });
      return;
    }
    const star = starOf(links, nodes.length);
    if (star && nodes[star.peer - 1]) {
      if (nodes[star.peer - 1]!.isAbsent) return;
      const earlierRays = rayCounts.get(star.peer) ?? 0;
      rayCounts.set(star.peer, earlierRays + 1);
      chords.push(rayOf(star, earlierRays, fault, index, nodes, frame));
      return;
    }
    const { pairs, count } = pairsOf(links, nodes.length);
    if (count > MAX_CHORDS) badges.push({ fault, text: linkCount(fault, count), ...sidesOf(links) });
    else chords.push(...pairs.filter(isDrawn).map((pair, i) => chordOf(pair, i, count, fault, index, nodes, frame)));
  });
  return { chords, badges };
}

/** The distance between the corners of a zigzag line, and their distance from its axis, in pixels. */
const [TOOTH, AMPLITUDE] = [22, 6];

/** Return the SVG path of a zigzag line between two points. */
export function zigzag(from: Point, to: Point): string {
  const [dx, dy] = [to.x - from.x, to.y - from.y];
  const length = Math.hypot(dx, dy) || 1;
  const teeth = Math.max(2, Math.round(length / TOOTH));
  const corners = Array.from({ length: teeth + 1 }, (_, i) => {
    const aside = i % teeth ? (i % 2 ? AMPLITUDE : -AMPLITUDE) / length : 0;
    return `${(from.x + (dx * i) / teeth - dy * aside).toFixed(1)} ${(from.y + (dy * i) / teeth + dx * aside).toFixed(1)}`;
  });
  return `M${corners.join("L")}`;
}

const linkCount = ({ label, does }: FaultView, count: number): string =>
  `${label ? `${label} on` : does} ${count === Infinity ? "very many" : count.toLocaleString("en")} links`;

function sidesOf(links: readonly LinkGroup[]): Pick<Badge, "sources" | "targets"> {
  const sources = new Set(links.flatMap((link) => link.sources));
  const targets = new Set(links.flatMap((link) => link.targets));
  return { sources: [...sources], targets: [...targets].filter((peer) => !sources.has(peer)) };
}

// --- faults on all links of one peer ---

interface Star {
  readonly peer: number;
  /** Whether the fault affects the peer's outgoing messages. `receives` is the same for incoming messages. */
  readonly sends: boolean;
  readonly receives: boolean;
}

/** If `links` connect one peer with all other peers, return that peer and the directions. Otherwise return null. */
function starOf(links: readonly LinkGroup[], size: number): Star | null {
  const onlyPeer = (side: readonly number[]) => (side.length === 1 ? side[0]! : null);
  const isAllOthers = (side: readonly number[]) => side.length === 0 || side.length >= size - 1;
  const directions = links.map(({ sources, targets }) =>
    isAllOthers(targets)
      ? { peer: onlyPeer(sources), sends: true }
      : isAllOthers(sources)
        ? { peer: onlyPeer(targets), sends: false }
        : null,
  );
  const peer = directions[0]?.peer ?? null;
  if (peer === null || size < 3 || directions.some((direction) => direction?.peer !== peer)) return null;
  return { peer, sends: directions.some((entry) => entry!.sends), receives: directions.some((entry) => !entry!.sends) };
}

/**
 * Return a single line from the peer towards the center, which represents all of the peer's links.
 *
 * @param earlierRays How many such lines the peer already has. Each further line gets another angle.
 * @param index The index of `fault` among the active faults.
 */
function rayOf(
  { peer, sends, receives }: Star,
  earlierRays: number,
  fault: FaultView,
  index: number,
  nodes: readonly RingNode[],
  frame: RingGeometry,
): Chord {
  const node = nodes[peer - 1]!;
  const end = polar(frame, node.shown + earlierRays * 0.5, 0.42 * frame.radius);
  const [from, to] = sends ? [node, end] : [end, node];
  const line = { from, by: { x: (from.x + to.x) / 2, y: (from.y + to.y) / 2 }, to };
  return {
    key: `${index} ${peer}`,
    fault,
    path: `M${from.x.toFixed(1)} ${from.y.toFixed(1)}L${to.x.toFixed(1)} ${to.y.toFixed(1)}`,
    icon: { ...end, degrees: directedPoint(line, 0.5).degrees },
    hasIcon: true,
    arrow: sends && receives ? null : directedPoint(line, sends ? 0.62 : 0.45),
  };
}

// --- single links ---

interface PeerPair {
  readonly from: number;
  readonly to: number;
  readonly both: boolean;
}

/**
 * Return how many pairs of peers `links` connect, and the first `MAX_CHORDS` of these pairs.
 *
 * `size` is the number of peers. If it exceeds `MAX_COUNTED_PEERS`, the count is Infinity and no pairs are returned.
 */
export function pairsOf(links: readonly LinkGroup[], size: number): { pairs: readonly PeerPair[]; count: number } {
  if (size > MAX_COUNTED_PEERS) return { pairs: [], count: Infinity };
  const allPeers = Array.from({ length: size }, (_, i) => i + 1);
  const peersOrAll = (peers: readonly number[]) => (peers.length ? peers : allPeers);
  const side = size + 1;
  const affected = new Uint8Array(side * side);
  for (const { sources, targets } of links)
    for (const from of peersOrAll(sources)) for (const to of peersOrAll(targets)) affected[from * side + to] = 1;
  const pairs: PeerPair[] = [];
  let count = 0;
  for (let from = 1; from < side; from++)
    for (let to = from + 1; to < side; to++) {
      const [there, back] = [affected[from * side + to], affected[to * side + from]];
      if (!there && !back) continue;
      if (++count <= MAX_CHORDS) pairs.push(there ? { from, to, both: !!back } : { from: to, to: from, both: false });
    }
  return { pairs, count };
}

function chordOf(
  { from, to, both }: PeerPair,
  i: number,
  count: number,
  fault: FaultView,
  index: number,
  nodes: readonly RingNode[],
  frame: RingGeometry,
): Chord {
  const [a, b] = [nodes[from - 1]!, nodes[to - 1]!];
  const line = { from: a, by: bend(frame, a, b), to: b };
  // Spread the icons of neighbouring chords so that they do not overlap.
  const aside = count <= MAX_ICONS ? (0.3 * (i - (count - 1) / 2)) / Math.max(1, count - 1) : 0;
  return {
    key: `${index} ${from} ${to}`,
    fault,
    path: curve(frame, a, b),
    icon: directedPoint(line, both ? 0.5 + aside : 0.62),
    hasIcon: count <= MAX_ICONS || i === Math.floor(count / 2),
    arrow: both ? null : directedPoint(line, 0.44),
  };
}

/** Return the point at fraction `t` of a curve, with the curve's direction there. */
function directedPoint(line: Parameters<typeof along>[0], t: number): DirectedPoint {
  const [at, ahead] = [along(line, t), along(line, t + 0.01)];
  return { ...at, degrees: (Math.atan2(ahead.y - at.y, ahead.x - at.x) * 180) / Math.PI };
}

/** Return the width in pixels of a plate with a fault's icon and `text`. */
export const plateWidth = (text: string, em: number): number => (2 + text.length * 0.57 + (text ? 0.7 : 0)) * em;

/** Return the box of the badge with this index. The badges are stacked in the bottom right corner. */
export function boxOfBadge({ text }: Badge, index: number, frame: RingGeometry): Box {
  const { em } = frame;
  const width = plateWidth(text, em);
  return {
    x: frame.width - width / 2 - 0.5 * em,
    y: frame.height - (1.2 + 1.85 * index) * em,
    width,
    height: 1.6 * em,
  };
}

/** Return the areas that the icons and badges of the faults cover. */
export function boxesOfFaults({ chords, badges }: FaultDrawing, frame: RingGeometry): Box[] {
  const { em } = frame;
  const icons = chords.map(({ fault, icon, hasIcon }) => ({
    x: icon.x,
    y: icon.y,
    width: hasIcon ? plateWidth(fault.label, em) : em,
    height: 1.6 * em,
  }));
  return [...icons, ...badges.map((badge, i) => boxOfBadge(badge, i, frame))];
}
