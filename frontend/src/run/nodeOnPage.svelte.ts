/** State that the pages share with the node editor. Only the static site has that editor. */
import type { SharedCode } from "../routing/shareLink";
import type { Run } from "./run.svelte";

class NodeOnPage {
  run: Run | null = $state.raw(null);
  /** The name of the node that the user has to write in the open exercise, if any. */
  exercise: string | null = $state(null);
  /** The name of the node whose editor is visible. The editor shows its errors, so the pages only mention them. */
  editing: string | null = $state(null);
  /** Opens a dropped file in the editor. It is null if there is no editor. */
  edit: ((file: File) => Promise<void>) | null = null;
  /** Return the user's code that a share link for the scenario text `conf` must include, or null if it needs none. */
  codeFor: (conf: string) => Promise<SharedCode | null> = async () => null;
}

export const nodeOnPage = new NodeOnPage();
