<script lang="ts">
  /** Page of a run on the server: the workbench, or its story. */
  import { onDestroy, type Snippet, untrack } from "svelte";
  import { gradeRoute, type RunRoute } from "../routing/routes";
  import { link, router } from "../routing/router.svelte";
  import { followBranches } from "../run/followBranches";
  import { openRun } from "../run/socketSource";
  import type { Run } from "../run/run.svelte";
  import Collapsible from "../ui/Collapsible.svelte";
  import { handleRunKey } from "./shortcuts";
  import Layout from "./Layout.svelte";
  import ReplayPanel from "./sidebar/ReplayPanel.svelte";
  import ScenarioSection from "./sidebar/ScenarioSection.svelte";

  let { route, card, banner, story }: {
    route: RunRoute;
    /** Card of an exercise that uses this run. */
    card?: Snippet<[Run]>;
    /** Banner above the run. */
    banner?: Snippet<[Run]>;
    /** The story, shown instead of the workbench while it is open. */
    story?: Snippet<[Run]>;
  } = $props();

  const run = untrack(() => openRun(route.run, route.tick));
  untrack(() => show(route));
  run.branchOnly = untrack(() => card !== undefined);
  followBranches(run);
  onDestroy(() => run.close());

  /** Apply the selection and filters of a route. */
  function show({ name: _, run: __, tick: ___, ...focus }: RunRoute) {
    Object.assign(run.focus, focus);
  }

  let applied = untrack(() => route);
  $effect(() => {
    const here = run.routeAt(run.playing ? null : run.model.pastTick);
    // Story and workbench are two pages: the back button leads from one to the other.
    untrack(() => ((here.story === null) === (applied.story === null) ? router.syncUrl(here) : router.go((applied = here))));
  });
  // The back button may lead to another tick of the same run.
  $effect(() => {
    const wanted = route;
    untrack(() => {
      if (wanted === applied) return;
      applied = wanted;
      show(wanted);
      if (wanted.tick === null) run.goToEnd();
      else run.goTo(wanted.tick);
    });
  });
  $effect(() => {
    document.title = run.info ? `${run.info.name} · Ringscope` : "Ringscope";
  });
</script>

<svelte:window onkeydown={(event) => run.focus.story === null && run.shown && run.info && handleRunKey(run, event)} />
{#if story && run.focus.story !== null}
  {@render story(run)}
{:else}
<Layout {run} {card}>
  {#snippet top()}
    {@render banner?.(run)}
    {#if run.isReplay && run.info}
      <p class="banner small" data-banner="replay">
        <span><strong>Replay of a log: {run.info.name}</strong> It shows only what the log contains, and is read-only.</span>
        {#if run.info.grading}
          <a {...link({ ...gradeRoute(run.info.grading), submission: run.submission })}>Back to its grade</a>
        {/if}
      </p>
    {/if}
  {/snippet}
  {#snippet source()}
    {#if run.isReplay}
      <Collapsible name="log" title="Log"><ReplayPanel {run} /></Collapsible>
    {:else}
      <ScenarioSection {run} />
    {/if}
  {/snippet}
</Layout>
{/if}

<style>
  .banner {
    justify-content: space-between;
  }
</style>
