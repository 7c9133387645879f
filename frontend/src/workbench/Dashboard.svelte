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
  /** The view as it was last written to the browser's history, or read from it. */
  let recordedRoute = untrack(() => route);

  /** Write the view to the browser's history. The story and *Why?* get an entry, so that the back button leaves them. */
  function record(view: RunRoute) {
    const before = recordedRoute;
    recordedRoute = view;
    if ((view.story === null) !== (before.story === null)) return router.go((appliedRoute = view));
    if (view.why !== null && before.why === null) {
      // The address has no tick during a replay, but the back button must return to the tick on screen.
      router.syncUrl({ ...before, tick: run.why.origin?.pastTick ?? null });
      router.openOverlay();
    }
    if (view.why === null && before.why !== null) router.closeOverlay();
    router.syncUrl(view);
  }

  /** Show another view of the same run, for example after the back button. */
  function applyRoute(wanted: RunRoute) {
    const reopensWhy = wanted.why !== null && run.focus.why === null && router.isInOverlay;
    appliedRoute = wanted;
    recordedRoute = wanted;
    // Closing and asking as the user does also resumes the run, and remembers the tick to return to.
    if (wanted.why === null && run.focus.why !== null) run.closeWhy();
    if (reopensWhy) run.askWhy(wanted.why);
    applyFocus(wanted);
    if (reopensWhy) return;
    if (wanted.tick === null) run.goToEnd();
    else run.goTo(wanted.tick);
  }

  /** Close *Why?* if the back button has left it. The address of an exercise does not say so, as it has no view. */
  function closeWhyOfExercise() {
    if (card && run.focus.why !== null && !router.isInOverlay) run.closeWhy();
  }

  $effect(() => {
    const view = run.routeAt(run.playing ? null : run.model.pastTick);
    untrack(() => record(view));
  });
  $effect(() => {
    const wanted = route;
    untrack(() => wanted !== appliedRoute && applyRoute(wanted));
  });
  $effect(() => {
    document.title = run.info ? `${run.info.name} · Ringscope` : "Ringscope";
  });
</script>

<svelte:window
  onpopstate={closeWhyOfExercise}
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
