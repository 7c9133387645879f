/**
 * Replaces `localStorage` and `sessionStorage` with in-memory versions if the browser blocks them, as it may in a frame
 * of another site. Import this module before any module that uses them.
 */
function createMemoryStorage(): Pick<Storage, "getItem" | "setItem" | "removeItem"> {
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
    Object.defineProperty(globalThis, name, { value: createMemoryStorage() });
  }
}
