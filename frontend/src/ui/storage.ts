/**
 * Replacement for the browser's storage, which may be blocked in a frame of another site. It lasts until the page is
 * closed. Import this module before all that use the storage.
 */
function memory(): Pick<Storage, "getItem" | "setItem" | "removeItem"> {
  const entries = new Map<string, string>();
  return {
    getItem: (name) => entries.get(name) ?? null,
    setItem: (name, value) => void entries.set(name, value),
    removeItem: (name) => void entries.delete(name),
  };
}

for (const name of ["localStorage", "sessionStorage"] as const) {
  try {
    void globalThis[name];
  } catch {
    Object.defineProperty(globalThis, name, { value: memory() });
  }
}
