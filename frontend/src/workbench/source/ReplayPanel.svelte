<script lang="ts">
  /** The side panel of a replayed log. It shows the size of the run, and lists the information that the log lacks. */
  import { lastTickOf, START } from "../../routing/routes";
  import { link } from "../../routing/router.svelte";
  import { readOnlyReason } from "../../run/peerActions";
  import type { Run } from "../../run/run.svelte";
  import { UNKNOWN_TEXTS } from "../../run/phrasing";

  let { run }: { run: Run } = $props();
</script>

<p class="quiet small">
  {readOnlyReason(run.info)} To inject faults, <a {...link(START)}>start a new run of the same scenario</a>.
</p>
{#if run.unknown.size}
  <div class="small">
    <h3 class="small">Not in the log</h3>
    <ul class="quiet">
      {#each [...run.unknown] as topic (topic)}<li>{UNKNOWN_TEXTS[topic]}</li>{/each}
    </ul>
  </div>
{/if}
<dl class="facts small">
  <dt>Peers</dt>
  <dd>{run.info!.peers}</dd>
  <dt>Last tick</dt>
  <dd>{lastTickOf(run.end)}</dd>
</dl>

<style>
  ul {
    padding-left: 1rem;
    list-style: disc;
  }
</style>
