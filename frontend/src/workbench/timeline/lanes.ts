/** Lanes of the timeline. Marks of one shape form one path per lane, so that thousands are cheap to draw. */
import { lastTickOf } from "../../routing/routes";
import type { Cursor } from "../../run/cursor.svelte";
import { type TimeAxis, timeAxis } from "./axis";
import type { LossBand } from "../../run/history";
import type { Lane } from "../../wire";

export type MarkShape = "cross" | "expected" | "diamond" | "bar" | "tick" | "flag" | "triangle";

export interface LaneMark {
  readonly tick: number;
  readonly text: string;
  readonly lane: Lane | "lost" | "expected";
}

export interface LaneView {
  readonly name: string;
  readonly marks: readonly LaneMark[];
  readonly bands: readonly LossBand[];
}

/** Shape of a mark, by its lane; crosses are failures. */
const SHAPES: Record<LaneMark["lane"], MarkShape> = {
  peer: "bar",
  failure: "cross",
  detection: "diamond",
  operation: "bar",
  unserved: "cross",
  expected: "expected",
  network: "tick",
  property: "triangle",
  lost: "flag",
  role: "diamond",
  said: "bar",
  error: "cross",
};

const SHAPE_PATHS: Record<MarkShape, (x: number, y: number) => string> = {
  cross: (x, y) => `M${x - 3} ${y - 3}l6 6m0-6l-6 6`,
  expected: (x, y) => SHAPE_PATHS.cross(x, y),
  diamond: (x, y) => `M${x} ${y - 4}l3.5 4l-3.5 4l-3.5-4z`,
  bar: (x, y) => `M${x} ${y - 4}v8`,
  tick: (x, y) => `M${x} ${y - 5}v10`,
  triangle: (x, y) => `M${x} ${y - 4}l4 7h-8z`,
  flag: (x, y) => `M${x} ${y + 5}v-10l6 3l-6 3`,
};

/** Pixels between the different marks of one tick. */
const APART = 7;

/** Return one path per shape. Equal marks on one pixel are drawn once, different ones of one tick side by side. */
export function lanePaths(
  marks: readonly LaneMark[],
  y: number,
  xOf: (tick: number) => number,
): Map<MarkShape, string> {
  const drawn = new Set<string>();
  const paths = new Map<MarkShape, string>();
  const byTick = new Map<number, Set<MarkShape>>();
  for (const { tick, lane } of marks) byTick.set(tick, (byTick.get(tick) ?? new Set<MarkShape>()).add(SHAPES[lane]));
  for (const [tick, signs] of byTick)
    [...signs].forEach((sign, i) => {
      const x = Math.round(xOf(tick) * 2) / 2 + (i - (signs.size - 1) / 2) * APART;
      if (!drawn.has(`${sign}${x}`)) paths.set(sign, (paths.get(sign) ?? "") + SHAPE_PATHS[sign](x, y));
      drawn.add(`${sign}${x}`);
    });
  return paths;
}

/** Return the marks nearest to `tick`, at most `reach` ticks away and at most `most`. */
export function marksNear(lanes: readonly LaneView[], tick: number, reach: number, most = 4): LaneMark[] {
  return lanes
    .flatMap((lane) => lane.marks)
    .filter((mark) => Math.abs(mark.tick - tick) <= reach)
    .sort((a, b) => Math.abs(a.tick - tick) - Math.abs(b.tick - tick))
    .slice(0, most);
}

/** Return the axis of these lanes. `due`: the last tick at which an event is known to be due. */
export function axisOf(lanes: readonly LaneView[], { zoom, end }: Cursor, due = 0): TimeAxis {
  const marked = lanes.flatMap(({ marks }) => marks.map(({ tick }) => tick));
  const live = lastTickOf(end);
  return timeAxis([zoom.from, zoom.to], marked, live < due ? [live, due] : null);
}
