<script lang="ts">
  /** Editor of a scenario: beside its run, or in a large window. */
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
    <!-- The page's own are behind this dialog, invisible and inert. -->
    <ToastList />
    <RejectedScenario />
  </Modal>
{:else if run}
  <EditorPanel {draft} {run} />
{/if}
<button bind:this={opener} onclick={() => (wide = true)}>{button}</button>
