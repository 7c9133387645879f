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
  <div class="room">
    <div class="parts">
      <div class="above">{#if run.tracks.length && run.observer === null}<AttributePicker {run} />{/if}</div>
      <div class="belief"><ObserverBanner {run} /></div>
      <div class="ring" data-picture="ring"><RunRing {run} /></div>
      <div class="below"><RingLegend {run} /></div>
    </div>
  </div>
{/if}

<style>
  .room {
    position: absolute;
    inset: 0;
    container-type: size;
  }
  .parts {
    display: grid;
    grid-template: "above" auto "belief" auto "ring" minmax(0, 1fr) "legend" minmax(3.25rem, auto) / minmax(0, 1fr);
    height: 100%;
  }
  .above {
    grid-area: above;
  }
  .belief {
    grid-area: belief;
  }
  .ring {
    grid-area: ring;
    margin-inline: 0.25rem;
  }
  .below {
    grid-area: legend;
    padding: 0.25rem 1rem;
  }
  /* Words stand beside the ring, and leave it the whole height. */
  @container (min-width: 46rem) and (min-aspect-ratio: 7 / 5) {
    .parts {
      grid-template: "above above above" auto "belief ring ." auto "legend ring ." minmax(0, 1fr) / 12rem minmax(0, 1fr) 4%;
    }
    .below {
      padding: 0.75rem 0 0 1rem;
    }
    .below :global(ul) {
      flex-direction: column;
    }
  }
</style>
