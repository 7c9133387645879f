<script lang="ts">
  /** A fold that lists each submitted file, with its role or the reason why it was not used. */
  import type { LogSetGrade } from "../wire";

  let { sets }: { sets: readonly LogSetGrade[] } = $props();

  // Gradings stored by releases up to 0.12 do not list their files.
  const listed = $derived(sets.filter((set) => set.files?.length));
  const files = $derived(listed.flatMap((set) => set.files));
  const usedCount = $derived(files.filter((file) => file.is_used).length);
  // A class has thousands of files, so they are rendered only on request.
  let isOpen = $state(false);
</script>

{#if files.length}
  <details bind:open={isOpen}>
    <summary>Submitted files ({usedCount} used, {files.length - usedCount} not used)</summary>
    {#each isOpen ? listed : [] as set (set)}
      {#if sets.length > 1}<p class="wrap"><b>{set.path}</b> {set.kind?.toUpperCase()}</p>{/if}
      <ul class="small" aria-label="Files of {set.path}">
        {#each set.files as file (file)}
          <li class="wrap">
            <span class="mono">{file.path}</span>
            <span class={file.is_own_work ? "doubtful" : "quiet"}>
              {file.is_used ? "Used" : "Not used"}: {file.reason}
            </span>
          </li>
        {/each}
      </ul>
    {/each}
  </details>
{/if}

<style>
  p {
    margin-top: 0.75rem;
  }
  li {
    margin-top: 0.25rem;
  }
</style>
