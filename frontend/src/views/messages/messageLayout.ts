/**
 * Computes the layout of the space-time diagram. Time runs to the right, and each peer has a horizontal lane.
 *
 * If there are too many peers, several of them share one lane, which is then called a band.
 */
import { roundNumbers } from "../../ui/axis";

// --- time axis ---

/** The visible ticks, from `first` up to but not including `until`. Both can be fractional after a pan or zoom. */
export interface TickRange {
  readonly first: number;
  readonly until: number;
}

/** Minimum number of ticks shown. */
const MIN_TICKS = 6;

export const rangeLength = (span: TickRange): number => span.until - span.first;

/** Shift `span` so that it lies between 0 and `ticks`, the length of the run. A range that is too long is shortened. */
export function within(span: TickRange, ticks: number): TickRange {
  const length = Math.min(rangeLength(span), Math.max(ticks, MIN_TICKS));
  const first = Math.max(0, Math.min(span.first, ticks - length));
  return { first, until: first + length };
}

/** Return a range of `length` ticks centered on `tick`, kept within a run of `ticks` ticks. */
export function rangeAround(tick: number, length: number, ticks: number): TickRange {
  return within({ first: tick - length / 2, until: tick + length / 2 }, ticks);
}

/** Return `span` shifted by `by` ticks, kept within a run of `ticks` ticks. */
export function moved(span: TickRange, by: number, ticks: number): TickRange {
  return within({ first: span.first + by, until: span.until + by }, ticks);
}

/**
 * Return `span` with its length multiplied by `factor`, so that tick `at` stays in place. A factor below 1 zooms in.
 */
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

/**
 * Return a range of `minLength` to `maxLength` ticks that contains the `wanted` ticks, in a run of `ticks` ticks.
 *
 * If the wanted ticks are too far apart, the range contains the latest of them.
 */
export function rangeContaining(
  wanted: readonly number[],
  minLength: number,
  maxLength: number,
  ticks: number,
): TickRange {
  const last = Math.max(...wanted) + 2;
  const first = Math.max(Math.min(...wanted) - 1, last - maxLength);
  const padding = Math.max(0, minLength - (last - first)) / 2;
  return within({ first: first - padding, until: last + padding }, ticks);
}

/**
 * The time axis, which maps the ticks in `span` to `width` pixels starting at `left`.
 *
 * Each tick is a column. Its events are drawn in the middle, and snapshot t is at the left edge of tick t.
 */
export interface Axis {
  readonly span: TickRange;
  readonly left: number;
  readonly width: number;
}

/** Return the width of one tick in pixels. */
export const columnOf = (axis: Axis): number => axis.width / rangeLength(axis.span);
/** Return the x position of the left edge of a tick's column. */
export const edgeOf = (axis: Axis, tick: number): number => axis.left + (tick - axis.span.first) * columnOf(axis);
/** Return the x position of the middle of a tick's column. */
export const middleOf = (axis: Axis, tick: number): number => edgeOf(axis, tick + 0.5);
/** Return the tick whose column contains `x`. */
export const tickAt = (axis: Axis, x: number): number => Math.floor(axis.span.first + (x - axis.left) / columnOf(axis));

/** Return the round tick numbers to label on the axis, at least `minDistance` pixels apart. */
export const labelledTicks = (axis: Axis, minDistance: number): number[] =>
  roundNumbers(axis.span.first, axis.span.until - 1e-9, minDistance / columnOf(axis));

// --- space: one lane per peer, or bands of several peers ---

export interface LaneLayout {
  readonly top: number;
  readonly height: number;
  /** Distance between two lanes, in pixels. */
  readonly pitch: number;
  /** The number of peers that share one lane. It is 1 unless there are too many peers. */
  readonly block: number;
  /** The peers that are shown, from top to bottom. */
  readonly peers: readonly number[];
  /** The index of each peer's row, by peer number. */
  readonly places: ReadonlyMap<number, number>;
}

/** The minimum distance between lanes, in pixels. */
const MIN_PITCH = 5;
/** Lanes can be this close, in pixels, if a filter leaves only a few messages. */
const MIN_FILTERED_PITCH = 2.5;
const MAX_PITCH = 72;
const BAND_PITCH = 12;

/**
 * Assign the peers to horizontal lanes within `maxHeight` pixels below `top`.
 *
 * Each peer in `order` gets its own lane if all fit. Otherwise only the `concerned` peers get lanes. If those do not
 * fit either, all peers are shown and several share each lane.
 *
 * @param scale The factor for all sizes.
 * @param isFiltered Whether the filter selects a single peer, key or transaction, which allows closer lanes.
 */
export function layoutLanes(
  order: readonly number[],
  concerned: ReadonlySet<number>,
  top: number,
  maxHeight: number,
  scale = 1,
  isFiltered = false,
): LaneLayout {
  const maxLanes = Math.max(1, Math.floor(maxHeight / ((isFiltered ? MIN_FILTERED_PITCH : MIN_PITCH) * scale)));
  const candidates =
    order.length > maxLanes && concerned.size > 0 ? order.filter((peer) => concerned.has(peer)) : order;
  const block =
    candidates.length <= maxLanes
      ? 1
      : Math.ceil(order.length / Math.max(1, Math.floor(maxHeight / (BAND_PITCH * scale))));
  const peers = block > 1 ? order : candidates;
  const rows = Math.ceil(peers.length / block);
  const pitch = Math.min(MAX_PITCH * scale, maxHeight / Math.max(1, rows));
  const places = new Map(peers.map((peer, i) => [peer, Math.floor(i / block)]));
  return { top, height: pitch * rows, pitch, block, peers, places };
}

export const rowsOf = (lanes: LaneLayout): number => Math.ceil(lanes.peers.length / lanes.block);

/** Return the y position of the middle of a peer's lane, or undefined if the peer is not shown. */
export function yOf(lanes: LaneLayout, peer: number): number | undefined {
  const row = lanes.places.get(peer);
  return row === undefined ? undefined : lanes.top + (row + 0.5) * lanes.pitch;
}

/** Return the index of the row at `y`, or null if `y` is outside the lanes. */
export function rowAt(lanes: LaneLayout, y: number): number | null {
  const row = Math.floor((y - lanes.top) / lanes.pitch);
  return row >= 0 && row < rowsOf(lanes) ? row : null;
}

/** Return the first and the last peer of a row. */
export function peersAt(lanes: LaneLayout, row: number): readonly [number, number] {
  const peers = lanes.peers.slice(row * lanes.block, (row + 1) * lanes.block);
  return [peers[0]!, peers.at(-1)!];
}

/**
 * The position and width of the label of an operation's bar. `x` is its left edge, and `y` is the middle of the lane.
 */
export interface BarLabel {
  readonly x: number;
  readonly y: number;
  readonly width: number;
}

/**
 * Place each label above its bar, or below if it would overlap there. A label that fits on neither side is dropped.
 *
 * Earlier labels have priority. Labels go below only if `hasRoomBelow` is true.
 */
export function placeBarLabels<T extends BarLabel>(
  labels: readonly T[],
  hasRoomBelow: boolean,
): (T & { isBelow: boolean })[] {
  const placed: (T & { isBelow: boolean })[] = [];
  for (const label of labels) {
    const near = placed.filter(({ x, y, width }) => y === label.y && x < label.x + label.width && label.x < x + width);
    const isBelow = (hasRoomBelow ? [false, true] : [false]).find((side) =>
      near.every((other) => other.isBelow !== side),
    );
    if (isBelow !== undefined) placed.push({ ...label, isBelow });
  }
  return placed;
}
