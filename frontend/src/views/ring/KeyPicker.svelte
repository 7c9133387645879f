<script lang="ts">
  /** A menu that shows which key the ring follows, and lets the user choose another key. */
  import { groupBy } from "../../run/attributes";
  import { DAMAGE_LABELS } from "../../run/damage";
  import type { Run } from "../../run/run.svelte";

  let { run }: { run: Run } = $props();

  /** Whether the menu has been hovered or focused. There can be hundreds of keys, so we list them only from then on. */
  let isWanted = $state(false);
  const names = $derived.by(() => {
    const listed = isWanted ? [...run.damage.keys.keys(), ...run.keys.map(({ key }) => key)] : [];
    return new Set(run.pickedKey === null ? listed : [run.pickedKey, ...listed]);
  });
  const groups = $derived(groupBy(names, (name) => run.damage.keys.get(name)?.kind));
  const damagedGroups = $derived([...groups].filter(([kind]) => kind));

  function pick(name: string) {
    run.focus.follow = name || null;
    if (run.selection?.type === "key") run.selectKey(run.focus.follow);
  }
</script>

<label class="small quiet">
  Following
  <select
    aria-label="Following the key"
    class={{ damaged: run.followedKey !== null && run.damage.keys.has(run.followedKey) }}
    value={run.pickedKey ?? ""}
    onfocus={() => (isWanted = true)}
    onpointerenter={() => (isWanted = true)}
    onchange={(event) => pick(event.currentTarget.value)}
  >
    <option value="">{run.pickedKey === null ? run.followedKey : "the key in use"}</option>
    {#each damagedGroups as [kind, damaged] (kind)}
      <optgroup label={DAMAGE_LABELS[kind!]}>
        {#each damaged as name (name)}<option value={name}>{name}</option>{/each}
      </optgroup>
    {/each}
    {#each groups.get(undefined) ?? [] as name (name)}<option value={name}>{name}</option>{/each}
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
  label > .damaged {
    color: var(--failed);
  }
  select > option {
    color: var(--text);
  }
</style>
