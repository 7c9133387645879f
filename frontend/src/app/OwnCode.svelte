<script lang="ts">
  /** Lets the user choose which served code the peers run. If no code is served, it explains how to serve some. */
  import { servedFiles } from "../run/servedFiles.svelte";
</script>

{#if servedFiles.named.length}
  <div class="row small" role="radiogroup" aria-labelledby="peers-run">
    <span id="peers-run" class="quiet">The peers run</span>
    {#each [...servedFiles.named, null] as file (file?.name)}
      <label class="choice">
        <input
          type="radio"
          name="peers-run"
          checked={servedFiles.own?.name === file?.name}
          onchange={() => (servedFiles.choice = file?.name ?? null)}
        />
        {file?.source ?? "the built-in store"}
      </label>
    {/each}
  </div>
{:else}
  <p class="quiet small">
    This is the built-in store. To watch and grade <strong>your own C++ or Python</strong>, start the server as
    <code>ringscope serve my-mp2/</code> or <code>ringscope serve store.py</code>. On Windows, C++ needs WSL.
  </p>
{/if}

<style>
  div {
    --gap: 0.25rem 0.5rem;
  }
  label {
    grid-template-columns: auto auto;
    white-space: nowrap;
  }
  p {
    max-width: 42rem;
  }
  code {
    white-space: nowrap;
  }
</style>
