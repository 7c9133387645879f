<script lang="ts">
  /** A button that downloads the run as a test: a `.conf` that expects what has happened so far. */
  import { ApiError, readTestText } from "../run/api";
  import type { Run } from "../run/run.svelte";
  import { download } from "../ui/download";
  import { showToast } from "../ui/toasts.svelte";

  let { run, bare = false, ondone }: { run: Run; bare?: boolean; ondone?: () => void } = $props();
  let isBusy = $state(false);

  async function save() {
    if (isBusy) return;
    isBusy = true;
    const file = `${run.info!.name}-test.conf`;
    try {
      // An action that was just clicked belongs to the next tick.
      const text = await readTestText(run.id, run.end + 1);
      download(file, new Blob([text], { type: "text/plain" }));
      showToast("Drop the file on this page, or pass it to ringscope grade.", `Saved ${file}`);
    } catch (error) {
      if (!(error instanceof ApiError)) throw error;
      showToast(error.message, "No test was saved", "bad");
    } finally {
      isBusy = false;
      ondone?.();
    }
  }
</script>

<!-- A disabled button would lose the keyboard focus. -->
<button
  class={{ bare }}
  aria-busy={isBusy}
  title="Download a .conf that expects what has happened, and that every correct store passes"
  onclick={save}
>
  {isBusy ? "Checking…" : "Save as test"}
</button>

<style>
  button {
    min-width: 6.5rem;
    padding: 0.25rem 0.5rem;
    white-space: nowrap;
  }
  [aria-busy="true"] {
    cursor: progress;
  }
</style>
