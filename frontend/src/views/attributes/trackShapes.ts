/** Converts the changes of an attribute into shapes for `TrackPlot`: spans of equal value, and step lines. */
import type { AttributeChange } from "../../wire";

/** A period in which a peer's attribute has `value`, from tick `from` up to but not including tick `to`. */
export interface ValueSpan {
  readonly from: number;
  readonly to: number;
  readonly value: NonNullable<AttributeChange["value"]>;
}

/** Convert one peer's changes into spans of constant value, up to tick `end`. Periods with a null value are omitted. */
export const valueSpans = (changes: readonly AttributeChange[], end: number): ValueSpan[] =>
  changes.flatMap(({ tick, value }, i) => {
    const to = Math.min(end, changes[i + 1]?.tick ?? end);
    return value === null || to <= tick ? [] : { from: tick, to, value };
  });

/**
 * Return the SVG path of a step line through numeric spans. The line is interrupted between spans that do not touch.
 */
export const stepPath = (
  spans: readonly ValueSpan[],
  x: (tick: number) => number,
  y: (value: number) => number,
): string =>
  spans
    .map(({ from, to, value }, i) => `${spans[i - 1]?.to === from ? "V" : `M${x(from)} `}${y(Number(value))}H${x(to)}`)
    .join("");
