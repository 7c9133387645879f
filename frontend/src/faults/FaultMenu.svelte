<script lang="ts">
  /** The menu with all faults. It lies over the page below the fault buttons, so that no panel has to move. */
  import { onDestroy } from "svelte";
  import type { Run } from "../run/run.svelte";
  import FaultPalette from "./FaultPalette.svelte";
  import { palette } from "./palette.svelte";

  /** `opener` is the button that opens and closes the menu. */
  let { run, opener }: { run: Run; opener: HTMLElement } = $props();

  let menu: HTMLElement;
  let hasFocus = false;
  let windowHeight = $state(innerHeight);

  onDestroy(() => {
    if (hasFocus) opener.focus();
  });

  /** Close the menu if the user clicks outside it or moves the focus out of it. */
  function closeOutside({ target }: Event) {
    hasFocus = menu.contains(target as Node);
    if (!hasFocus && !opener.contains(target as Node)) palette.isOpen = false;
  }

  function closeOnEscape(event: KeyboardEvent) {
    if (event.key !== "Escape") return;
    event.preventDefault();
    palette.isOpen = false;
  }

  function takeFocus(element: HTMLElement) {
    element.focus({ preventScroll: true });
    hasFocus = true;
  }

  function measureSpace(element: HTMLElement) {
    element.style.setProperty("--space", `${windowHeight - element.getBoundingClientRect().top}px`);
  }
</script>

<svelte:window
  bind:innerHeight={windowHeight}
  onpointerdown={closeOutside}
  onfocusin={closeOutside}
  onkeydowncapture={closeOnEscape}
/>
<section
  class="raised stack"
  aria-label="Faults"
  tabindex="-1"
  bind:this={menu}
  {@attach takeFocus}
  {@attach measureSpace}
>
  <FaultPalette {run} />
</section>

<style>
  section {
    --gap: 0.25rem;
    position: absolute;
    inset: calc(100% + 0.25rem) 0 auto auto;
    z-index: 45;
    width: min(21rem, 100%);
    max-height: max(12rem, var(--space) - 0.5rem);
    padding: 0.375rem;
    overflow: auto;
    outline: none;
    scrollbar-width: thin;
  }
  /* On a phone, the page scrolls, so the space below the buttons is no limit. */
  @media (max-width: 760px) {
    section {
      max-height: 65dvh;
    }
  }
</style>
