<script lang="ts" generics="Name extends string">
  /** A row of tabs that the arrow keys can switch between. The caller renders the content, with the id `panel`. */
  import { type Snippet, tick } from "svelte";

  let {
    label,
    tabs,
    chosen,
    panel,
    cards,
    onchoose,
  }: {
    label: string;
    /** The name and the visible title of each tab. */
    tabs: readonly (readonly [name: Name, title: string])[];
    chosen: Name;
    panel: string;
    /** If set, each tab is drawn as a card with this content instead of its title. */
    cards?: Snippet<[Name]>;
    onchoose: (name: Name) => void;
  } = $props();

  let list: HTMLElement | undefined;

  async function moveByKey(event: KeyboardEvent) {
    const step = { ArrowRight: 1, ArrowLeft: -1 }[event.key];
    if (!step) return;
    event.preventDefault();
    event.stopPropagation();
    const at = tabs.findIndex(([name]) => name === chosen);
    onchoose(tabs[(at + step + tabs.length) % tabs.length]![0]);
    await tick();
    list?.querySelector<HTMLElement>("[aria-selected=true]")?.focus();
  }
</script>

<div
  class={cards ? "cards" : "tabs"}
  role="tablist"
  tabindex="-1"
  aria-label={label}
  bind:this={list}
  onkeydown={moveByKey}
>
  {#each tabs as [name, title] (name)}
    <button
      class="bare"
      role="tab"
      id="{panel}-{name}"
      aria-selected={chosen === name}
      aria-controls={panel}
      tabindex={chosen === name ? 0 : -1}
      onclick={() => onchoose(name)}
    >
      {#if cards}{@render cards(name)}{:else}{title}{/if}
    </button>
  {/each}
</div>

<style>
  div {
    display: flex;
    gap: 0.125rem;
  }
  .tabs {
    padding: 0.125rem;
    border-radius: 0.5rem;
    background: var(--sunk);
  }
  .tabs button {
    flex: 1 1 auto;
    min-width: 0;
    min-height: 1.75rem;
    padding-inline: 0.5rem;
    color: var(--quiet);
  }
  button[aria-selected="true"] {
    border-color: var(--line);
    background: var(--surface);
    color: var(--text);
    font-weight: 600;
  }
  .cards button {
    padding: 0.625rem 1rem 0.75rem;
    border-bottom: 0;
    border-radius: var(--radius) var(--radius) 0 0;
    font-weight: 400;
  }
  .cards button[aria-selected="true"] {
    z-index: 1;
    margin-bottom: -1px;
    box-shadow: inset 0 3px var(--accent);
  }
  @media (max-width: 760px) {
    .tabs:has(> :nth-child(5)) {
      flex-wrap: wrap;
    }
    .tabs button {
      padding: 0.25rem 0.375rem;
      font-size: var(--small);
    }
    .cards button {
      flex: 1;
    }
  }
</style>
