/** The width of a text in the page's font, which differs from system to system by a fifth. */

/** Smallest legible text, in pixels. */
export const MIN_TEXT = 13;
const MAX_REMEMBERED = 5000;
/** Browsers round the widths of small letters. */
const ROUNDING = 1.03;

const widths = new Map<string, number>();
let ruler: { readonly context: CanvasRenderingContext2D; readonly family: string } | undefined;

/** Return the width in em. Without a page it is estimated. */
export function textWidth(text: string, isBold = false): number {
  if (typeof document === "undefined") return 0.54 * text.length;
  const shape = text.replace(/\d/g, "0"); // the page's digits are all as wide
  const key = `${+isBold}${shape}`;
  if (!widths.has(key)) {
    if (widths.size >= MAX_REMEMBERED) widths.clear();
    ruler ??= {
      context: document.createElement("canvas").getContext("2d")!,
      family: getComputedStyle(document.body).fontFamily,
    };
    ruler.context.font = `${isBold ? 600 : 400} 16px ${ruler.family}`;
    widths.set(key, (ROUNDING * ruler.context.measureText(shape).width) / 16);
  }
  return widths.get(key)!;
}

/** Fit a text into `room` pixels: at the font size `most`, else smaller, and as a last resort shortened. */
export function fitText(text: string, room: number, most: number, isBold = false): { text: string; size: number } {
  const size = Math.min(most, Math.max(MIN_TEXT, room / (textWidth(text, isBold) || 1)));
  const letters = [...text];
  let shown = text;
  while (textWidth(shown, isBold) * size > room + 0.01 && letters.pop()) shown = `${letters.join("")}…`;
  return { text: shown, size };
}
