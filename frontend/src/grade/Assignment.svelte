<script lang="ts">
  /** The settings that a class was graded with, and their risks. */
  import type { LogGrading } from "../wire";
  import { upload } from "./upload.svelte";

  let { grading }: { grading: LogGrading } = $props();
</script>

{#if grading.heading}
  <section class="stack" aria-label="Settings">
    <div class="apart">
      <p class="wrap">{grading.heading}</p>
      {#if upload.draft?.grading === grading.id}
        <button onclick={() => upload.reopen()}>Grade with other settings</button>
      {/if}
    </div>
    {#each grading.warnings as warning (warning)}<p class="notice doubtful wrap">{warning}</p>{/each}
  </section>
{/if}

<style>
  section {
    --gap: 0.5rem;
  }
</style>
