/** Measures text in the page's font. Estimates are not enough, because widths differ by up to 20% between systems. */

/** The smallest legible font size, in pixels. */
export const MIN_TEXT = 13;
const MAX_CACHED_WIDTHS = 5000;
/** A safety factor for measured widths, because browsers round the widths of letters at small font sizes. */
const ROUNDING = 1.03;

const widths = new Map<string, number>();
let ruler: { readonly context: CanvasRenderingContext2D; readonly family: string } | undefined;

/** Return the width of `text` in em. If there is no DOM, as in unit tests, the width is estimated. */
export function textWidth(text: string, isBold = false): number {
  if (typeof document === "undefined") return 0.54 * text.length;
  // All digits have the same width in the page's font, so numbers of equal length can share a cache entry.
  const shape = text.replace(/\d/g, "0");
  const key = `${+isBold}${shape}`;
  if (!widths.has(key)) {
    if (widths.size >= MAX_CACHED_WIDTHS) widths.clear();
    ruler ??= {
      context: document.createElement("canvas").getContext("2d")!,
      family: getComputedStyle(document.body).fontFamily,
    };
    ruler.context.font = `${isBold ? 600 : 400} 16px ${ruler.family}`;
    widths.set(key, (ROUNDING * ruler.context.measureText(shape).width) / 16);
  }
  return widths.get(key)!;
}

/**
 * Return the text and font size with which `text` fits into `maxWidth` pixels.
 *
 * The font shrinks from `maxSize` down to `MIN_TEXT`. If that is not enough, the text is cut and ends with "…".
 */
export function fitText(
  text: string,
  maxWidth: number,
  maxSize: number,
  isBold = false,
): { text: string; size: number } {
  const size = Math.min(maxSize, Math.max(MIN_TEXT, maxWidth / (textWidth(text, isBold) || 1)));
  const letters = [...text];
  let shown = text;
  while (textWidth(shown, isBold) * size > maxWidth + 0.01 && letters.pop()) shown = `${letters.join("")}…`;
  return { text: shown, size };
}
