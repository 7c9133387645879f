/** Places the labels that explain the marks of the ring. A label never covers anything; without space, it is dropped. */
import { LINE, type Point, type RingGeometry, TURN } from "./ringLayout";
import { beside, type Box, gapTo, sharedArea, TURNS } from "./tags";
import { textWidth } from "./textWidth";

/** A circle around a mark. Its label goes beside it, preferably in the direction `angle`. */
export interface Anchor extends Point {
  readonly r: number;
  readonly angle: number;
}

export interface MarkLabel {
  /** The kind of mark that the label explains. */
  readonly name: string;
  readonly text: string;
  readonly tone: "quiet" | "accent" | "good" | "doubtful" | "bad";
  /** Marks of this kind. The label goes to the first mark that has space beside it. */
  readonly anchors: readonly Anchor[];
  /** Whether the label is bold, and may move far from its mark, or onto the ring's line, to find space. */
  readonly isUrgent?: boolean;
}

export interface PlacedLabel extends Box, Omit<MarkLabel, "anchors" | "text"> {
  readonly lines: readonly string[];
  /** A line from the mark to a label that is not right beside it, or else null. */
  readonly leader: { readonly from: Point; readonly to: Point } | null;
}

type Disc = Point & { readonly r: number };

/** The distances to try between a label and its mark, in em. */
const DISTANCES = [0, 1.2, 2.4];
const URGENT_DISTANCES = [0, 1.2, 2.4, 3.6, 5, 6.5];
/** The free space around a label, in pixels. */
const PADDING = 2;
/** The search tries only this many marks of one kind, because it runs in every frame. */
const MAX_ANCHORS = 6;
/** A label with more characters is tried on two lines first, and any shorter label on one line. */
const MAX_LINE_CHARACTERS = 18;

/** Break a text at its blanks into at most `count` lines of similar length. */
function breakLines(text: string, count: number): string[] {
  const blanks = [...text.matchAll(/ /g)].map(({ index }) => index);
  if (count === 1 || !blanks.length) return [text];
  const offTarget = (blank: number) => Math.abs(blank - text.length / count);
  const at = blanks.reduce((best, blank) => (offTarget(blank) < offTarget(best) ? blank : best));
  return [text.slice(0, at), ...breakLines(text.slice(at + 1), count - 1)];
}

/** Return the ways to break a text into lines, in order of preference. */
function lineBreaksOf(text: string): string[][] {
  const counts = text.length > MAX_LINE_CHARACTERS ? [2, 1, 3] : [1, 2];
  return counts.map((count) => breakLines(text, count));
}

/** Return the shortest line from the edge of a mark to a box. */
function leaderTo(box: Box, anchor: Anchor): NonNullable<PlacedLabel["leader"]> {
  const clamp = (value: number, center: number, size: number) =>
    Math.max(center - size / 2, Math.min(center + size / 2, value));
  const to = { x: clamp(anchor.x, box.x, box.width), y: clamp(anchor.y, box.y, box.height) };
  const share = anchor.r / Math.hypot(to.x - anchor.x, to.y - anchor.y);
  return { from: { x: anchor.x + (to.x - anchor.x) * share, y: anchor.y + (to.y - anchor.y) * share }, to };
}

/** Return whether a leader passes over a disc, at which it would then seem to start. */
function crossesDisc({ from, to }: NonNullable<PlacedLabel["leader"]>, discs: readonly Disc[]): boolean {
  const points = [0.2, 0.4, 0.6, 0.8].map((t) => ({
    x: from.x + (to.x - from.x) * t,
    y: from.y + (to.y - from.y) * t,
  }));
  return discs.some(({ x, y, r }) => points.some((point) => Math.hypot(point.x - x, point.y - y) < r));
}

/** Return whether a box touches the circle of peers. On a crowded ring, that circle is a wide band of strokes. */
function touchesRing(box: Box, { cx, cy, radius, em, isCrowded }: RingGeometry): boolean {
  const halfWidth = (isCrowded ? 0.7 : 0.2) * em;
  const nearest = gapTo(box, { x: cx, y: cy, r: 0 });
  const farthest = Math.hypot(Math.abs(box.x - cx) + box.width / 2, Math.abs(box.y - cy) + box.height / 2);
  return nearest < radius + halfWidth && farthest > radius - halfWidth;
}

function findPlace(
  { anchors, text, ...label }: MarkLabel,
  isFree: (box: Box) => boolean,
  discs: readonly Disc[],
  frame: RingGeometry,
): PlacedLabel | null {
  const shapes = lineBreaksOf(text).map((lines) => ({
    lines,
    width: Math.max(...lines.map((line) => textWidth(line, label.isUrgent))) * frame.em,
    height: lines.length * LINE * frame.em,
  }));
  for (const distance of label.isUrgent ? URGENT_DISTANCES : DISTANCES)
    for (const anchor of anchors.slice(0, MAX_ANCHORS)) {
      const r = anchor.r + distance * frame.em;
      const others = discs.filter(({ x, y }) => x !== anchor.x || y !== anchor.y);
      for (const shape of shapes)
        for (const turn of TURNS) {
          const box = beside({ ...anchor, ...shape, r }, anchor.angle + turn * TURN, frame);
          const padded = { ...box, width: box.width + 2 * PADDING, height: box.height + 2 * PADDING };
          // The edge of the picture may have pushed the label back onto its mark.
          const gap = gapTo(box, anchor);
          if (gap < 0 || !isFree(padded)) continue;
          const leader = distance ? leaderTo(box, anchor) : null;
          const isAmbiguous = leader
            ? crossesDisc(leader, others)
            : others.some((disc) => gapTo(box, disc) < gap + PADDING);
          if (!isAmbiguous) return { ...label, ...box, lines: shape.lines, leader };
        }
    }
  return null;
}

/**
 * Return the labels for which there is space. Earlier labels get the better places.
 *
 * @param caption The rows of the caption. Labels keep a distance from them, so that they are not read as one text.
 * @param discs The peers. A label must not seem to belong to the wrong one.
 */
export function placeMarkLabels(
  wanted: readonly MarkLabel[],
  obstacles: readonly Box[],
  caption: readonly Box[],
  discs: readonly Disc[],
  frame: RingGeometry,
): PlacedLabel[] {
  const placed: PlacedLabel[] = [];
  const margins = caption.map((row) => ({
    ...row,
    width: row.width + 2 * frame.em,
    height: row.height + 1.5 * frame.em,
  }));
  const covers = (box: Box, others: readonly Box[]) => others.some((other) => sharedArea(box, other) > 0);
  const isFree = (box: Box) => !covers(box, placed) && !covers(box, caption) && !covers(box, obstacles);
  const isClear = (box: Box) => !touchesRing(box, frame) && !covers(box, margins) && isFree(box);
  for (const label of wanted) {
    const isAcceptable = (box: Box) => (label.isUrgent || !touchesRing(box, frame)) && isFree(box);
    const found = findPlace(label, isClear, discs, frame) ?? findPlace(label, isAcceptable, discs, frame);
    if (found) placed.push(found);
  }
  return placed;
}
