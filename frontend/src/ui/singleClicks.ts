/**
 * Makes a double click act once, everywhere on the page. Each entry point imports this module.
 *
 * The second click often lands on something else: a button whose meaning has just changed, the next row of a list, or
 * the backdrop of a dialog that has just opened. So it is dropped before any handler sees it. The same holds for the
 * repeats of a held Enter key.
 *
 * A control that is meant to be pressed quickly again and again, such as a zoom button, has the attribute
 * `data-repeats`. Selecting a word and `dblclick` handlers still work, because they do not depend on `click`.
 */

function dropUnlessRepeatable(event: Event): void {
  if (event.target instanceof Element && event.target.closest("[data-repeats]")) return;
  event.preventDefault();
  event.stopImmediatePropagation();
}

function onClick(event: MouseEvent): void {
  // The browser counts quick clicks at one position in `detail`. It is 0 for a click by keyboard.
  if (event.detail > 1) dropUnlessRepeatable(event);
}

function onKey(event: KeyboardEvent): void {
  const isControl = event.target instanceof Element && event.target.matches("button, a, input, summary");
  if (event.repeat && event.key === "Enter" && isControl) dropUnlessRepeatable(event);
}

addEventListener("click", onClick, { capture: true });
addEventListener("keydown", onKey, { capture: true });
