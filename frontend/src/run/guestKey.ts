/** Return the random key of this browser. Its votes, and what it creates without the token, belong to this key. */
export function guestKey(): string {
  // Not `randomUUID`, which pages without HTTPS lack.
  const key = localStorage.getItem("guest") ?? crypto.getRandomValues(new Uint32Array(4)).join("-");
  localStorage.setItem("guest", key);
  return key;
}

export const guestHeader = () => ({ "Ringscope-Guest": guestKey() });
