/** Updates the URL in the address bar, throttled to the rate that browsers allow. */

/** The minimum time between two updates. Safari allows 100 updates in 30 seconds, and other browsers allow more. */
const MIN_INTERVAL_MS = 310;

let pending: string | null = null;
let timer = 0;

/** Replace the URL without adding a history entry. If the last update was very recent, this one is delayed. */
export function scheduleUrl(address: string): void {
  pending = address;
  if (!timer) flushUrl();
}

/** Write any delayed URL update now. Call this before navigating, so that the back button returns to the right URL. */
export function flushUrl(): void {
  const address = pending === null ? location.href : new URL(pending, location.href).href;
  pending = null;
  if (address === location.href) return;
  history.replaceState(history.state, "", address);
  clearTimeout(timer);
  timer = window.setTimeout(() => {
    timer = 0;
    flushUrl();
  }, MIN_INTERVAL_MS);
}

/** Discard any delayed URL update. Call this when the browser itself has changed the URL. */
export function cancelUrl(): void {
  pending = null;
}
