<script lang="ts">
  /** The legend of the symbols that a ring currently shows. Each entry has a tooltip on hover, touch or focus. */
  import { arrowStep } from "../../ui/keyboard";
  import type { LegendEntry } from "./entries";
  import Symbol from "./Symbol.svelte";

  /** `notes` are plain texts to show before the entries. */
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

  // The legend has a fixed height, so that it never resizes the ring. Further lines unfold over the ring.
  let [height, listHeight] = $state([0, 0]);
  let isUnfolded = $state(false);
  const hasMore = $derived(listHeight > height + 1);

  function closeOutside({ target }: PointerEvent) {
    if (!(target as Element).closest?.("[data-entry]")) open = null;
    if (!(target as Element).closest?.("[data-legend-sheet]")) isUnfolded = false;
  }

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

<svelte:window onpointerdown={closeOutside} />
<div class="holder" data-own-keys bind:clientHeight={height}>
  <div class="sheet" class:unfolded={hasMore && (isUnfolded || frozenByFocus)} data-legend-sheet>
    <div class="lines">
      <ul class="legend" aria-label="Legend" bind:clientHeight={listHeight}>
        {#each notes as note (note)}<li class="note">{note}</li>{/each}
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
      </ul>
    </div>
    {#if hasMore}
      <!-- The keyboard needs no stop here, because the legend unfolds while an entry has the focus. -->
      <button
        class="link small more"
        tabindex="-1"
        aria-expanded={isUnfolded}
        onclick={() => (isUnfolded = !isUnfolded)}
      >
        {isUnfolded ? "less" : "more"}<span class="visually-hidden">&nbsp;of the legend</span>
      </button>
    {/if}
    {#if open}
      <p class="raised small" role="tooltip" {id}><strong>{open.label}</strong><br />{open.help}</p>
    {/if}
  </div>
</div>

<style>
  .holder {
    position: relative;
    flex: none;
    width: 100%;
    height: calc(1.5rem * var(--legend-lines, 2));
  }
  .sheet {
    position: absolute;
    inset: auto 0 0;
    display: flex;
    height: 100%;
  }
  .unfolded {
    z-index: 6;
    height: auto;
    border-radius: var(--radius);
    background: var(--raised);
    box-shadow:
      0 0 0 1px var(--line),
      var(--shadow);
  }
  .lines {
    display: grid;
    flex: 1;
    align-content: safe center;
    overflow: hidden;
  }
  .note {
    padding-right: 0.5rem;
    line-height: 1.5rem;
  }
  button.more {
    align-self: end;
    width: 2.5rem;
    min-height: 1.5rem;
    cursor: pointer;
  }
  ul.legend {
    gap: 0 0.125rem;
  }
  button {
    gap: 0.125rem;
    min-height: 1.5rem;
    padding: 0 0.25rem 0 0;
    border: 0;
    outline-offset: -2px;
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
