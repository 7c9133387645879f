<script lang="ts">
  /** A menu that shows which key the ring follows, and lets the user choose another key. */
  import type { Run } from "../../run/run.svelte";

  let { run }: { run: Run } = $props();

  /** Whether the menu has been hovered or focused. There can be hundreds of keys, so we list them only from then on. */
  let isWanted = $state(false);
  const names = $derived(
    new Set([...(run.pickedKey === null ? [] : [run.pickedKey]), ...(isWanted ? run.keys.map(({ key }) => key) : [])]),
  );

  function pick(name: string) {
    run.focus.follow = name || null;
    if (run.selection?.type === "key") run.selectKey(run.focus.follow);
  }
</script>

<label class="small quiet">
  Following
  <select
    aria-label="Following the key"
    value={run.pickedKey ?? ""}
    onfocus={() => (isWanted = true)}
    onpointerenter={() => (isWanted = true)}
    onchange={(event) => pick(event.currentTarget.value)}
  >
    <option value="">{run.pickedKey === null ? run.followedKey : "the key in use"}</option>
    {#each names as name (name)}<option value={name}>{name}</option>{/each}
  </select>
</label>

<style>
  label {
    display: flex;
    gap: 0.125rem;
    align-items: center;
  }
  label > select {
    max-width: 8rem;
    padding-inline: 0.125rem;
    border-color: transparent;
    background: none;
    color: var(--accent);
    font-weight: 600;
    field-sizing: content;
  }
</style>
