/**
 * A tab that runs the code of a link. That code may control the engine and all its answers, so the tab has nothing of the
 * visitor's: what the page would keep, it keeps only for this tab. Import this module before all that use the storage.
 */
import { ROOT } from "../routing/routes";

const KEY = `link ${ROOT}`;

/** The fragment of the link whose code the visitor has accepted; null: this tab runs only the visitor's own. */
export const ACCEPTED_LINK = sessionStorage.getItem(KEY);

if (ACCEPTED_LINK !== null) Object.defineProperty(globalThis, "localStorage", { value: sessionStorage });

// The back button may bring back a page from before the tab accepted or left a link.
addEventListener("pageshow", () => sessionStorage.getItem(KEY) !== ACCEPTED_LINK && location.reload());

export function acceptLink(packed: string): void {
  const theme = localStorage.getItem("theme");
  sessionStorage.clear();
  if (theme) sessionStorage.setItem("theme", theme);
  sessionStorage.setItem(KEY, packed);
  location.reload();
}

export function leaveLink(): void {
  sessionStorage.clear();
  location.assign(`${ROOT}/`);
}
