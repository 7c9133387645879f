<script lang="ts">
  /**
   * A search field that selects a peer by number or a key by name, because they are hard to click on a crowded ring.
   */
  import type { Run } from "../../run/run.svelte";

  let { run }: { run: Run } = $props();
  let entered = $state("");

  function find(event: SubmitEvent) {
    event.preventDefault();
    const text = entered.trim();
    const peer = Number(/^(?:peer\s*)?(\d+)$/i.exec(text)?.[1]);
    if (run.shown?.peers[peer - 1]) run.selectPeer(peer);
    else if (text) run.selectKey(text);
    entered = "";
  }
</script>

<form onsubmit={find}>
  <input
    class="small"
    list="keys"
    placeholder="Find peer{run.has.clients ? ' or key' : ''}"
    aria-label="Select a peer{run.has.clients ? ' or a key' : ''}"
    autocomplete="off"
    bind:value={entered}
  />
</form>

<style>
  input {
    width: 100%;
    border-color: var(--line);
  }
</style>
