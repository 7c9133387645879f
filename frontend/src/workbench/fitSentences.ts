/** Keeps a run's banner at its minimum height without cutting off any text, so that the ring below does not move. */

/**
 * Make `bar` no higher than its `min-height`, and return whether that has needed hiding any sentences.
 *
 * 1. The bar gets the attribute `data-dense`, with which its two paragraphs share a line.
 * 2. Whole sentences are hidden, by the attribute `data-rank` that `BannerSentence` describes.
 *
 * If the sentences of rank 0 do not fit, the bar grows.
 */
export function fitSentences(bar: HTMLElement): boolean {
  const rankOf = ({ dataset }: HTMLElement) => Number(dataset.rank);
  const sentences = [...bar.querySelectorAll<HTMLElement>("[data-rank]")];
  for (const sentence of sentences) sentence.hidden = false;
  bar.toggleAttribute("data-dense", false);
  const maxHeight = Math.ceil(parseFloat(getComputedStyle(bar).minHeight));
  const isTooHigh = () => bar.getBoundingClientRect().height > maxHeight;
  if (!isTooHigh()) return false;
  bar.toggleAttribute("data-dense", true);
  const optional = sentences.filter((sentence) => rankOf(sentence) > 0).sort((a, b) => rankOf(a) - rankOf(b));
  while (optional.length && isTooHigh()) optional.pop()!.hidden = true;
  // The hidden sentences may have freed enough space for separate lines.
  bar.toggleAttribute("data-dense", false);
  bar.toggleAttribute("data-dense", isTooHigh());
  return sentences.some(({ hidden }) => hidden);
}
