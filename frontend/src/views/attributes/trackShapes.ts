/** An attribute over time as shapes: spans for words, steps for numbers. */
import type { AttributeChange } from "../../wire";

/** A peer has `value` from tick `from` up to `to`. */
export interface ValueSpan {
  readonly from: number;
  readonly to: number;
  readonly value: NonNullable<AttributeChange["value"]>;
}

/** Return when one peer had which value, up to tick `end`. */
export const valueSpans = (changes: readonly AttributeChange[], end: number): ValueSpan[] =>
  changes.flatMap(({ tick, value }, i) => {
    const to = Math.min(end, changes[i + 1]?.tick ?? end);
    return value === null || to <= tick ? [] : { from: tick, to, value };
  });

/** Return the path of numbers, with gaps where there is none. */
export const stepPath = (
  spans: readonly ValueSpan[],
  x: (tick: number) => number,
  y: (value: number) => number,
): string =>
  spans
    .map(({ from, to, value }, i) => `${spans[i - 1]?.to === from ? "V" : `M${x(from)} `}${y(Number(value))}H${x(to)}`)
    .join("");
