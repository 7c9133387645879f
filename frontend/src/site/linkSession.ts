/**
 * Isolates a tab that runs code from a share link.
 *
 * That code may control the engine and all its responses, so the tab must not see or change the user's own data. We
 * therefore replace `localStorage` with the tab's `sessionStorage`. Import this module before any that uses storage.
 */
import { ROOT } from "../routing/routes";

const KEY = `link ${ROOT}`;

/** The fragment of the link whose code the user has accepted, or null if this tab runs only the user's own code. */
export const ACCEPTED_LINK = sessionStorage.getItem(KEY);

if (ACCEPTED_LINK !== null) Object.defineProperty(globalThis, "localStorage", { value: sessionStorage });

// The back button may bring back a page from before the tab accepted or left a link.
addEventListener("pageshow", () => sessionStorage.getItem(KEY) !== ACCEPTED_LINK && location.reload());

/** Reload this tab in isolation, so that it can run the code in the link fragment `packed`. */
export function acceptLink(packed: string): void {
  const theme = localStorage.getItem("theme");
  sessionStorage.clear();
  if (theme) sessionStorage.setItem("theme", theme);
  sessionStorage.setItem(KEY, packed);
  location.reload();
}

/** Discard everything that the link's code has stored, and return to the start page with the user's own data. */
export function leaveLink(): void {
  sessionStorage.clear();
  location.assign(`${ROOT}/`);
}
