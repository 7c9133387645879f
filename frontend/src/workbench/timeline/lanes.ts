/** Lanes of the timeline. Marks of one shape form one path per lane, so that thousands are cheap to draw. */
import type { LossBand } from "../../run/history";
import type { Lane } from "../../wire";

export type MarkShape = "cross" | "diamond" | "bar" | "tick" | "flag" | "triangle";

export interface LaneMark {
  readonly tick: number;
  readonly text: string;
  readonly lane: Lane | "lost";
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
  network: "tick",
  property: "triangle",
  lost: "flag",
  role: "diamond",
  error: "cross",
};

const SHAPE_PATHS: Record<MarkShape, (x: number, y: number) => string> = {
  cross: (x, y) => `M${x - 3} ${y - 3}l6 6m0-6l-6 6`,
  diamond: (x, y) => `M${x} ${y - 4}l3.5 4l-3.5 4l-3.5-4z`,
  bar: (x, y) => `M${x} ${y - 4}v8`,
  tick: (x, y) => `M${x} ${y - 5}v10`,
  triangle: (x, y) => `M${x} ${y - 4}l4 7h-8z`,
  flag: (x, y) => `M${x} ${y + 5}v-10l6 3l-6 3`,
};

/** Return one path per shape; marks on the same pixel are drawn once. */
export function lanePaths(marks: readonly LaneMark[], y: number, xOf: (tick: number) => number): Map<MarkShape, string> {
  const drawn = new Set<string>();
  const paths = new Map<MarkShape, string>();
  for (const mark of marks) {
    const sign = SHAPES[mark.lane];
    const x = Math.round(xOf(mark.tick) * 2) / 2;
    if (drawn.has(`${sign}${x}`)) continue;
    drawn.add(`${sign}${x}`);
    paths.set(sign, (paths.get(sign) ?? "") + SHAPE_PATHS[sign](x, y));
  }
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
