<script lang="ts">
  /** What takes the place of a column until it is closed. The keyboard gets into it, and back with Escape. */
  import { onDestroy, type Snippet } from "svelte";
  import { takeFocus } from "./focus";
  import Icon from "./Icon.svelte";

  let { title, onclose, children }: { title: string; onclose: () => void; children: Snippet } = $props();

  const opener = document.activeElement;
  onDestroy(() => {
    if (opener instanceof HTMLElement && opener.isConnected) opener.focus();
    void takeFocus(); // a link may have opened the panel, or a control that is gone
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
