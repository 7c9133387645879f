<script lang="ts">
  /** The points at the cursor. On a phone, Grade scrolls out of sight, so the timeline repeats its total. */
  import type { Run } from "../../run/run.svelte";
  import { scoreOf } from "../../run/score";

  let { run }: { run: Run } = $props();
  const score = $derived(scoreOf(run.grade));
</script>

{#if score}
  <p class="small" class:bad={score.lost > score.inapplicable} data-score>
    <b>{score.won}/{score.max}</b>
    {score.open ? "so far" : "points"}
  </p>
{/if}

<style>
  p {
    display: grid;
    justify-items: center;
    padding: 0.125rem 0.5rem;
    border-radius: var(--radius);
    line-height: 1.1;
    background: var(--sunk);
    white-space: nowrap;
  }
</style>
