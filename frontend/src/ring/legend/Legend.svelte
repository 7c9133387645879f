<script lang="ts">
  /** A button that opens the legend of the symbols that a ring currently shows. The legend opens over the ring. */
  import type { LegendEntry } from "./entries";
  import Symbol from "./Symbol.svelte";

  /** `notes` are plain texts to show beside the button. */
  let { entries, notes = [] }: { entries: readonly LegendEntry[]; notes?: readonly string[] } = $props();

  let isOpen = $state(false);
  let root: HTMLElement;
  let button: HTMLElement;

  function closeOutside({ target }: Event) {
    if (isOpen && !root.contains(target as Node)) isOpen = false;
  }

  function closeOnEscape(event: KeyboardEvent) {
    if (!isOpen || event.key !== "Escape") return;
    event.preventDefault();
    event.stopPropagation();
    isOpen = false;
    button.focus();
  }
</script>

<svelte:window onpointerdown={closeOutside} onfocusin={closeOutside} />
<!-- svelte-ignore a11y_no_static_element_interactions -->
<div class="holder small" data-own-keys bind:this={root} onkeydown={closeOnEscape}>
  <p class="quiet">{notes.join(" · ")}</p>
  <button class="link small" aria-expanded={isOpen} bind:this={button} onclick={() => (isOpen = !isOpen)}>
    Legend
  </button>
  {#if isOpen}
    <!-- svelte-ignore a11y_no_noninteractive_tabindex (the keyboard must be able to scroll the list) -->
    <ul class="raised" aria-label="Legend" tabindex="0">
      {#each entries as { name, symbol, label, help } (name)}
        <li data-entry={name}>
          <Symbol {symbol} />
          <span><strong>{label}</strong> <span class="quiet">{help}</span></span>
        </li>
      {/each}
    </ul>
  {/if}
</div>

<style>
  .holder {
    position: relative;
    display: flex;
    gap: 0.75rem;
    align-items: end;
    justify-content: space-between;
    width: 100%;
    padding-inline: 0.5rem;
  }
  p {
    align-self: center;
  }
  button {
    flex: none;
    min-height: 1.5rem;
  }
  ul {
    position: absolute;
    inset: auto 0.25rem 100% auto;
    z-index: 20;
    display: grid;
    gap: 0.375rem;
    width: min(22rem, 100% - 0.5rem);
    max-height: min(100cqh - 2.5rem, 50vh);
    padding: 0.5rem;
    overflow-y: auto;
  }
  li {
    display: grid;
    grid-template-columns: 1.375rem minmax(0, 1fr);
    gap: 0.375rem;
    text-align: left;
    overflow-wrap: anywhere;
  }
</style>
