/** Renders the membership matrix as an image: one pixel per observer and member. */
import { NOT_LISTED } from "../../wire";

/** Red, green, blue. */
export type Rgb = readonly [number, number, number];

export interface MatrixColors {
  /** The colour of a heartbeat that has just arrived. */
  readonly fresh: Rgb;
  /** The colour of a heartbeat that is `T_FAIL` ticks old. Younger heartbeats get a mix of `fresh` and `aged`. */
  readonly aged: Rgb;
  readonly suspected: Rgb;
  readonly overdue: Rgb;
  readonly unlisted: Rgb;
  readonly self: Rgb;
}

export type Zone = "self" | "unlisted" | "trusted" | "suspected" | "overdue";

/** Classify a member list entry by its heartbeat's age in ticks. `self` is true for a peer's entry for itself. */
export function zoneOf(age: number, self: boolean, tFail: number, tCleanup: number): Zone {
  if (self) return "self";
  if (age === NOT_LISTED) return "unlisted";
  return age > tCleanup ? "overdue" : age > tFail ? "suspected" : "trusted";
}

function cellColor(age: number, self: boolean, tFail: number, tCleanup: number, colors: MatrixColors): Rgb {
  const zone = zoneOf(age, self, tFail, tCleanup);
  if (zone !== "trusted") return colors[zone];
  // The colour changes linearly up to `tFail`, so that equal differences in age look equal.
  return mix(colors.fresh, colors.aged, Math.min(1, age / Math.max(1, tFail)));
}

/** Interpolate between two colours. `t` runs from 0 for `a` to 1 for `b`. */
export function mix(a: Rgb, b: Rgb, t: number): Rgb {
  return [a[0] + (b[0] - a[0]) * t, a[1] + (b[1] - a[1]) * t, a[2] + (b[2] - a[2]) * t];
}

/** Pack a colour into one opaque 32-bit pixel, whose bytes in memory are red, green, blue and alpha. */
function pixel(color: Rgb): number {
  return new Uint32Array(new Uint8ClampedArray([...color, 255]).buffer)[0]!;
}

/**
 * Return the membership matrix as a square image of RGBA bytes.
 *
 * @param ages The heartbeat ages in ticks, with one row per observer.
 * @param order The peer numbers, starting at 1, in the order of the rows and columns.
 * @param side The width and height in pixels. With fewer pixels than peers, each pixel shows its most critical cell, so
 * that one suspected peer among a thousand stays visible.
 * @param selves Whether the diagonal holds each peer's entry for itself, which gets the colour `self`.
 */
export function matrixPixels(
  ages: Uint8Array,
  order: readonly number[],
  tFail: number,
  tCleanup: number,
  colors: MatrixColors,
  side = order.length,
  selves = true,
): Uint8ClampedArray<ArrayBuffer> {
  // The high byte is the severity and the low byte is the age, so that the largest value is the worst cell.
  const ranks = Uint16Array.from({ length: 256 }, (_, age) => severityOf(age, tFail, tCleanup) * 256 + age);
  const worst = worstCells(ages, order, ranks, side, selves);
  const table = Uint32Array.from({ length: 256 }, (_, age) => pixel(cellColor(age, false, tFail, tCleanup, colors)));
  const self = pixel(colors.self);
  const pixels = new Uint32Array(side * side);
  for (let i = 0; i < pixels.length; i++) pixels[i] = worst[i]! < 0 ? self : table[worst[i]! & 255]!;
  return new Uint8ClampedArray(pixels.buffer);
}

function severityOf(age: number, tFail: number, tCleanup: number): number {
  const order: Zone[] = ["trusted", "unlisted", "suspected", "overdue"];
  return order.indexOf(zoneOf(age, false, tFail, tCleanup));
}

/** Return the highest rank among the cells of each pixel, or -1 if the pixel has only a peer's entry for itself. */
function worstCells(
  ages: Uint8Array,
  order: readonly number[],
  ranks: Uint16Array,
  side: number,
  selves: boolean,
): Int32Array {
  const n = order.length;
  // We use plain loops over typed arrays for speed, because a thousand peers have a million cells per snapshot.
  const bins = Int32Array.from(order, (_, i) => Math.floor((i * side) / n));
  const columns = Int32Array.from(order, (peer) => peer - 1);
  const worst = new Int32Array(side * side).fill(-1);
  for (let row = 0; row < n; row++) {
    const from = columns[row]! * n;
    const to = bins[row]! * side;
    for (let column = 0; column < n; column++) {
      if (selves && row === column) continue;
      const code = ranks[ages[from + columns[column]!]!]!;
      const at = to + bins[column]!;
      if (code > worst[at]!) worst[at] = code;
    }
  }
  return worst;
}

/** Parse a computed CSS colour of the form `rgb(…)` or `color(srgb …)` into components from 0 to 255. */
export const parseColor = (css: string): Rgb => {
  const parts = css.match(/[\d.]+/g)?.map(Number) ?? [0, 0, 0];
  const scale = css.startsWith("color(") ? 255 : 1;
  return [parts[0]! * scale, parts[1]! * scale, parts[2]! * scale];
};
