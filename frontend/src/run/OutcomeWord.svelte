<script lang="ts">
  /** The result of a run in a list: Passed, Failed or Not decided. It is left out until `grade` has a result. */
  import type { RunGrade } from "../wire";
  import { OUTCOMES } from "./runResult";

  let { grade }: { grade: RunGrade | null | undefined } = $props();
  const outcome = $derived(grade?.verdict?.outcome);
</script>

{#if outcome}<strong class={OUTCOMES[outcome].tone} data-listed-outcome={outcome}>{OUTCOMES[outcome].word}</strong>{/if}

<style>
  strong {
    white-space: nowrap;
  }
</style>
