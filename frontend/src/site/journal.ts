/** Stores the in-browser engine's database between visits, as a full copy followed by each later transaction. */
import { openDB } from "idb";
import { ROOT } from "../routing/routes";
import { ACCEPTED_LINK } from "./linkSession";
import type { Bytes } from "./messages";

export interface Journal {
  /** Return the copy of the database followed by the transactions. The list is empty on the first visit. */
  read(): Promise<Bytes[]>;
  append(transaction: Bytes): Promise<unknown>;
  /** Replace the entries that `read` returned with one `copy` of the database that includes them all. */
  compact(copy: Bytes): Promise<unknown>;
  clear(): Promise<unknown>;
}

const STORE = "journal";

/** Return a journal in IndexedDB, which is permanent and shared by all tabs. */
function lastingJournal(): Journal {
  const open = async () =>
    openDB(`ringscope ${ROOT}`, 1, { upgrade: (made) => void made.createObjectStore(STORE, { autoIncrement: true }) });
  const database = open();
  let lastRead = 0;
  return {
    async read() {
      const { store } = (await database).transaction(STORE);
      lastRead = Number((await store.getAllKeys()).at(-1) ?? 0);
      return store.getAll();
    },
    append: async (transaction) => (await database).add(STORE, transaction),
    async compact(copy) {
      const { store, done } = (await database).transaction(STORE, "readwrite");
      // If the last entry that we read is gone, another tab has written a newer copy, which we must keep.
      if (!(await store.count()) || (await store.count(lastRead))) {
        await store.delete(IDBKeyRange.upperBound(lastRead));
        await store.put(copy, lastRead);
      }
      return done;
    },
    clear: async () => (await database).clear(STORE),
  };
}

/** Return a journal in session storage. It ends with the tab, and is separate from the user's permanent journal. */
function tabJournal(): Journal {
  const encode = (bytes: Bytes) => btoa(Array.from(bytes, (byte) => String.fromCharCode(byte)).join(""));
  const decode = (text: string) => Uint8Array.from(atob(text), (letter) => letter.charCodeAt(0));
  return {
    read: async () => sessionStorage.getItem(STORE)?.split(" ").map(decode) ?? [],
    async append(transaction) {
      const before = sessionStorage.getItem(STORE);
      if (before) sessionStorage.setItem(STORE, `${before} ${encode(transaction)}`);
    },
    compact: async (copy) => sessionStorage.setItem(STORE, encode(copy)),
    clear: async () => sessionStorage.removeItem(STORE),
  };
}

export const journal = ACCEPTED_LINK === null ? lastingJournal() : tabJournal();
