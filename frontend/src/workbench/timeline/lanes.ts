/**
 * Geometry of a comparison's timeline. A lane is one row, and a mark is the symbol for one event.
 *
 * All marks of one shape in a lane form a single SVG path, so that thousands of them are cheap to draw.
 */
import type { Cursor } from "../../run/cursor.svelte";
import { type TimeAxis, timeAxis } from "./axis";
import type { LossBand } from "../../run/history";
import type { Lane, Mark } from "../../wire";

export type MarkShape = "cross" | "diamond" | "bar" | "tick" | "triangle";

export interface LaneView {
  readonly name: string;
  readonly marks: readonly Mark[];
  readonly bands: readonly LossBand[];
}

/** The shape for each kind of mark. Crosses stand for failures. */
const SHAPES: Record<Lane, MarkShape> = {
  peer: "bar",
  failure: "cross",
  detection: "diamond",
  operation: "bar",
  unserved: "cross",
  network: "tick",
  property: "triangle",
  role: "diamond",
  said: "bar",
  error: "cross",
};

const SHAPE_PATHS: Record<MarkShape, (x: number, y: number) => string> = {
  cross: (x, y) => `M${x - 3} ${y - 3}l6 6m0-6l-6 6`,
  diamond: (x, y) => `M${x} ${y - 4}l3.5 4l-3.5 4l-3.5-4z`,
  bar: (x, y) => `M${x} ${y - 4}v8`,
  tick: (x, y) => `M${x} ${y - 5}v10`,
  triangle: (x, y) => `M${x} ${y - 4}l4 7h-8z`,
};

/** The distance in pixels between marks of different shapes in the same tick. */
const MARK_SPACING = 7;

/**
 * Return the SVG path data for the marks of one lane, as one path per shape.
 *
 * Marks with the same shape and position are drawn once. Different shapes in the same tick are drawn side by side.
 *
 * @param y The vertical centre of the lane.
 * @param xOf Converts a tick to an x coordinate.
 */
export function lanePaths(marks: readonly Mark[], y: number, xOf: (tick: number) => number): Map<MarkShape, string> {
  const drawn = new Set<string>();
  const paths = new Map<MarkShape, string>();
  const byTick = new Map<number, Set<MarkShape>>();
  for (const { tick, lane } of marks) byTick.set(tick, (byTick.get(tick) ?? new Set<MarkShape>()).add(SHAPES[lane]));
  for (const [tick, shapes] of byTick)
    [...shapes].forEach((shape, i) => {
      const x = Math.round(xOf(tick) * 2) / 2 + (i - (shapes.size - 1) / 2) * MARK_SPACING;
      if (!drawn.has(`${shape}${x}`)) paths.set(shape, (paths.get(shape) ?? "") + SHAPE_PATHS[shape](x, y));
      drawn.add(`${shape}${x}`);
    });
  return paths;
}

/** Return up to `limit` marks that are at most `maxDistance` ticks away from `tick`, the nearest first. */
export function marksNear(lanes: readonly LaneView[], tick: number, maxDistance: number, limit = 4): Mark[] {
  return lanes
    .flatMap((lane) => lane.marks)
    .filter((mark) => Math.abs(mark.tick - tick) <= maxDistance)
    .sort((a, b) => Math.abs(a.tick - tick) - Math.abs(b.tick - tick))
    .slice(0, limit);
}

/** Return a time axis for the cursor's zoom range, which compresses the ranges where the lanes have no marks. */
export function axisOf(lanes: readonly LaneView[], { zoom }: Cursor): TimeAxis {
  const marked = lanes.flatMap(({ marks }) => marks.map(({ tick }) => tick));
  return timeAxis([zoom.from, zoom.to], marked);
}
