<script lang="ts">
  /** Buttons that play the run again with another fate for the explained message. */
  import type { Run } from "../run/run.svelte";
  import type { Explanation } from "../wire";

  let { run, explanation }: { run: Run; explanation: Explanation } = $props();

  /** In the order of `Explanation.faults`. */
  const LABELS = ["Lose it", "Delay it", "Duplicate it"];
  const tick = $derived(explanation.steps[0]?.tick ?? 0);
</script>

{#if explanation.faults?.length && !run.disabledReason}
  <div class="row small" role="group" aria-label="Play again with another fate for this message">
    {#each explanation.faults as line, i (line)}
      <button title="AT {tick} {line}" onclick={() => run.actAt(tick, line)}>{LABELS[i]}</button>
    {/each}
  </div>
{/if}
