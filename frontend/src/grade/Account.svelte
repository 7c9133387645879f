<script lang="ts">
  /** Lists the problems with a class's upload that staff must resolve, and notes on what the grader assumed. */
  import type { LogGrading } from "../wire";

  let { grading }: { grading: LogGrading } = $props();
</script>

{#if grading.problems?.length || grading.remarks?.length}
  <section class="stack" aria-label="Files and students">
    {#each grading.problems ?? [] as problem, index (index)}<p class="notice bad wrap" role="alert">{problem}</p>{/each}
    {#if grading.remarks?.length}<p class="quiet wrap">{grading.remarks.join(" ")}</p>{/if}
  </section>
{/if}

<style>
  section {
    --gap: 0.5rem;
  }
</style>
