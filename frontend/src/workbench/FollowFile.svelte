<script lang="ts" module>
  /**
   * The run that `renew` opened last, and the file versions at the time of that request.
   *
   * The new run's page compares them with the current versions, to detect a save that happened in between.
   */
  let renewed: { readonly run: string; readonly versions: string } | null = null;
</script>

<script lang="ts">
  /**
   * Repeats the run when the user saves its node or scenario file, and opens the new run at the same tick.
   *
   * It also shows the banners with the node's warnings and current grade.
   */
  import { onDestroy, untrack } from "svelte";
  import { moveEdits } from "../editor/draft.svelte";
  import { link, router } from "../routing/router.svelte";
  import { IS_LOCALHOST, IS_SITE } from "../routing/routes";
  import { ApiError, renewRun } from "../run/api";
  import { nodeOnPage } from "../run/nodeOnPage.svelte";
  import { notebookCell } from "../run/notebookCell.svelte";
  import { plural } from "../run/phrasing";
  import type { Run } from "../run/run.svelte";
  import { servedFiles } from "../run/servedFiles.svelte";
  import { token } from "../run/TokenDialog.svelte";
  import { showToast } from "../ui/toasts.svelte";
  import NextStep from "./NextStep.svelte";
  import NodeWarnings from "./NodeWarnings.svelte";

  let { run }: { run: Run } = $props();

  const files = $derived(run.info && !run.isReplay ? servedFiles.ofRun(run.info) : []);
  const versions = $derived(files.map(({ version }) => version).join());
  const newerFile = $derived(files.find(({ node }) => node && node !== run.info?.node?.reference));
  /**
   * The run's node, if its points in the course's scenarios are shown.
   *
   * The server only grades the current version of a file, whose points must not appear above the run of another
   * version. An exercise on the static site has none, because its own check would have to wait for the grading.
   */
  const gradedNode = $derived(
    newerFile || (IS_SITE && nodeOnPage.exercise) ? null : files.find(({ node, error }) => node && !error)?.node,
  );
  let seenVersions = untrack(() => (renewed?.run === run.id ? renewed.versions : ""));
  let isBusy = $state(false);
  let refusal: string | null = $state(null);
  let requests = 0;

  renewed = null;
  void servedFiles.followIfAny();
  onDestroy(() => requests++);

  $effect(() => {
    // Later cells read the results of a cell's run, so it must not change because another cell serves new code.
    if (!versions || notebookCell) return;
    // Skip visitors of a public server who have no token, because the request would prompt them for one.
    if (seenVersions && seenVersions !== versions && (IS_LOCALHOST || IS_SITE || token())) untrack(() => void renew());
    seenVersions = versions;
  });

  async function renew() {
    const [request, requestedVersions] = [++requests, versions];
    [isBusy, refusal] = [true, null];
    try {
      const repeated = await renewRun(run.id);
      const { id, actions } = repeated;
      if (request !== requests || id === run.id) return;
      const dropped = run.info!.actions.length - actions.length;
      if (dropped > 0)
        showToast(
          `${plural(dropped, "injected action")} could not be used in the new scenario and ${dropped === 1 ? "was" : "were"} left out.`,
          "Ran again",
          "bad",
        );
      else showToast(files.map(({ file }) => file).join(", "), "Ran again");
      moveEdits(run.info!, repeated);
      renewed = { run: id, versions: requestedVersions };
      router.go(run.routeIn(id, run.model.pastTick));
    } catch (error) {
      if (!(error instanceof ApiError)) throw error;
      if (request === requests) refusal = error.message;
    } finally {
      if (request === requests) isBusy = false;
    }
  }
</script>

<NodeWarnings {run} />
{#if gradedNode}<NextStep node={gradedNode} />{/if}
{#if newerFile?.refusal}
  <p class="banner" role="alert">
    <span><strong>Ringscope cannot simulate the new version of {newerFile.file}.</strong> {newerFile.refusal}</span>
    <a {...link({ name: "course", node: newerFile.node! })}>Grade it with the course's driver</a>
  </p>
{:else if refusal}
  <p class="banner" role="alert"><strong>This scenario cannot be run again.</strong> {refusal}</p>
{:else if newerFile && !isBusy}
  <p class="banner">
    <span>This run uses an earlier version of {notebookCell ? newerFile.name : newerFile.file}.</span>
    <button class="link" onclick={renew}>Run with the current version</button>
  </p>
{/if}
