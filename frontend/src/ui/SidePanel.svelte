<script lang="ts">
  /** A panel that replaces a column of the dashboard. It takes the keyboard focus, and Escape closes it. */
  import { onDestroy, type Snippet } from "svelte";
  import { takeFocus } from "./focus";
  import Icon from "./Icon.svelte";

  let { title, onclose, children }: { title: string; onclose: () => void; children: Snippet } = $props();

  const opener = document.activeElement;
  onDestroy(() => {
    if (opener instanceof HTMLElement && opener.isConnected) opener.focus();
    void takeFocus(); // The opener may be gone, or a URL may have opened the panel.
  });

  function closeOnEscape(event: KeyboardEvent) {
    if (event.key !== "Escape" || event.defaultPrevented || (event.target as Element).closest("dialog")) return;
    event.preventDefault();
    onclose();
  }
</script>

<!-- svelte-ignore a11y_no_noninteractive_element_interactions -->
<section class="stack" aria-label={title} tabindex="-1" onkeydown={closeOnEscape} {@attach (panel) => panel.focus()}>
  <div class="apart">
    <h2>{title}</h2>
    <button class="bare small" aria-label="Close: {title}" title="Close (Esc)" onclick={onclose}>
      <Icon name="cross" />
    </button>
  </div>
  {@render children()}
</section>

<style>
  section {
    --gap: 0.625rem;
    padding: 0.5rem 1rem 1rem;
    outline: none;
  }
</style>
