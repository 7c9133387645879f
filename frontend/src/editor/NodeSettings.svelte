<script lang="ts">
  /** A form for the configurable constants of a scenario's node. Each change is written into the scenario's text. */
  import { withSetting } from "../run/confSettings";
  import type { NodeSetting } from "../wire";
  import type { Draft } from "./draft.svelte";

  let { draft, constants }: { draft: Draft; constants: readonly NodeSetting[] } = $props();
  const id = $props.id();

  const set = (constant: NodeSetting, typed: string) =>
    (draft.text = withSetting(draft.text, constant.name, typed.trim() || constant.default));

  /**
   * Reset the input to the constant's value, unless the user is typing in it.
   *
   * An invalid entry never changes that value, so Svelte would not clear the entry when the text is fixed or reverted.
   */
  function resetInput(input: HTMLInputElement, { value }: NodeSetting) {
    if (input !== document.activeElement) input.value = value;
  }
</script>

<details>
  <summary class="more">Settings of the node</summary>
  <div class="constants">
    {#each constants as constant (constant.name)}
      {const { name, kind, value, choices, meaning } = $derived(constant)}
      {const field = $derived({ id: `${id}-${name}`, "aria-describedby": `${id}-${name}-meaning` })}
      <label class="mono wrap" for={field.id}>{name}</label>
      {#if kind === "flag"}
        <input
          {...field}
          type="checkbox"
          checked={value === "1"}
          onchange={({ currentTarget }) => set(constant, currentTarget.checked ? "1" : "0")}
        />
      {:else if choices.length}
        <select {...field} {value} onchange={({ currentTarget }) => set(constant, currentTarget.value)}>
          {#each choices as choice (choice)}<option>{choice}</option>{/each}
        </select>
      {:else}
        <input
          {...field}
          {value}
          placeholder={constant.default}
          maxlength="40"
          autocomplete="off"
          autocapitalize="none"
          spellcheck="false"
          {@attach (input: HTMLInputElement) => resetInput(input, constant)}
          onchange={({ currentTarget }) => set(constant, currentTarget.value)}
        />
      {/if}
      <p id={field["aria-describedby"]} class="quiet small wrap">{meaning}</p>
    {/each}
  </div>
</details>

<style>
  .constants {
    display: grid;
    grid-template-columns: minmax(0, 1fr) 6rem;
    gap: 0 0.5rem;
    align-items: center;
    max-width: 28rem;
  }
  label {
    color: var(--text);
  }
  input:not([type="checkbox"]),
  select {
    width: 100%;
    padding-block: 0.125rem;
  }
  [type="checkbox"] {
    width: 1.25rem;
    height: 1.5rem;
    min-height: 0;
    margin: 0;
  }
  p {
    grid-column: 1 / -1;
    margin-bottom: 0.375rem;
  }
</style>
