<script lang="ts">
  /** Lets the user choose which attributes of the node are shown next to each peer on the ring. */
  import type { Run } from "../../run/run.svelte";

  let { run }: { run: Run } = $props();

  /** At most this many attributes fit next to a peer. Choosing another one replaces the oldest choice. */
  const MAX_CHOSEN = 4;
  const chosen = $derived(run.ringAttributes);

  function toggle(name: string) {
    run.focus.attributes = chosen.includes(name)
      ? chosen.filter((other) => other !== name)
      : [...chosen, name].slice(-MAX_CHOSEN);
  }
</script>

{#if run.hasLook}
  <!-- The node's `_look_` already shows what matters, so a small menu is enough and leaves more space for the ring. -->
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
        title="Show this attribute beside each peer"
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
