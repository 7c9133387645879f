<script lang="ts">
  /** Buttons that repeat the run with the explained message lost, delayed or duplicated. */
  import type { Run } from "../run/run.svelte";
  import type { Explanation } from "../wire";

  let { run, explanation }: { run: Run; explanation: Explanation } = $props();

  /** The button labels, in the same order as `Explanation.faults`. */
  const LABELS = ["Lose it", "Delay it", "Duplicate it"];
  const tick = $derived(explanation.steps[0]?.tick ?? 0);
</script>

{#if explanation.faults?.length && !run.disabledReason}
  <div class="row small" role="group" aria-label="Run again and change what happens to this message">
    {#each explanation.faults as line, i (line)}
      <button title="AT {tick} {line}" onclick={() => run.actAt(tick, line)}>{LABELS[i]}</button>
    {/each}
  </div>
{/if}
