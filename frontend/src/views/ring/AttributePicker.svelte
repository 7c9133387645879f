<script lang="ts">
  /** Selects the attributes of a node that are written beside its peers. */
  import type { Run } from "../../run/run.svelte";

  let { run }: { run: Run } = $props();

  /** More lines would not fit beside a peer: one more replaces the one chosen first. */
  const MAX_CHOSEN = 4;
  const chosen = $derived(run.ringAttributes);

  function toggle(name: string) {
    run.focus.attributes = chosen.includes(name)
      ? chosen.filter((one) => one !== name)
      : [...chosen, name].slice(-MAX_CHOSEN);
  }
</script>

{#if run.hasLook}
  <!-- The node has chosen what matters, and the ring gets the room. -->
  <select
    aria-label="Attribute on the ring"
    value={chosen[0] ?? ""}
    onchange={({ currentTarget: { value } }) => (run.focus.attributes = value ? [value] : null)}
  >
    <option value="">No attribute</option>
    {#each run.tracks as { name } (name)}<option>{name}</option>{/each}
  </select>
{:else}
  <div role="group" aria-label="Attributes on the ring">
    {#each run.tracks as { name } (name)}
      <button
        class="small"
        title="Write it beside each peer"
        aria-pressed={chosen.includes(name)}
        onclick={() => toggle(name)}
      >
        {name}
      </button>
    {/each}
  </div>
{/if}

<style>
  select {
    width: 7.5rem;
  }
  div {
    display: flex;
    gap: 0.25rem;
    justify-content: safe center;
    padding: 0.375rem 1rem 0.25rem;
    overflow-x: auto;
    scrollbar-width: thin;
  }
  button {
    flex: none;
    border-radius: 1rem;
  }
</style>
