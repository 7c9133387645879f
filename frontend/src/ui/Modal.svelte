<script lang="ts">
  /** A modal dialog, open while mounted. Its button, Escape and (unless `tall`) a click outside call `onclose`. */
  import { onDestroy, type Snippet, tick } from "svelte";

  let {
    title,
    width = "34rem",
    tall = false,
    button = "Close",
    onclose,
    children,
  }: {
    title: string;
    width?: string;
    /** Whether the dialog fills the height of the window. */
    tall?: boolean;
    /** The label of the close button. Pass "" to omit the button if the content has its own. */
    button?: string;
    onclose: () => void;
    children: Snippet;
  } = $props();

  const id = $props.id();
  const show = (dialog: HTMLDialogElement) => dialog.showModal();

  // Call `onclose` only once. The browser's `close` event can be a frame late, and could close a newer dialog.
  let isClosed = false;
  function close() {
    if (!isClosed) onclose();
    isClosed = true;
  }

  // Browsers restore the focus when a dialog is closed, but not when it is removed while open.
  const opener = document.activeElement;
  onDestroy(async () => {
    await tick();
    if (opener instanceof HTMLElement && document.activeElement === document.body) opener.focus();
  });
</script>

<!-- svelte-ignore a11y_click_events_have_key_events, a11y_no_noninteractive_element_interactions -->
<dialog
  class={["raised", { tall }]}
  aria-labelledby={id}
  style:width="min({width}, calc(100vw - {tall ? 1 : 2}rem))"
  {@attach show}
  onclose={close}
  oncancel={(event) => event.target === event.currentTarget && close()}
  onclick={(event) => event.target === event.currentTarget && !tall && close()}
>
  <div class="stack body">
    <div class="apart">
      <h2 class="wrap" {id}>{title}</h2>
      {#if button}<button type="button" onclick={close}>{button}</button>{/if}
    </div>
    {@render children()}
  </div>
</dialog>

<style>
  dialog {
    --below: 0px;
    max-width: none;
    max-height: 86vh;
    padding: 0;
    border-radius: 0.75rem;
    color: var(--text);
  }
  dialog::backdrop {
    background: rgb(0 0 0 / 40%);
  }
  .body {
    --gap: 1rem;
    padding: 1.5rem;
  }
  .tall {
    height: calc(100dvh - 2rem);
    max-height: none;
  }
  .tall .body {
    --gap: 0.75rem;
    grid-template-rows: auto minmax(0, 1fr);
    height: 100%;
    padding: 1rem;
  }
  h2 {
    font-size: 1.125rem;
  }
</style>
