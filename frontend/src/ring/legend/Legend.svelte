<script lang="ts">
  /** The legend of the symbols that a ring currently shows. Each entry has a tooltip on hover, touch or focus. */
  import { arrowStep } from "../../ui/keyboard";
  import type { LegendEntry } from "./entries";
  import Symbol from "./Symbol.svelte";

  /** `notes` are plain texts to show after the entries. */
  let { entries, notes = [] }: { entries: readonly LegendEntry[]; notes?: readonly string[] } = $props();
  const id = $props.id();

  /** The entry whose tooltip is open. */
  let open: LegendEntry | null = $state.raw(null);
  /**
   * The entries as they were when the mouse or the keyboard focus entered the legend. They stay frozen meanwhile, so
   * that no entry moves away while the user reads it.
   */
  let [frozenByPointer, frozenByFocus] = $state<(readonly LegendEntry[] | null)[]>([null, null]);
  const shown = $derived(frozenByPointer ?? frozenByFocus ?? entries);
  /** The entry that the Tab key focuses: the open entry, or else the first. All entries share one tab stop. */
  const tabStop = $derived((shown.find(({ name }) => name === open?.name) ?? shown[0])?.name);

  // The legend keeps its greatest height so far, so that the ring does not grow and shrink as marks come and go.
  let [width, height] = $state([0, 0]);
  let tallest = { width: 0, height: 0 };
  const minHeight = $derived.by(() => {
    tallest = { width, height: width === tallest.width ? Math.max(tallest.height, height) : height };
    return tallest.height;
  });

  function onKey(event: KeyboardEvent) {
    const step = arrowStep(event);
    if (!step && !(event.key === "Escape" && open)) return;
    event.preventDefault();
    event.stopPropagation();
    const buttons = [...(event.target as Element).closest("ul")!.querySelectorAll("button")];
    if (step) buttons.at((buttons.indexOf(event.target as HTMLButtonElement) + step) % buttons.length)!.focus();
    else open = null;
  }

  function point({ pointerType }: PointerEvent, entry: LegendEntry | null) {
    // A touch fires `pointerleave` as soon as the finger is lifted, so we leave it to the click handler.
    if (pointerType === "touch") return;
    open = entry;
    frozenByPointer = entry && shown;
  }

  function focus({ target }: FocusEvent, entry: LegendEntry) {
    open = entry;
    frozenByFocus = (target as Element).matches(":focus-visible") ? shown : null;
  }

  function blur({ relatedTarget, target }: FocusEvent) {
    if ((target as Element).closest("ul")?.contains(relatedTarget as Node | null)) return;
    open = frozenByFocus = null;
  }
</script>

<svelte:window onpointerdown={({ target }) => (target as Element).closest?.("[data-entry]") || (open = null)} />
<div class="holder" data-own-keys style:min-height="{minHeight}px" bind:clientWidth={width}>
  <ul class="legend" aria-label="Legend" bind:clientHeight={height}>
    {#each shown as entry (entry.name)}
      <li>
        <button
          class="bare"
          data-entry={entry.name}
          tabindex={entry.name === tabStop ? 0 : -1}
          aria-describedby={open?.name === entry.name ? id : undefined}
          onpointerenter={(event) => point(event, entry)}
          onpointerleave={(event) => point(event, null)}
          onfocus={(event) => focus(event, entry)}
          onblur={blur}
          onclick={() => (open = entry)}
          onkeydown={onKey}
        >
          <Symbol symbol={entry.symbol} />{entry.label}
        </button>
      </li>
    {/each}
    {#each notes as note (note)}<li>{note}</li>{/each}
  </ul>
  {#if open}
    <p class="raised small" role="tooltip" {id}><strong>{open.label}</strong><br />{open.help}</p>
  {/if}
</div>

<style>
  .holder {
    position: relative;
    display: grid;
    align-content: center;
  }
  ul.legend {
    gap: 0 0.125rem;
  }
  button {
    gap: 0.125rem;
    min-height: 1.5rem;
    padding: 0 0.25rem 0 0;
    border: 0;
    cursor: help;
  }
  p {
    position: absolute;
    bottom: 100%;
    left: 50%;
    z-index: 20;
    width: max-content;
    max-width: min(22rem, 100%);
    padding: 0.5rem 0.75rem;
    translate: -50% 0;
    pointer-events: none;
  }
</style>
