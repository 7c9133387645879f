<script lang="ts">
  /** Shows the notifications that `showToast` has added, in the bottom left corner. */
  import Icon from "./Icon.svelte";
  import { dismiss, toasts, type Toast } from "./toasts.svelte";

  function runAction(toast: Toast) {
    toast.action?.run();
    dismiss(toast.id);
  }
</script>

<div class="toasts" role="status" aria-live="polite">
  {#each toasts.list as toast (toast.id)}
    <div class="toast raised small {toast.mood}">
      <Icon name={toast.mood === "good" ? "check" : "cross"} />
      <div>
        <strong>{toast.title}</strong>
        <div class={["quiet wrap text", { mono: toast.mood === "good" }]}>{toast.text}</div>
        {#if toast.action}<button class="link" onclick={() => runAction(toast)}>{toast.action.name}</button>{/if}
      </div>
      <button class="bare" aria-label="Dismiss" onclick={() => dismiss(toast.id)}>
        <Icon name="cross" size={0.75} />
      </button>
    </div>
  {/each}
</div>

<style>
  .toasts {
    position: fixed;
    bottom: calc(var(--below, 0px) + 0.75rem);
    left: 1rem;
    z-index: 40;
    display: grid;
    gap: 0.5rem;
    max-width: min(22rem, calc(100vw - 2rem));
    pointer-events: none;
  }
  .toast {
    display: grid;
    grid-template-columns: auto 1fr auto;
    gap: 0.5rem;
    align-items: start;
    padding: 0.5rem 0.25rem 0.5rem 0.75rem;
    border-left: 3px solid var(--alive);
    color: var(--text);
    pointer-events: auto;
  }
  /* The text can be very long, because a copied link may contain a whole run. */
  .text {
    max-height: 8rem;
    overflow: auto;
  }
  .bad {
    border-left-color: var(--failed);
  }
  button.bare {
    min-height: 1.25rem;
    padding: 0.25rem;
  }
</style>
