/** Places tags, which are small labels next to discs, such as the value of a copy. Each goes where it hides least. */
import type { PeerLabel } from "./peerLabels";
import { LINE, type Point, polar, type RingGeometry, TURN } from "./ringLayout";
import { textWidth } from "./textWidth";

/** A rectangle. `x` and `y` are its center. */
export interface Box extends Point {
  readonly width: number;
  readonly height: number;
}

/** A label to place next to the circle with center `x`, `y` and radius `r`, preferably in the direction `angle`. */
export interface Tag extends Box {
  readonly r: number;
  readonly angle: number;
  /** Whether to omit the tag if it would cover something else. */
  readonly isOptional?: boolean;
}

/** The directions to try, as offsets from the preferred direction in fractions of a full turn. */
export const TURNS = [0, 1, -1, 2, -2, 3, -3, 4, -4, 5, -5, 6, -6, 7, -7, 8].map((step) => step / 16);
/** The extra distances to try between a tag and its circle, in em. */
const SHIFTS = [0, 0.5, 1];
/** The minimum distance from a tag to its circle and to the edge of the picture, in pixels. */
const GAP = 3;

/** Return the bounding box of a circle with radius `r`. */
export const boxAround = ({ x, y }: Point, r: number): Box => ({ x, y, width: 2 * r, height: 2 * r });

/** Return small boxes along a line, so that the line can serve as an obstacle for tags. */
export const boxesAlong = (line: { at(share: number): Point }, { em }: RingGeometry): Box[] =>
  Array.from({ length: 11 }, (_, i) => boxAround(line.at(i / 10), 0.3 * em));

/** Return the bounding box of a peer's label. */
export function boxOfLabel({ x, y, number, lines, size, anchor }: PeerLabel): Box {
  const all = number ? [number, ...lines] : lines;
  const [width, line] = [Math.max(...all.map((text) => textWidth(text))) * size, LINE * size];
  const height = all.length * line;
  return { x: x + (anchor === "end" ? -width : width) / 2, y: y + (height - line) / 2, width, height };
}

/** Return the area in which two boxes overlap, or 0 if they do not. */
export const sharedArea = (a: Box, b: Box): number =>
  Math.max(0, Math.min(a.width, b.width, (a.width + b.width) / 2 - Math.abs(a.x - b.x))) *
  Math.max(0, Math.min(a.height, b.height, (a.height + b.height) / 2 - Math.abs(a.y - b.y)));

/** Return the distance from a box to the edge of a circle. */
export const gapTo = (box: Box, { x, y, r }: Point & { readonly r: number }): number =>
  Math.hypot(Math.max(0, Math.abs(x - box.x) - box.width / 2), Math.max(0, Math.abs(y - box.y) - box.height / 2)) - r;

/**
 * Return the tags, each moved to the position inside the picture where it covers the fewest obstacles and other tags.
 *
 * Earlier tags get the better positions, and an optional tag may be omitted. A tag avoids being closer to any of the
 * `discs` than to its own circle, because it would then seem to belong to the wrong peer.
 */
export function placeTags<T extends Tag>(
  tags: readonly T[],
  obstacles: readonly Box[],
  frame: RingGeometry,
  discs: readonly (Point & { readonly r: number })[] = [],
): T[] {
  const taken = [...obstacles];
  return tags.flatMap((tag) => {
    const reach = tag.r + tag.width + 2 * frame.em;
    const neighbours = discs.filter(
      ({ x, y, r }) => (x !== tag.x || y !== tag.y) && Math.hypot(x - tag.x, y - tag.y) < reach + r,
    );
    const candidates = (tag.isOptional ? [0] : SHIFTS).flatMap((shift) =>
      TURNS.map((turn) => {
        const box = beside({ ...tag, r: tag.r + shift * frame.em }, tag.angle + turn * TURN, frame);
        const padded = { ...box, width: box.width + GAP, height: box.height + GAP };
        const hidden = taken.reduce((sum, other) => sum + sharedArea(padded, other), 0);
        const isAmbiguous = !tag.isOptional && neighbours.some((disc) => gapTo(box, disc) < gapTo(box, tag) + GAP);
        return {
          box,
          hidden,
          cost: 4 * hidden + (Math.abs(turn) + shift / 2 + 2 * Number(isAmbiguous)) * frame.em ** 2,
        };
      }),
    );
    const { box, hidden } = candidates.reduce((best, candidate) => (candidate.cost < best.cost ? candidate : best));
    if (tag.isOptional && hidden > frame.em) return [];
    taken.push(box);
    return { ...tag, ...box };
  });
}

/** Return the box of a tag that touches its circle in the direction `angle`, moved into the picture if necessary. */
export function beside({ x, y, r, width, height }: Tag, angle: number, frame: RingGeometry): Box {
  const [across, up] = [Math.abs(Math.sin(angle)), Math.abs(Math.cos(angle))];
  const reach = Math.min((width / 2 + r + GAP) / across, (height / 2 + r + GAP) / up);
  const at = polar({ cx: x, cy: y }, angle, reach);
  const clamp = (value: number, size: number, room: number) =>
    Math.max(size / 2 + GAP, Math.min(room - size / 2 - GAP, value));
  return { x: clamp(at.x, width, frame.width), y: clamp(at.y, height, frame.height), width, height };
}
