/** Ticks of an axis. */

/** Return round numbers from `from` to `to`, at least `apart` from each other: multiples of 1, 2, 5, 10, 20, … `finest` 0 allows fractions. */
export function roundNumbers(from: number, to: number, apart: number, finest = 1): number[] {
  const power = 10 ** Math.floor(Math.log10(Math.max(finest, apart)));
  const step = [1, 2, 5, 10].map((n) => n * power).find((n) => n >= apart)!;
  const first = Math.ceil(from / step);
  return Array.from({ length: Math.max(0, Math.floor(to / step) - first + 1) }, (_, i) =>
    Number(((first + i) * step).toPrecision(12)),
  );
}

/** Return a number in three digits, such as 12.3K. */
export const shortNumber: (value: number) => string = new Intl.NumberFormat("en", {
  notation: "compact",
  maximumSignificantDigits: 3,
}).format;
