<script lang="ts">
  /** The dialog in which the user changes the label of a listed run, or confirms its deletion. */
  import { saveEdits } from "../editor/draft.svelte";
  import { ApiError, deleteRun, isOfKind, labelRun } from "../run/api";
  import { runTitle } from "../run/family";
  import Modal from "../ui/Modal.svelte";
  import type { RunInfo } from "../wire";

  let {
    run,
    details,
    task,
    onclose,
    ondone,
  }: {
    run: RunInfo;
    /** A line that tells the run apart from others with the same title. */
    details: string;
    task: "label" | "delete";
    onclose: () => void;
    /** Called instead of `onclose` when the server has made the change. */
    ondone: () => void;
  } = $props();

  let error = $state("");
  let isBusy = false;

  async function send(request: () => Promise<unknown>) {
    if (isBusy) return;
    isBusy = true;
    try {
      await request();
      ondone();
    } catch (failure) {
      if (!(failure instanceof ApiError)) throw failure;
      // Another tab may have deleted the run already.
      if (task === "delete" && isOfKind(failure.problem, "unknown-run")) ondone();
      else error = failure.message;
    } finally {
      isBusy = false;
    }
  }

  async function remove() {
    const { id } = await deleteRun(run.id);
    saveEdits(id, null);
  }

  function submit(event: SubmitEvent & { currentTarget: HTMLFormElement }) {
    event.preventDefault();
    const label = String(new FormData(event.currentTarget).get("label"));
    void send(() => labelRun(run.id, label));
  }
</script>

<Modal title={task === "label" ? "Label this run" : "Delete this run?"} button="" {onclose}>
  <div class="wrap">
    <strong>{runTitle(run)}</strong>
    <p class="quiet small">{details}</p>
  </div>
  {#if error}<p class="notice bad" role="alert">{error}</p>{/if}
  {#if task === "label"}
    <form class="stack" onsubmit={submit}>
      <label>Label<input name="label" maxlength="80" autocomplete="off" defaultValue={run.label} /></label>
      <p class="quiet small">A run with a label is kept until somebody deletes it.</p>
      <div class="row">
        <button class="primary" type="submit">Save</button>
        <button type="button" onclick={onclose}>Cancel</button>
      </div>
    </form>
  {:else}
    <p>Its address will stop working, but its branches stay. You cannot undo this.</p>
    <div class="row">
      <button onclick={onclose}>Keep the run</button>
      <button class="bad" onclick={() => send(remove)}>Delete the run</button>
    </div>
  {/if}
</Modal>
