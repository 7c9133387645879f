/**
 * Return whether shortcuts should ignore a key press: it is in a field, is already handled, or uses Ctrl, Meta or Alt.
 */
export const isTyping = (event: KeyboardEvent): boolean =>
  event.defaultPrevented || event.ctrlKey || event.metaKey || event.altKey || inField(event);

export const inField = ({ target }: KeyboardEvent): boolean =>
  target instanceof HTMLElement && (target.isContentEditable || /^(INPUT|TEXTAREA|SELECT)$/.test(target.tagName));

/** Return 1 for the right or down arrow, -1 for left or up, and otherwise 0. Shift gives 0, as it moves the cursor. */
export const arrowStep = ({ key, shiftKey }: KeyboardEvent): number =>
  shiftKey ? 0 : ({ ArrowRight: 1, ArrowDown: 1, ArrowLeft: -1, ArrowUp: -1 }[key] ?? 0);
