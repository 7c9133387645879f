/** Chooses and formats the labels of a chart's axis. */

/**
 * Return evenly spaced round numbers between `from` and `to`, for labelling an axis.
 *
 * The step is 1, 2 or 5 times a power of ten, and at least `minStep`. Pass 0 as `finest` to allow steps below 1.
 */
export function roundNumbers(from: number, to: number, minStep: number, finest = 1): number[] {
  const power = 10 ** Math.floor(Math.log10(Math.max(finest, minStep)));
  const step = [1, 2, 5, 10].map((n) => n * power).find((n) => n >= minStep)!;
  const first = Math.ceil(from / step);
  return Array.from({ length: Math.max(0, Math.floor(to / step) - first + 1) }, (_, i) =>
    Number(((first + i) * step).toPrecision(12)),
  );
}

/** Format a number with at most three significant digits, such as `12.3K`. */
export const shortNumber: (value: number) => string = new Intl.NumberFormat("en", {
  notation: "compact",
  maximumSignificantDigits: 3,
}).format;
