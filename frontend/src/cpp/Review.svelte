<script lang="ts">
  /** Banners on what `make` and the course's script would make of a student's C++. */
  import { readReview } from "../run/api";
  import { plural } from "../run/phrasing";
  import type { Run } from "../run/run.svelte";
  import type { Remarks } from "../wire";

  let { run }: { run: Run } = $props();

  let remarks: Remarks | null = $state.raw(null);

  $effect(() => {
    readReview(run.id).then(
      (answer) => (remarks = answer),
      () => (remarks = null), // the run's own banner tells of a server that does not answer
    );
  });
</script>

{#if remarks}
  {@const [first, ...others] = remarks.blocking}
  {@const more = [...others, ...remarks.warnings]}
  {#if first}<p class="banner blocking" role="alert">{first}</p>{/if}
  {#if more.length}
    <details class="banner small" data-panel="review">
      <summary>{plural(more.length, first ? "further remark" : "warning")} of the compiler</summary>
      {#each [...more, remarks.built] as text (text)}<p>{text}</p>{/each}
    </details>
  {/if}
{/if}

<style>
  .blocking {
    background: var(--failed-soft);
  }
  details {
    display: block;
    background: var(--sunk);
  }
</style>
