<script lang="ts">
  /** Opens a dropped scenario file that has errors in an editor dialog, so that the user can correct them. */
  import { scenarioLoader } from "../run/scenarioLoader.svelte";
  import Modal from "../ui/Modal.svelte";
  import ToastList from "../ui/ToastList.svelte";
  import { Draft } from "./draft.svelte";
  import EditorPanel from "./EditorPanel.svelte";
  import RejectedScenario from "./RejectedScenario.svelte";

  const faulty = $derived(scenarioLoader.faulty);
  const draft = $derived(faulty && new Draft(faulty.name, faulty.text));
</script>

{#if faulty && draft}
  {#key draft}
    <Modal title="Correct {faulty.file} to run it" width="64rem" tall onclose={() => (scenarioLoader.faulty = null)}>
      <EditorPanel {draft} wide isKept={false} />
      <!-- The page's toasts and error box are hidden behind this modal dialog, so the dialog needs its own. -->
      <ToastList />
      <RejectedScenario />
    </Modal>
  {/key}
{/if}
