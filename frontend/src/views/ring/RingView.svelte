<script lang="ts">
  /** The ring of a run, or its peers, faults and keys as tables. */
  import type { Run } from "../../run/run.svelte";
  import AttributePicker from "./AttributePicker.svelte";
  import ObserverBanner from "./ObserverBanner.svelte";
  import RingLegend from "./RingLegend.svelte";
  import RingTable from "./RingTable.svelte";
  import RunRing from "./RunRing.svelte";

  let { run }: { run: Run } = $props();
</script>

{#if run.focus.table}
  <RingTable {run} />
{:else}
  {#if run.tracks.length && run.observer === null}<AttributePicker {run} />{/if}
  <div class="ring" class:own={run.node} data-picture="ring"><RunRing {run} /></div>
  <ObserverBanner {run} />
  <div class="below"><RingLegend {run} /></div>
{/if}

<style>
  .ring {
    position: absolute;
    inset: 0 0 2.25rem;
  }
  /* Room for the attributes, and for a longer legend. */
  .ring.own {
    inset: 2.5rem 0 3rem;
  }
  .below {
    position: absolute;
    inset: auto 1rem 0.5rem;
    pointer-events: none;
  }
  @media (max-width: 760px) {
    .ring {
      inset: 0 0 3rem;
    }
    .ring.own {
      bottom: 4.5rem;
    }
  }
</style>
