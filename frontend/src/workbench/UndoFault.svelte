<script lang="ts">
  /**
   * The button that opens a branch without the user's last fault at the cursor. It is left out if there is none.
   *
   * It is also left out while actions wait for the next tick, because their line in the banner has its own *Undo*.
   */
  import { joinWords } from "../run/phrasing";
  import type { Run } from "../run/run.svelte";

  let { run, onfollow }: { run: Run; onfollow: () => void } = $props();

  const isOffline = $derived(run.model.link === "lost");
  const description = $derived.by(() => {
    const lines = joinWords(run.lastFault.map(({ text }) => text));
    return `Open a branch without your ${lines} at tick ${run.lastFault[0]?.tick} (Ctrl Z)`;
  });

  function undo() {
    void run.undo();
    onfollow();
  }
</script>

{#if run.lastFault.length && !run.pendingActions.length}
  <button class="link small" disabled={isOffline} title={isOffline ? run.disabledReason : description} onclick={undo}>
    Undo
  </button>
{/if}

<style>
  button {
    min-height: 1.5rem;
  }
</style>
