<script lang="ts">
  /** Shows the details of the selected peer or key, with a button that clears the selection. */
  import type { Run } from "../../run/run.svelte";
  import Icon from "../../ui/Icon.svelte";
  import KeyPanel from "./KeyPanel.svelte";
  import PeerPanel from "./PeerPanel.svelte";

  /** `hasActions` shows a peer's fault buttons here. Turn it off while the ring shows them next to the peer. */
  let { run, hasActions = true }: { run: Run; hasActions?: boolean } = $props();
</script>

<section class="stack" aria-label="Selected">
  {#if run.selection?.type === "peer"}
    <PeerPanel {run} peer={run.selection.peer} {hasActions} />
  {:else if run.selection?.type === "key"}
    <KeyPanel {run} name={run.selection.key} />
  {:else}
    <p class="quiet small">Nothing is selected.</p>
  {/if}
  {#if run.selection}
    <button
      class="bare small"
      aria-label="Clear the selection"
      title="Close (Esc)"
      onclick={() => run.selectPeer(null)}
    >
      <Icon name="cross" size={0.875} />
    </button>
  {/if}
</section>

<style>
  section {
    --gap: 0.375rem;
    position: relative;
  }
  section > :global(h2) {
    min-height: 1.5rem;
    padding: 0.125rem 1.75rem 0 0;
    overflow-wrap: anywhere;
  }
  button {
    position: absolute;
    inset: 0 -0.375rem auto auto;
    padding-inline: 0.3125rem;
  }
</style>
