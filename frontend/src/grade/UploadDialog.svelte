<script lang="ts">
  /** A dialog that shows the settings or progress of an upload, or the reason why it failed. */
  import { formatCount, plural } from "../run/phrasing";
  import { takeFocus } from "../ui/focus";
  import Modal from "../ui/Modal.svelte";
  import SettingsForm from "./SettingsForm.svelte";
  import { upload } from "./upload.svelte";
  import Waiting from "./Waiting.svelte";

  const phase = $derived(upload.phase);
  const TITLES = {
    packing: "Packing",
    sending: "Sending",
    reading: "Reading",
    confirming: "Settings for",
    building: "Building and running",
    grading: "Grading",
    rejected: "Not graded:",
    uncancelled: "Not fully cancelled:",
  };

  // Only the first dialog of an upload knows where the focus was, and a cancellation replaces that dialog.
  $effect(() => {
    if (phase.name === "cancelling" || phase.name === "uncancelled") return () => void takeFocus();
  });
</script>

{#if phase.name === "cancelling"}
  <Waiting title="Cancelling {upload.label}">
    The server has received the upload, so it must be taken back. Keep this page open.
  </Waiting>
{:else if phase.name !== "idle"}
  <Modal
    title="{TITLES[phase.name]} {upload.label}"
    width="32rem"
    button={"problem" in phase ? "Close" : "Cancel"}
    onclose={() => upload.cancel()}
  >
    {#if "problem" in phase}
      <p class="notice bad" role="alert">{phase.problem.detail || phase.problem.title}</p>
    {:else if phase.name === "confirming"}
      <SettingsForm refusal={phase.refusal} />
    {:else}
      <progress
        aria-label={TITLES[phase.name]}
        max="1"
        value={"of" in phase && phase.done ? phase.done / phase.of : phase.name === "sending" ? phase.share : undefined}
      ></progress>
      <p class="quiet small" aria-live="polite">
        {#if phase.name === "packing"}{phase.done} of {phase.of} files
        {:else if phase.name === "building"}{formatCount(phase.done)} of {plural(phase.of, "program")} graded. Each takes
          about ten seconds
        {:else if phase.name === "sending"}{Math.round(phase.share * 100)} % sent
        {:else}Upload complete; {phase.name}…{/if}
      </p>
      {#if phase.name === "building"}
        {#each phase.warnings as warning, index (index)}<p class="notice doubtful wrap" role="status">
            {warning}
          </p>{/each}
      {/if}
    {/if}
  </Modal>
{/if}

<style>
  progress {
    width: 100%;
    height: 0.5rem;
    accent-color: var(--accent);
  }
</style>
