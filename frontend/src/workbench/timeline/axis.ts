/** A non-linear time axis. Long ranges without events are compressed, which leaves more width for the events. */

/** How many ticks before and after an event are drawn at full width. */
const [TICKS_BEFORE, TICKS_AFTER] = [8, 16];
/** The width of a compressed tick, as a fraction of the full width. */
const QUIET_SCALE = 0.12;
/** A range without events is compressed only if it has at least this many ticks. */
const MIN_QUIET_TICKS = 30;
/** A compressed range begins and ends at a multiple of this many ticks, because the axis labels its edges. */
const EDGE_STEP_TICKS = 10;

/** The directions in time, as `Cursor.toMark` takes them. */
export const FORWARD = 1;
export const BACKWARD = -1;

export type Stretch = readonly [from: number, to: number];

export interface TimeAxis {
  /** The ranges of ticks that are compressed, in ascending order. */
  readonly quiet: readonly Stretch[];
  /** Return the position of a tick: 0 at the left edge and 1 at the right edge. Other values are out of view. */
  shareOf(tick: number): number;
  /** Return the tick at a position, which may be fractional. This is the inverse of `shareOf`. */
  tickAt(share: number): number;
}

/** Return the range that is drawn at full width for events from `first` to `last`. */
const widen = ([first, last]: Stretch): Stretch => [
  Math.round((first - TICKS_BEFORE) / EDGE_STEP_TICKS) * EDGE_STEP_TICKS,
  Math.round((last + TICKS_AFTER) / EDGE_STEP_TICKS) * EDGE_STEP_TICKS,
];

/** Return how many of the sorted `ranges` have ended by `tick`. It runs for each of thousands of spans. */
function countEndedBy(ranges: readonly Stretch[], tick: number): number {
  let low = 0;
  let high = ranges.length;
  while (low < high) {
    const middle = Math.floor((low + high) / 2);
    if (ranges[middle]![1] <= tick) low = middle + 1;
    else high = middle;
  }
  return low;
}

/**
 * Return an axis for the visible ticks `from` to `to`, on which long ranges without events are compressed.
 *
 * @param marks The ticks of the events so far.
 * @param awaited A range of future ticks in which events are expected. It is not compressed.
 */
export function timeAxis([from, to]: Stretch, marks: Iterable<number>, awaited: Stretch | null = null): TimeAxis {
  const busy = [...new Set(marks)].map((tick) => widen([tick, tick]));
  if (awaited) busy.push(widen(awaited));
  const quiet: Stretch[] = [];
  let reached = from;
  for (const [first, last] of [...busy.sort((a, b) => a[0] - b[0]), [to, to] as const]) {
    if (busy.length && Math.min(first, to) - reached >= MIN_QUIET_TICKS) quiet.push([reached, Math.min(first, to)]);
    reached = Math.max(reached, last);
  }
  /** The number of compressed ticks before each of the ranges in `quiet`. */
  const quietBefore = [0];
  for (const [first, last] of quiet) quietBefore.push(quietBefore.at(-1)! + last - first);
  function widthUpTo(tick: number): number {
    const index = countEndedBy(quiet, tick);
    const quietTicks = quietBefore[index]! + Math.max(0, tick - (quiet[index]?.[0] ?? tick));
    return tick - from - (1 - QUIET_SCALE) * quietTicks;
  }
  const totalWidth = widthUpTo(to);
  function tickAt(share: number): number {
    let tick = from + share * totalWidth;
    for (const [first, last] of quiet) {
      if (tick > first) tick += Math.min(tick - first, QUIET_SCALE * (last - first)) * (1 / QUIET_SCALE - 1);
    }
    return tick;
  }
  return { quiet, shareOf: (tick) => widthUpTo(tick) / totalWidth, tickAt };
}
