<script lang="ts">
  /** Shows the scenario editor next to its run, if there is one, and a button that opens it in a large dialog. */
  import type { Run } from "../run/run.svelte";
  import Modal from "../ui/Modal.svelte";
  import ToastList from "../ui/ToastList.svelte";
  import type { Draft } from "./draft.svelte";
  import RejectedScenario from "./RejectedScenario.svelte";
  import EditorPanel from "./EditorPanel.svelte";

  let {
    draft,
    run = null,
    title,
    button,
  }: {
    draft: Draft;
    run?: Run | null;
    title: string;
    /** Text of the button that opens the large window. */
    button: string;
  } = $props();

  let wide = $state(false);
  let opener: HTMLButtonElement;

  function close() {
    wide = false;
    opener.focus();
  }
</script>

{#if wide}
  {#if run}<p class="quiet small">The text is open in the large window.</p>{/if}
  <Modal {title} width="64rem" tall onclose={close}>
    <EditorPanel {draft} {run} wide />
    <!-- The page's toasts and error box are hidden behind this modal dialog, so the dialog needs its own. -->
    <ToastList />
    <RejectedScenario />
  </Modal>
{:else if run}
  <EditorPanel {draft} {run} />
{/if}
<button bind:this={opener} onclick={() => (wide = true)}>{button}</button>
