<script lang="ts">
  /** Shows what the peers have printed up to the cursor, like a terminal. Selecting a peer hides the others' lines. */
  import type { Run } from "../../run/run.svelte";

  let { run, compact = false }: { run: Run; compact?: boolean } = $props();

  const maxLines = $derived(compact ? 60 : 1000);
  const selectedPeer = $derived(run.selection?.type === "peer" ? run.selection.peer : null);
  const all = $derived(
    selectedPeer === null ? run.output : run.output.filter(({ peer }) => peer === selectedPeer || peer === null),
  );
  const count = $derived(all.findLastIndex(({ tick }) => tick < run.shown!.tick) + 1);
  const lines = $derived(all.slice(Math.max(0, count - maxLines), count));
</script>

<!-- The table is laid out from the bottom (`column-reverse`), so that the newest line stays visible. -->
<div class={["terminal", { compact }]}>
  <table class="small" aria-label="Printed lines, the newest last">
    {#if count > maxLines}<caption class="quiet">
        {compact ? "Enlarge this panel" : "Go back in time or select a peer"} to see earlier lines.
      </caption>{/if}
    <thead class="visually-hidden"><tr><th>Tick</th><th>Peer</th><th>Text</th></tr></thead>
    <tbody>
      {#each lines as { tick, peer, text }, i (i)}
        <tr>
          <td><button class="link" title="Go to tick {tick}" onclick={() => run.goToMark(tick)}>{tick}</button></td>
          <td>
            {#if peer !== null}<button
                class="link quiet"
                title={selectedPeer === null ? "Show only this peer's lines" : "Show the lines of all peers"}
                onclick={() => run.selectPeer(selectedPeer === null ? peer : null)}
              >
                peer {peer}
              </button>{/if}
          </td>
          <td class={peer === null ? "quiet" : "mono"}>{text}</td>
        </tr>
      {:else}
        <tr>
          <td colspan="3" class="quiet">
            {selectedPeer === null ? "Nothing has been printed yet." : `Peer ${selectedPeer} has printed nothing yet.`}
          </td>
        </tr>
      {/each}
    </tbody>
  </table>
</div>

<style>
  .terminal {
    display: flex;
    flex-direction: column-reverse;
    max-height: 100%;
    overflow: hidden auto;
    scrollbar-width: thin;
  }
  .compact {
    max-height: min(100%, max(13rem, 30vh));
    container-type: inline-size;
  }
  caption {
    text-align: left;
  }
  table {
    flex: none;
    width: 100%;
    border-collapse: collapse;
  }
  td {
    padding: 0 0.5rem 0 0;
    border: 0;
    line-height: 1.5rem;
    text-align: right;
    vertical-align: top;
    white-space: nowrap;
  }
  td:last-child {
    width: 100%;
    padding: 0.1875rem 0;
    line-height: 1.125rem;
    text-align: left;
    white-space: pre-wrap;
    overflow-wrap: anywhere;
  }
  button {
    min-height: 1.5rem;
    white-space: nowrap;
  }
  /* In a narrow panel, a third column would have space for only one word per line. */
  @container (max-width: 14rem) {
    tr {
      display: flex;
      flex-wrap: wrap;
    }
    td:last-child {
      width: auto;
    }
  }
</style>
