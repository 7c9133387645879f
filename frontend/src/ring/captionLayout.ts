/** Lays out the caption in the middle of the ring, so that the labels of marks can stay clear of each of its rows. */
import type { Caption } from "./caption";
import type { RingGeometry } from "./ringLayout";
import type { Box } from "./tags";
import { fitText, textWidth } from "./textWidth";

export interface CaptionRow extends Box {
  readonly kind: "subject" | "main" | "detail" | "warning";
  readonly text: string;
  /** The font size in pixels. */
  readonly size: number;
}

export interface CaptionLayout {
  readonly rows: readonly CaptionRow[];
  /** The circles that show the quorum. `peer` is null for a missing reply. A small ring has no circles. */
  readonly seats: readonly (Box & { readonly peer: number | null })[];
}

export function layoutCaption(caption: Caption, frame: RingGeometry): CaptionLayout {
  const { em, cx, cy } = frame;
  const widthBetweenDiscs = 2 * (frame.radius - frame.disc);
  const isTight = widthBetweenDiscs < 9.5 * em;
  const maxWidth = isTight ? Math.max(6.5 * em, widthBetweenDiscs) : Math.max(10.5 * em, 1.7 * frame.rim);
  // A detail that is too long is broken at its commas, so that no number is cut off.
  const split = (detail: string) => (fitText(detail, maxWidth, em).text === detail ? detail : detail.split(/(?<=,) /));
  const warnings = caption.warning && !isTight ? [caption.warning] : [];
  const details = isTight ? [] : caption.details.flatMap(split);
  const mainSize = Math.max(1.25 * em, Math.min(2 * em, frame.radius / 7));
  const seated = frame.radius > 6.75 * em ? caption.seats : [];
  const seatsHeight = seated.length ? 2.2 * em : 0;
  const linesHeight = 1.25 * em * (details.length + warnings.length);
  const top = cy - ((isTight ? 2.6 : 1.3) * em + 1.3 * mainSize + seatsHeight + linesHeight) / 2;
  const belowMain = top + 1.3 * em + 1.3 * mainSize;
  const lineAt = (index: number) => belowMain + seatsHeight + (index + 0.5) * 1.25 * em;

  function row(kind: CaptionRow["kind"], words: string, y: number, maxSize = em): CaptionRow {
    const isBold = kind === "subject" || kind === "main";
    const { text, size } = fitText(words, maxWidth, maxSize, isBold);
    return { kind, text, size, x: cx, y, width: textWidth(text, isBold) * size, height: 1.25 * size };
  }

  return {
    rows: [
      row("subject", isTight ? "" : caption.subject, top + 0.65 * em, 1.1 * em),
      row("main", caption.main, belowMain - 0.65 * mainSize, mainSize),
      ...details.map((detail, i) => row("detail", detail, lineAt(i))),
      ...warnings.map((warning) => row("warning", warning, lineAt(details.length))),
    ],
    seats: seated.map((peer, i) => ({
      peer,
      x: cx + (i - (seated.length - 1) / 2) * 2.1 * em,
      y: belowMain + 1.05 * em,
      width: 1.7 * em,
      height: 1.7 * em,
    })),
  };
}
