/** Layout of the space-time diagram: ticks from left to right, one lane per peer. */
import { roundNumbers } from "../../ui/axis";

// --- time: the range of ticks shown, with fractions while dragging ---

export interface TickRange {
  readonly first: number;
  readonly until: number;
}

/** Minimum number of ticks shown. */
const MIN_TICKS = 6;

export const rangeLength = (span: TickRange): number => span.until - span.first;

/** Shift a range into the run, from 0 to `ticks`. */
export function within(span: TickRange, ticks: number): TickRange {
  const length = Math.min(rangeLength(span), Math.max(ticks, MIN_TICKS));
  const first = Math.max(0, Math.min(span.first, ticks - length));
  return { first, until: first + length };
}

export function rangeAround(tick: number, length: number, ticks: number): TickRange {
  return within({ first: tick - length / 2, until: tick + length / 2 }, ticks);
}

export function moved(span: TickRange, by: number, ticks: number): TickRange {
  return within({ first: span.first + by, until: span.until + by }, ticks);
}

/** Zoom around tick `at`; a `factor` below 1 zooms in. */
export function zoomed(span: TickRange, factor: number, at: number, ticks: number): TickRange {
  const length = Math.max(MIN_TICKS, Math.min(Math.max(ticks, MIN_TICKS), rangeLength(span) * factor));
  const share = (at - span.first) / rangeLength(span);
  const first = at - share * length;
  return within({ first, until: first + length }, ticks);
}

/** Shift a range, if necessary, so that it contains `tick` with a margin. */
export function rangeShowing(span: TickRange, tick: number, ticks: number): TickRange {
  const edge = Math.min(2, rangeLength(span) / 4);
  if (tick < span.first + edge) return moved(span, tick - edge - span.first, ticks);
  if (tick > span.until - edge) return moved(span, tick + edge - span.until, ticks);
  return span;
}

/** Return a range of `least` to `most` ticks that contains all of `some`, or the last of them. */
export function rangeContaining(some: readonly number[], least: number, most: number, ticks: number): TickRange {
  const last = Math.max(...some) + 2;
  const first = Math.max(Math.min(...some) - 1, last - most);
  const room = Math.max(0, least - (last - first)) / 2;
  return within({ first: first - room, until: last + room }, ticks);
}

/** Each tick is a column. Its events are in the middle, snapshot t is at the left edge of tick t. */
export interface Axis {
  readonly span: TickRange;
  readonly left: number;
  readonly width: number;
}

export const columnOf = (axis: Axis): number => axis.width / rangeLength(axis.span);
/** Left edge of a tick's column. */
export const edgeOf = (axis: Axis, tick: number): number => axis.left + (tick - axis.span.first) * columnOf(axis);
export const middleOf = (axis: Axis, tick: number): number => edgeOf(axis, tick + 0.5);
export const tickAt = (axis: Axis, x: number): number => Math.floor(axis.span.first + (x - axis.left) / columnOf(axis));

/** Return the ticks with a label, at least `room` pixels apart. */
export const labelledTicks = (axis: Axis, room: number): number[] =>
  roundNumbers(axis.span.first, axis.span.until - 1e-9, room / columnOf(axis));

// --- space: one lane per peer, or bands of several peers ---

export interface LaneLayout {
  readonly top: number;
  readonly height: number;
  /** Distance between two lanes, in pixels. */
  readonly pitch: number;
  /** Number of peers per band; 1: each peer has a lane. */
  readonly block: number;
  /** From top to bottom. */
  readonly peers: readonly number[];
  readonly places: ReadonlyMap<number, number>;
}

/** Minimum distance of lanes in pixels, and with a narrow filter, which leaves few lines. */
const MIN_PITCH = 5;
const MIN_FILTERED_PITCH = 2.5;
const MAX_PITCH = 72;
const BAND_PITCH = 12;

/**
 * Return lanes for all peers in `order` if there is room, else for the `concerned` ones, else bands.
 *
 * `scale`: factor of all sizes. `few`: the filter is narrow.
 */
export function layoutLanes(
  order: readonly number[],
  concerned: ReadonlySet<number>,
  top: number,
  room: number,
  scale = 1,
  few = false,
): LaneLayout {
  const most = Math.max(1, Math.floor(room / ((few ? MIN_FILTERED_PITCH : MIN_PITCH) * scale)));
  const some = order.length > most && concerned.size > 0 ? order.filter((peer) => concerned.has(peer)) : order;
  const block =
    some.length <= most ? 1 : Math.ceil(order.length / Math.max(1, Math.floor(room / (BAND_PITCH * scale))));
  const peers = block > 1 ? order : some;
  const rows = Math.ceil(peers.length / block);
  const pitch = Math.min(MAX_PITCH * scale, room / Math.max(1, rows));
  const places = new Map(peers.map((peer, i) => [peer, Math.floor(i / block)]));
  return { top, height: pitch * rows, pitch, block, peers, places };
}

export const rowsOf = (lanes: LaneLayout): number => Math.ceil(lanes.peers.length / lanes.block);

/** Return the middle of a peer's lane; undefined: it has none. */
export function yOf(lanes: LaneLayout, peer: number): number | undefined {
  const row = lanes.places.get(peer);
  return row === undefined ? undefined : lanes.top + (row + 0.5) * lanes.pitch;
}

/** Return the row at `y`, from 0; null outside of the lanes. */
export function rowAt(lanes: LaneLayout, y: number): number | null {
  const row = Math.floor((y - lanes.top) / lanes.pitch);
  return row >= 0 && row < rowsOf(lanes) ? row : null;
}

/** Return the first and the last peer of a row. */
export function peersAt(lanes: LaneLayout, row: number): readonly [number, number] {
  const some = lanes.peers.slice(row * lanes.block, (row + 1) * lanes.block);
  return [some[0]!, some.at(-1)!];
}

/** The words of a bar on the lane at `y`, from `x` on. */
export interface BarLabel {
  readonly x: number;
  readonly y: number;
  readonly width: number;
}

/** Put each label above its bar, else below it, else nowhere, so that none hides another. The first get the best places. */
export function placeBarLabels<T extends BarLabel>(
  labels: readonly T[],
  hasRoomBelow: boolean,
): (T & { isBelow: boolean })[] {
  const placed: (T & { isBelow: boolean })[] = [];
  for (const one of labels) {
    const near = placed.filter(({ x, y, width }) => y === one.y && x < one.x + one.width && one.x < x + width);
    const isBelow = (hasRoomBelow ? [false, true] : [false]).find((side) =>
      near.every((other) => other.isBelow !== side),
    );
    if (isBelow !== undefined) placed.push({ ...one, isBelow });
  }
  return placed;
}
