<script lang="ts">
  /**
   * A menu that switches the ring between the actual state and one peer's member list.
   *
   * It is hidden for large clusters, because their snapshots do not contain individual member lists.
   */
  import { blockSizeOf } from "../../run/peers";
  import type { Run } from "../../run/run.svelte";

  let { run }: { run: Run } = $props();
</script>

{#if run.has.lists && blockSizeOf(run.shown!) === 1}
  <label>
    Seen by
    <select value={run.observer ?? 0} onchange={(event) => (run.observer = Number(event.currentTarget.value) || null)}>
      <option value={0}>{run.isReplay ? "nobody: whole log" : "nobody: actual state"}</option>
      {#each { length: run.size } as _, i (i)}<option value={i + 1}>peer {i + 1}</option>{/each}
    </select>
  </label>
{/if}
