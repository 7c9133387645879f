/**
 * Places the labels next to the peers of the ring, so that they cover neither each other nor the discs.
 *
 * 1. Each label starts as a box just outside its disc.
 * 2. On each side of the ring, the boxes are pushed apart vertically, and then sideways off the discs.
 * 3. Boxes that found no space are dropped.
 * 4. The text of each remaining box is fitted into the picture.
 *
 * Lengths are in CSS pixels unless they are marked as em.
 */
import { LABEL_DISTANCE_EM, LINE, type Point, polar, type RingGeometry, type RingNode } from "./ringLayout";
import { fitText, textWidth } from "./textWidth";

/** In a cluster with more peers, numbers would crowd each other, so only about `THINNED_NUMBERS` peers get one. */
const MAX_NUMBERS = 60;
const THINNED_NUMBERS = 24;
/** A note of up to this length is short enough for the margin, and is never split. */
const SHORT_NOTE_CHARACTERS = 9;
/** A longer note is split even if it fits, to keep the labels narrow. */
const MAX_UNSPLIT_CHARACTERS = 11;

/** The distance from a disc to its label, which leaves space for the halo. */
const DISC_GAP_EM = 0.95;
/** The width that is added to a box, so that two labels in one row do not touch. */
const PADDING_EM = 0.5;
/** Above or below a disc, a box may come this much closer to it than `DISC_GAP_EM`. */
const LIFT_SLACK_PX = 2;
/** The margin between a label and the picture's left or right edge. */
const SIDE_EDGE_PX = 3;
/** The margin between a label and the picture's top or bottom edge. */
const TOP_EDGE_PX = 2;
/** The radius that a label must stay out of, in disc radii plus pixels. It covers the halo of `PeerGlyph.svelte`. */
const HALO_DISC_RADII = 1.2;
const HALO_EXTRA_PX = 4;
/** Boxes that were stacked edge to edge must not count as overlapping because of rounding errors. */
const ROUNDING_PX = 0.01;

/** A label that is further than this from its usual place could be taken for another peer's, so it gets a leader. */
const MAX_SHIFT_WITHOUT_LEADER_EM = 1.6;
/** The gaps at the two ends of a leader. */
const LEADER_DISC_GAP_PX = 2;
const LEADER_TEXT_GAP_PX = 3;

/** A line that connects a displaced label to its disc. */
interface Leader {
  readonly x1: number;
  readonly y1: number;
  readonly x2: number;
  readonly y2: number;
}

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
  /** The end of the text that is at `x`: "start" on the right side of the ring, and "end" on the left side. */
  readonly anchor: "start" | "end";
  /** The font size in pixels. It is smaller than the ring's if the text would otherwise leave the picture. */
  readonly size: number;
  /** Null if the label is right next to the disc. */
  readonly leader: Leader | null;
}

/** What a label says. */
interface Content extends Pick<PeerLabel, "number" | "lines" | "hasNote"> {
  /** Whether to measure the lines in bold, which needs more width. */
  readonly isBold: boolean;
  /** Whether the label is omitted if it overlaps another label. */
  readonly canBeDropped: boolean;
}

/** The space that a label takes. `x` is the edge that faces the ring, and `y` is the vertical center. */
interface Box extends Point {
  readonly node: RingNode;
  readonly content: Content;
  readonly width: number;
  readonly height: number;
  readonly anchor: PeerLabel["anchor"];
}

/**
 * Return the labels next to the peers, moved so that they do not overlap or leave the picture.
 *
 * @param notes The status text of a peer, by peer number. An empty text still gives the peer its number.
 * @param attributes The lines to show above the note, by peer number.
 */
export function placeLabels(
  nodes: readonly RingNode[],
  notes: ReadonlyMap<number, string>,
  frame: RingGeometry,
  attributes: ReadonlyMap<number, readonly string[]> = new Map(),
): PeerLabel[] {
  const numberStep = nodes.length > MAX_NUMBERS ? Math.ceil(nodes.length / THINNED_NUMBERS) : 1;
  const left: Box[] = [];
  const right: Box[] = [];
  for (const node of nodes) {
    const { peer } = node;
    const isAnnotated = notes.has(peer) || attributes.has(peer);
    const isAlwaysNumbered = !frame.isCrowded && peer % numberStep === 0;
    const wantsLabel = isAnnotated || isAlwaysNumbered;
    if (node.isAbsent || !wantsLabel) continue;

    const content = contentOf(peer, notes.get(peer), attributes.get(peer), frame);
    if (lineCount(content) === 0) continue;
    const box = boxBesideDisc(node, content, frame);
    const side = box.anchor === "end" ? left : right;
    side.push(box);
  }
  return [...arrangeSide(left, frame), ...arrangeSide(right, frame)].map((box) => labelOf(box, frame));
}

// --- 1. the text and its box ---

function contentOf(
  peer: number,
  note: string | undefined,
  attributes: readonly string[] | undefined,
  frame: RingGeometry,
): Content {
  const number = frame.hasNumbers ? "" : String(peer);
  const noteLines = frame.hasLabels && note ? splitNote(note, frame) : [];
  const lines = frame.hasLabels ? [...(attributes ?? []), ...noteLines] : [];
  const hasAttributes = attributes !== undefined;
  const hasNumberAndText = number !== "" && lines.length > 0;
  return {
    number,
    lines,
    hasNote: noteLines.length > 0,
    // An attribute may be shown in bold.
    isBold: hasAttributes,
    // A note or a number alone is no great loss, because the peer's disc shows its status too.
    canBeDropped: !hasAttributes && !hasNumberAndText,
  };
}

const lineCount = ({ number, lines }: Content): number => lines.length + (number ? 1 : 0);

/** Return a note as one line, or as two lines of similar length if it is long. */
function splitNote(note: string, frame: RingGeometry): string[] {
  if (note.length <= SHORT_NOTE_CHARACTERS) return [note];
  const freeWidthEm = (frame.width / 2 - frame.radius) / frame.em - LABEL_DISTANCE_EM;
  if (note.length <= MAX_UNSPLIT_CHARACTERS && textWidth(note) <= freeWidthEm) return [note];

  const blanks = [...note.matchAll(/ /g)].map(({ index }) => index);
  if (!blanks.length) return [note];
  const middle = (note.length - 1) / 2;
  const cut = blanks.reduce((best, blank) => (Math.abs(blank - middle) < Math.abs(best - middle) ? blank : best));
  return [note.slice(0, cut), note.slice(cut + 1)];
}

function boxBesideDisc(node: RingNode, content: Content, frame: RingGeometry): Box {
  const { number, lines, isBold } = content;
  const textEm = Math.max(textWidth(number, true), ...lines.map((line) => textWidth(line, isBold)));
  const width = (textEm + PADDING_EM) * frame.em;
  const height = lineCount(content) * LINE * frame.em;
  const { x, y } = polar(frame, node.shown, labelRadius(node, frame));
  // Near the top and the bottom of the ring, a box that is centered on this point would reach into the discs.
  const upwards = Math.cos(node.shown);
  const lift = upwards * Math.abs(upwards) * (height / 2 - LIFT_SLACK_PX);
  return { node, content, width, height, anchor: x < frame.cx ? "end" : "start", x, y: y - lift };
}

/** Return the usual distance of a label from the center of the ring. */
const labelRadius = (node: RingNode, frame: RingGeometry): number => frame.radius + node.r + DISC_GAP_EM * frame.em;

// --- 2. and 3. moving and dropping boxes ---

/** Return moved copies of the boxes on one side of the ring, without the boxes that found no space. */
function arrangeSide(boxes: readonly Box[], frame: RingGeometry): Box[] {
  const fromTop = boxes.toSorted((a, b) => a.y - b.y || a.node.peer - b.node.peer);
  const stacked = pushUp(pushDown(fromTop), frame);
  const moved = stacked.map((box) => pushOffOwnDisc(pushOffRing(box, frame)));
  return moved.filter((box, i) => {
    // If there are too many labels, `pushUp` moves the first ones beyond the top edge.
    if (box.y < box.height / 2) return false;
    if (!box.content.canBeDropped) return true;
    // The sideways moves can push a box onto another one again.
    return !moved.slice(0, i).some((above) => overlap(above, box));
  });
}

/** Move each box below the top edge and below the boxes that it overlaps. Boxes are listed from the top. */
function pushDown(boxes: readonly Box[]): Box[] {
  const placed: Box[] = [];
  for (const original of boxes) {
    const box = { ...original, y: Math.max(original.y, original.height / 2 + TOP_EDGE_PX) };
    for (const above of placed) {
      if (overlap(above, box)) box.y = Math.max(box.y, above.y + stackedDistance(above, box));
    }
    placed.push(box);
  }
  return placed;
}

/** Move each box above the bottom edge and above the boxes that it overlaps. Boxes are listed from the top. */
function pushUp(boxes: readonly Box[], frame: RingGeometry): Box[] {
  const placed: Box[] = [];
  for (const original of boxes.toReversed()) {
    const box = { ...original, y: Math.min(original.y, frame.height - original.height / 2 - TOP_EDGE_PX) };
    for (const below of placed) {
      if (overlap(box, below)) box.y = Math.min(box.y, below.y - stackedDistance(box, below));
    }
    placed.unshift(box);
  }
  return placed;
}

/** Keep a box outside the circle of discs, into which a vertical move may have pushed it. */
function pushOffRing(box: Box, frame: RingGeometry): Box {
  return pushOutOfCircle(box, frame.cx, labelRadius(box.node, frame), Math.abs(box.y - frame.cy));
}

/** Keep a box off its own disc and halo, onto which the picture's edge may have pushed it. */
function pushOffOwnDisc(box: Box): Box {
  const { node } = box;
  const distanceToNearestEdge = Math.max(0, Math.abs(box.y - node.y) - box.height / 2);
  return pushOutOfCircle(box, node.x, HALO_DISC_RADII * node.r + HALO_EXTRA_PX, distanceToNearestEdge);
}

/** Move a box sideways until it is outside a circle. `dy` is its vertical distance from the circle's center. */
function pushOutOfCircle(box: Box, centerX: number, radius: number, dy: number): Box {
  if (dy >= radius) return box;
  const dx = Math.sqrt(radius ** 2 - dy ** 2);
  const x = box.anchor === "end" ? Math.min(box.x, centerX - dx) : Math.max(box.x, centerX + dx);
  return { ...box, x };
}

function overlap(a: Box, b: Box): boolean {
  if (Math.abs(a.y - b.y) >= stackedDistance(a, b) - ROUNDING_PX) return false;
  return leftEdge(a) < leftEdge(b) + b.width && leftEdge(b) < leftEdge(a) + a.width;
}

/** Return the vertical distance between the centers of two boxes if one sits directly on the other. */
const stackedDistance = (a: Box, b: Box): number => (a.height + b.height) / 2;

const leftEdge = (box: Box): number => (box.anchor === "end" ? box.x - box.width : box.x);

// --- 4. the finished label ---

function labelOf(box: Box, frame: RingGeometry): PeerLabel {
  const { x, anchor } = box;
  const { number, lines, hasNote, isBold } = box.content;
  const freeWidth = (anchor === "end" ? x : frame.width - x) - SIDE_EDGE_PX;
  const size = Math.min(
    fitText(number, freeWidth, frame.em, true).size,
    ...lines.map((line) => fitText(line, freeWidth, frame.em, isBold).size),
  );
  return {
    peer: box.node.peer,
    number,
    lines: lines.map((line) => fitText(line, freeWidth, size, isBold).text),
    hasNote,
    x,
    y: box.y - box.height / 2 + (LINE * frame.em) / 2,
    anchor,
    size,
    leader: findLeader(box, frame),
  };
}

function findLeader({ node, x, y, anchor }: Box, frame: RingGeometry): Leader | null {
  const usual = polar(frame, node.shown, labelRadius(node, frame));
  if (Math.hypot(x - usual.x, y - usual.y) <= MAX_SHIFT_WITHOUT_LEADER_EM * frame.em) return null;
  const start = polar(frame, node.shown, frame.radius + node.r + LEADER_DISC_GAP_PX);
  const endX = anchor === "end" ? x + LEADER_TEXT_GAP_PX : x - LEADER_TEXT_GAP_PX;
  return { x1: start.x, y1: start.y, x2: endX, y2: y };
}
