<script lang="ts">
  /** A dialog that cannot be closed. It covers a class whose grades are about to change, so nobody downloads them. */
  import type { Snippet } from "svelte";
  import Modal from "../ui/Modal.svelte";

  let { title, children }: { title: string; children: Snippet } = $props();

  // A page cannot always prevent Escape from closing a dialog, so we open a new one.
  let closings = $state(0);
</script>

{#key closings}
  <Modal {title} width="32rem" button="" onclose={() => closings++}>
    <progress aria-label={title}></progress>
    <p class="quiet small" role="status">{@render children()}</p>
  </Modal>
{/key}

<style>
  progress {
    width: 100%;
    height: 0.5rem;
    accent-color: var(--accent);
  }
</style>
