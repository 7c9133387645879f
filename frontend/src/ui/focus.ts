import { tick } from "svelte";

/** If no element has the keyboard focus, move it to `<main>`, so that Tab does not start at the top of the page. */
export async function takeFocus(): Promise<void> {
  await tick();
  const main = document.querySelector("main");
  if (!main || document.activeElement !== document.body) return;
  // A frame must not take the focus from the page around it, where the user may be typing in a notebook's cell.
  if (parent !== window && !document.hasFocus()) return;
  main.tabIndex = -1;
  main.focus({ preventScroll: true });
}
