/** A non-linear time axis. Long ranges without events are compressed, which leaves more width for the events. */

/** How many ticks before and after an event are drawn at full width. */
const [TICKS_BEFORE, TICKS_AFTER] = [8, 16];
/** The width of a compressed tick, as a fraction of the full width. */
const QUIET_SCALE = 0.12;
/** A range without events is compressed only if it has at least this many ticks. */
const MIN_QUIET_TICKS = 30;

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

/**
 * Return an axis for the visible ticks `from` to `to`, on which long ranges without events are compressed.
 *
 * @param marks The ticks of the events so far.
 * @param awaited A range of future ticks in which events are expected. It is not compressed.
 */
export function timeAxis([from, to]: Stretch, marks: Iterable<number>, awaited: Stretch | null = null): TimeAxis {
  const busy = [...new Set(marks)].map((tick): Stretch => [tick - TICKS_BEFORE, tick + TICKS_AFTER]);
  if (awaited) busy.push([awaited[0] - TICKS_BEFORE, awaited[1] + TICKS_AFTER]);
  const quiet: Stretch[] = [];
  let reached = from;
  for (const [first, last] of [...busy.sort((a, b) => a[0] - b[0]), [to, to] as const]) {
    if (busy.length && Math.min(first, to) - reached >= MIN_QUIET_TICKS) quiet.push([reached, Math.min(first, to)]);
    reached = Math.max(reached, last);
  }
  const widthUpTo = (tick: number) =>
    quiet.reduce(
      (width, [first, last]) => width - (1 - QUIET_SCALE) * Math.max(0, Math.min(tick, last) - first),
      tick - from,
    );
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
