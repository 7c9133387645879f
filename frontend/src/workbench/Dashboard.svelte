<script lang="ts">
  /** The page of a run. It shows the workbench or the run's story, and keeps the URL in sync with the view. */
  import { onDestroy, type Snippet, untrack } from "svelte";
  import { gradeRoute, type RunRoute } from "../routing/routes";
  import { link, router } from "../routing/router.svelte";
  import { draftOf } from "../editor/draft.svelte";
  import { followBranches } from "../run/followBranches";
  import type { Headline } from "../run/headline";
  import { notebookCell } from "../run/notebookCell.svelte";
  import { openRun } from "../run/socketSource";
  import type { Run } from "../run/run.svelte";
  import { handleRunKey, rememberClickedButton } from "./shortcuts";
  import Layout from "./Layout.svelte";
  import ReplayPanel from "./source/ReplayPanel.svelte";
  import ScenarioPanel from "./source/ScenarioPanel.svelte";

  let {
    route,
    card,
    verdict = null,
    banner,
    story,
  }: {
    route: RunRoute;
    /** Renders the instructions of an exercise that uses this run. */
    card?: Snippet<[Run]>;
    /** The verdict on the current step of that exercise. */
    verdict?: Headline | null;
    /** Renders a banner above the run. */
    banner?: Snippet<[Run]>;
    /** Renders the run's story, which replaces the workbench while it is open. */
    story?: Snippet<[Run]>;
  } = $props();

  /**
   * Open the run outside this component's effects.
   *
   * Svelte stops updating derived values when the component that created them is destroyed. But after the user has
   * left for a branch, pending requests of this run still read its values.
   */
  function openDetachedRun(): Run {
    let opened!: Run;
    $effect.root(() => {
      opened = openRun(route.run, route.tick);
    });
    return opened;
  }

  const run = openDetachedRun();
  untrack(() => applyFocus(route));
  untrack(() => card && run.beGuest());
  followBranches(run);
  notebookCell?.follow(run);
  onDestroy(() => run.close());

  /** Apply the selection, tab and filters of a route to the run. */
  function applyFocus({ name: _, run: __, tick: ___, ...focus }: RunRoute) {
    Object.assign(run.focus, focus);
  }

  const ready = $derived(run.shown !== null && run.info !== null);
  $effect(() => {
    if (!ready || !run.focus.play) return;
    run.focus.play = false;
    untrack(() => run.playFromStart());
  });

  // The draft follows the run even while its panel is closed, so that new lines can be highlighted.
  const draft = $derived(ready ? untrack(() => (run.isReplay ? null : draftOf(run.info!))) : null);
  $effect(() => draft?.follow(run.info!.conf));

  let appliedRoute = untrack(() => route);
  $effect(() => {
    const currentRoute = run.routeAt(run.playing ? null : run.model.pastTick);
    // Switching between story and workbench adds a history entry, so that the browser's back button switches back.
    untrack(() =>
      (currentRoute.story === null) === (appliedRoute.story === null)
        ? router.syncUrl(currentRoute)
        : router.go((appliedRoute = currentRoute)),
    );
  });
  // The back button may lead to another tick of the same run.
  $effect(() => {
    const wanted = route;
    untrack(() => {
      if (wanted === appliedRoute) return;
      appliedRoute = wanted;
      applyFocus(wanted);
      if (wanted.tick === null) run.goToEnd();
      else run.goTo(wanted.tick);
    });
  });
  $effect(() => {
    document.title = run.info ? `${run.info.name} · Ringscope` : "Ringscope";
  });
</script>

<svelte:window
  onpointerdown={rememberClickedButton}
  onkeydown={(event) => run.focus.story === null && ready && handleRunKey(run, event)}
/>
{#if story && run.focus.story !== null}
  {@render story(run)}
{:else}
  <Layout {run} {card} {verdict}>
    {#snippet top()}
      {@render banner?.(run)}
      {#if run.isReplay && run.info}
        <p class="banner small" data-banner="replay">
          <span>
            <strong>Replay of a log: {run.info.name}</strong> A replay shows only what the log contains. You cannot change
            it.
          </span>
          {#if run.info.grading}
            <a {...link({ ...gradeRoute(run.info.grading), submission: run.submission })}>Back to its grade</a>
          {/if}
        </p>
      {/if}
    {/snippet}
    {#snippet source()}
      {#if run.isReplay}<ReplayPanel {run} />{:else if draft}<ScenarioPanel {run} {draft} />{/if}
    {/snippet}
  </Layout>
{/if}

<style>
  .banner {
    justify-content: space-between;
  }
</style>
