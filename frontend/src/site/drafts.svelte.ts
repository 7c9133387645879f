/** Keeps the user's nodes (drafts) in local storage while they are edited. The engine only gets a copy on each save. */
import { SvelteMap } from "svelte/reactivity";
import { router } from "../routing/router.svelte";
import { ROOT } from "../routing/routes";
import type { SharedCode } from "../routing/shareLink";
import { freeName, recognizeFile } from "../run/api";
import { showToast } from "../ui/toasts.svelte";
import type { ServedFile } from "../wire";
import { siteCommand } from "./calls";
import { startData } from "./siteFiles";

const PREFIX = `node ${ROOT}/`;
export const AUTHOR_KEY = "author";

/** The source code of each draft, by node name. */
export const drafts = new SvelteMap<string, string>();

function read(key: string | null) {
  if (!key?.startsWith(PREFIX)) return;
  const [name, source] = [key.slice(PREFIX.length), localStorage.getItem(key)];
  if (source === null) drafts.delete(name);
  else drafts.set(name, source);
}
Object.keys(localStorage).sort().forEach(read);
addEventListener("storage", ({ key }) => read(key)); // Pick up edits from other tabs.

let hasWarned = false;

export function writeDraft(name: string, source: string): void {
  drafts.set(name, source);
  try {
    localStorage.setItem(PREFIX + name, source);
  } catch {
    if (!hasWarned)
      showToast(
        "The browser's storage is full. Download the file to keep it.",
        "Your changes will be lost if you reload the page",
        "bad",
      );
    hasWarned = true;
  }
}

export function deleteDraft(name: string): void {
  const source = drafts.get(name)!;
  drafts.delete(name);
  localStorage.removeItem(PREFIX + name);
  showToast(`${name}.py`, "Deleted", "good", {
    name: "Undo",
    run: () => writeDraft(freeName(name, new Set(drafts.keys())), source),
  });
}

/** Create a draft and open it in the editor. Its name is based on `wanted`, and never replaces an existing draft. */
export function beginDraft(wanted: string, source: string): void {
  // A node's name must be usable as a word in a scenario, so other characters are replaced.
  const word = wanted.replace(/[^a-z0-9_]+/gi, "-").replace(/^[-_]+|-+$/g, "");
  const node = freeName(word.slice(0, 36) || "unnamed", new Set(drafts.keys()));
  writeDraft(node, source);
  router.go({ name: "write", node });
}

/** Open a user's Python file as a new draft, or show a toast if it cannot be read. */
export async function editFile(file: File): Promise<void> {
  // We only need the decoded text. The file is renamed because a name that ends in `.py` would be rejected.
  const read = await recognizeFile(new File([file], "node")).catch(({ message }: Error) => ({
    text: "",
    error: message,
  }));
  if (read.text) beginDraft(file.name.replace(/\.py$/i, ""), read.text.replace(/\r\n?/g, "\n"));
  else showToast(read.error || "The file contains no Python code.", `${file.name} was not read`, "bad");
}

export const saveNode = (name: string, source: string): Promise<ServedFile> =>
  siteCommand("save_node", { name, source });

/** Return the code of the node that the scenario text `conf` names, for a share link. Shipped examples give null. */
export async function codeFor(conf: string): Promise<SharedCode | null> {
  const code = await siteCommand<SharedCode | null>("read_node", { conf });
  if (!code || code.source === (await startData).examples[code.node]) return null;
  return { ...code, author: localStorage.getItem(AUTHOR_KEY) ?? "" };
}
