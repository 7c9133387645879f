/** The time axis of the timeline, which gives its room to the ticks in which something happens. */

/** Ticks before and after a mark that get full room. */
const [BEFORE, AFTER] = [8, 16];
/** The room of a quiet tick, as a share of a busy one. */
const QUIET = 0.12;
/** A shorter quiet stretch is not worth a break in the scale. */
const MIN_QUIET = 30;

export type Stretch = readonly [from: number, to: number];

export interface TimeAxis {
  /** The stretches that are drawn shortened. */
  readonly quiet: readonly Stretch[];
  /** Return the place of a tick, from 0 to 1 if it is visible, and the tick at a place. */
  shareOf(tick: number): number;
  tickAt(share: number): number;
}

/** Return the axis over the visible ticks. `marks`: ticks of events; `awaited`: ticks to come in which some are due. */
export function timeAxis([from, to]: Stretch, marks: Iterable<number>, awaited: Stretch | null = null): TimeAxis {
  const busy = [...new Set(marks)].map((tick): Stretch => [tick - BEFORE, tick + AFTER]);
  if (awaited) busy.push([awaited[0] - BEFORE, awaited[1] + AFTER]);
  const quiet: Stretch[] = [];
  let reached = from;
  for (const [first, last] of [...busy.sort((a, b) => a[0] - b[0]), [to, to] as const]) {
    if (busy.length && Math.min(first, to) - reached >= MIN_QUIET) quiet.push([reached, Math.min(first, to)]);
    reached = Math.max(reached, last);
  }
  const roomUpTo = (tick: number) =>
    quiet.reduce((room, [first, last]) => room - (1 - QUIET) * Math.max(0, Math.min(tick, last) - first), tick - from);
  const whole = roomUpTo(to);
  function tickAt(share: number): number {
    let tick = from + share * whole;
    for (const [first, last] of quiet) {
      if (tick > first) tick += Math.min(tick - first, QUIET * (last - first)) * (1 / QUIET - 1);
    }
    return tick;
  }
  return { quiet, shareOf: (tick) => roomUpTo(tick) / whole, tickAt };
}
