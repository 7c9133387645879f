<script lang="ts">
  /** Banners with the compiler's warnings about a student's C++, and errors that break `make` or the hand-in build. */
  import { readReview } from "../run/api";
  import { plural } from "../run/phrasing";
  import type { Run } from "../run/run.svelte";
  import { standings } from "../run/standings.svelte";
  import type { Remarks } from "../wire";

  let { run }: { run: Run } = $props();

  let remarks: Remarks | null = $state.raw(null);
  const grade = $derived(standings.of(run.info?.node?.reference ?? ""));
  /** Whether a message is about a location that the banner with the grade does not show. */
  const isNew = (text: string) =>
    ![grade?.next, ...(grade?.warnings ?? [])].some((cause) => cause?.place && text.includes(`${cause.place}: `));

  $effect(() => {
    readReview(run.id).then(
      (answer) => (remarks = answer),
      () => (remarks = null), // The page already has a banner for a server that does not respond.
    );
  });
</script>

{#if remarks}
  {const [first, ...others] = $derived(remarks.blocking.filter(isNew))}
  {const more = $derived([...others, ...remarks.warnings.filter(isNew)])}
  {#if first}<p class="banner blocking" role="alert">{first}</p>{/if}
  {#if more.length}
    <details class="banner small" data-panel="review">
      <summary>{plural(more.length, first ? "more message" : "warning")} from the compiler</summary>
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
