/** Return this browser's random guest key, creating it on first use. The key identifies the owner of votes and runs. */
export function guestKey(): string {
  // We avoid `randomUUID`, because it is not available on pages without HTTPS.
  const key = localStorage.getItem("guest") ?? crypto.getRandomValues(new Uint32Array(4)).join("-");
  localStorage.setItem("guest", key);
  return key;
}

export const guestHeader = () => ({ "Ringscope-Guest": guestKey() });
