/** The data types of a chart, and the functions that turn its points into SVG paths. */

/** A point of a chart. `low` and `high` are the ends of its error bar, and `label` is extra text for its tooltip. */
export interface ChartPoint {
  readonly x: number;
  readonly y: number;
  readonly low?: number | null | undefined;
  readonly high?: number | null | undefined;
  readonly label?: string;
}

export interface ChartCurve<P extends ChartPoint = ChartPoint> {
  readonly name: string;
  /** The points of the line, sorted by x. */
  readonly points: readonly P[];
  /** Single measurements, which the line does not connect. */
  readonly dots?: readonly P[];
  /** The name of a colour in tokens.css, such as `failed`. By default, the curve gets a neutral colour. */
  readonly color?: string;
}

type ToPixel = (value: number) => number;

/** The default colours, none of which means good or bad. The dash patterns distinguish the curves without colour. */
const COLORS = ["reply", "write", "hue-3", "left", "hue-6", "accent"];
const DASHES = ["none", "7 4", "2 3", "9 3 2 3", "14 4"];

export const curveStyle = ({ color }: ChartCurve, index: number): string =>
  `color: var(--${color ?? COLORS[index % COLORS.length]}); --dashes: ${DASHES[index % DASHES.length]}`;

/** Convert one count per tick, from tick `start` on, into chart points. Unchanged values are skipped. */
export function countPoints(start: number, counts: readonly number[]): ChartPoint[] {
  const points: ChartPoint[] = [];
  counts.forEach((y, i) => (y !== counts[i - 1] || i === counts.length - 1) && points.push({ x: start + i, y }));
  return points;
}

/** Return the points with x between `from` and `to`, plus one more on each side so that the line reaches the edges. */
export function pointsWithin<P extends ChartPoint>(points: readonly P[], from: number, to: number): readonly P[] {
  const end = points.findIndex(({ x }) => x > to);
  return points.slice(
    Math.max(
      0,
      points.findLastIndex(({ x }) => x <= from),
    ),
    end < 0 ? undefined : end + 1,
  );
}

export const extentOf = (values: readonly number[]): [least: number, most: number] =>
  values.length ? [values.reduce((a, b) => Math.min(a, b)), values.reduce((a, b) => Math.max(a, b))] : [0, 0];

export const linePath = (points: readonly ChartPoint[], x: ToPixel, y: ToPixel): string =>
  points.map((point, i) => `${i ? "L" : "M"}${x(point.x).toFixed(1)} ${y(point.y).toFixed(1)}`).join("");

/** Return the SVG path of the band between the points' `low` and `high` values. */
export function bandPath(points: readonly ChartPoint[], x: ToPixel, y: ToPixel): string {
  const edge = (end: "low" | "high") => points.map((point) => ({ x: point.x, y: point[end] ?? point.y }));
  return linePath([...edge("low"), ...edge("high").reverse()], x, y);
}

/** Return the SVG path of a step line. Points in the same pixel column are merged, keeping their extremes. */
export function stairsPath(points: readonly ChartPoint[], x: ToPixel, y: ToPixel): string {
  let path = linePath(points.slice(0, 1), x, y);
  for (let i = 0; i < points.length;) {
    const [column, values] = [Math.round(x(points[i]!.x)), [] as number[]];
    do values.push(points[i++]!.y);
    while (i < points.length && Math.round(x(points[i]!.x)) === column);
    path += `H${column}${(values.length > 3 ? [...extentOf(values), values.at(-1)!] : values).map((value) => `V${y(value).toFixed(1)}`).join("")}`;
  }
  return path;
}
