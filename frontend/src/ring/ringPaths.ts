/** Builds the SVG paths of the ring's arcs, spokes and curves. Angles are in radians, clockwise from the top. */
import { type Center, type Point, polar, TURN } from "./ringLayout";

/** An arc that misses a full turn by less than this angle is drawn as a circle. */
const FULL_CIRCLE_TOLERANCE = 1e-6;
/** A curve's control point lies this share of the way from the middle of its ends to the center of the ring. */
const BEND_SHARE = 0.45;

const formatNumber = (n: number): string => n.toFixed(1);
const formatPoint = ({ x, y }: Point): string => `${formatNumber(x)} ${formatNumber(y)}`;

/** Return the SVG path of the clockwise arc between two angles. Equal angles give a full circle. */
export function arc(frame: Center, from: number, to: number, radius: number): string {
  const sweep = (((to - from) % TURN) + TURN) % TURN;
  const r = formatNumber(radius);
  if (sweep === 0 || sweep > TURN - FULL_CIRCLE_TOLERANCE) {
    // SVG omits an arc that ends where it starts, so this one ends 0.01 pixels short.
    const top = formatPoint({ x: frame.cx, y: frame.cy - radius });
    return `M${top}a${r} ${r} 0 1 1 -.01 0z`;
  }
  const start = formatPoint(polar(frame, from, radius));
  const end = formatPoint(polar(frame, to, radius));
  const largeArcFlag = sweep > Math.PI ? 1 : 0;
  return `M${start}A${r} ${r} 0 ${largeArcFlag} 1 ${end}`;
}

/** Return the SVG path of a radial line at `angle`, between the distances `from` and `to` from the center. */
export const spoke = (frame: Center, angle: number, from: number, to: number): string =>
  `M${formatPoint(polar(frame, angle, from))}L${formatPoint(polar(frame, angle, to))}`;

/** Return the control point of a quadratic curve from `a` to `b` that bends towards the center of the ring. */
export function bend(frame: Center, a: Point, b: Point): Point {
  return {
    x: ((a.x + b.x) / 2) * (1 - BEND_SHARE) + frame.cx * BEND_SHARE,
    y: ((a.y + b.y) / 2) * (1 - BEND_SHARE) + frame.cy * BEND_SHARE,
  };
}

/** Return the SVG path of a curve from `a` to `b` that bends towards the center of the ring. */
export const curve = (frame: Center, a: Point, b: Point): string =>
  `M${formatPoint(a)}Q${formatPoint(bend(frame, a, b))} ${formatPoint(b)}`;

/** Return the point at `t`, from 0 to 1, on the quadratic curve with the control point `by`. */
export function along({ from, by, to }: { from: Point; by: Point; to: Point }, t: number): Point {
  const u = 1 - t;
  const at = (a: number, b: number, c: number) => u * u * a + 2 * u * t * b + t * t * c;
  return { x: at(from.x, by.x, to.x), y: at(from.y, by.y, to.y) };
}
