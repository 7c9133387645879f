<script lang="ts">
  /** The main view of a run, with the tabs that choose it. */
  import type { Snippet } from "svelte";
  import { lastTickOf } from "../routing/routes";
  import type { Run } from "../run/run.svelte";
  import Tabs from "../ui/Tabs.svelte";
  import { viewIn, VIEWS, viewsOf } from "../views";
  import ViewMenu from "./ViewMenu.svelte";

  /** `children` renders controls to the left of the tabs. */
  let { run, children }: { run: Run; children?: Snippet } = $props();
  const view = $derived(viewIn(run));
  const tabs = $derived(
    viewsOf(run)
      .filter((candidate) => !candidate.isPart || candidate === view)
      .map(({ name, title }) => [name, title] as const),
  );

  /**
   * How long a snapshot may take to load before a notice appears.
   *
   * Loading can be slow, because a user's node is run again from the start for each snapshot.
   */
  const LATE_AFTER_MS = 500;
  let isLate = $state(false);
  /** The number of the old snapshot that is shown while the cursor's snapshot loads, or null if none is loading. */
  const staleSnapshot = $derived(run.shown!.tick === run.cursor ? null : run.shown!.tick);
  $effect(() => {
    isLate = false;
    const timer = staleSnapshot === null ? undefined : setTimeout(() => (isLate = true), LATE_AFTER_MS);
    return () => clearTimeout(timer);
  });
</script>

<div class="stage">
  <div class="apart bar">
    {@render children?.()}
    <div class="row options small">
      <Tabs
        label="Views"
        panel="view"
        {tabs}
        chosen={view.name}
        onchoose={(name) => (run.focus.tab = name === VIEWS[0]!.name ? null : name)}
      />
      <ViewMenu {run} />
    </div>
  </div>
  <div class="views" id="view" role="tabpanel" aria-labelledby="view-{view.name}">
    <div class="banners">
      {#if run.model.link === "lost"}
        <p class="notice bad small" role="alert">
          The connection was lost. The page shows the last state that it received. Reconnecting…
        </p>
      {:else if isLate}
        <p class="notice small late">
          Computing tick {run.tick}. The page still shows tick {lastTickOf(run.shown!.tick)}.
        </p>
      {/if}
      {#if run.info?.error && run.info.error !== run.headlines[0]!.text}
        <p class="notice bad small" role="alert">
          {run.info.state === "broken" ? "The run stopped: " : ""}{run.info.error}
        </p>
      {/if}
    </div>
    {#key view}<div class={["view", { list: view.isList }]}><view.View {run} /></div>{/key}
  </div>
</div>

<style>
  .stage {
    display: grid;
    grid-template: auto minmax(0, 1fr) / minmax(0, 1fr);
    height: 100%;
    min-width: 0;
  }
  .bar {
    --gap: 0.25rem 0.5rem;
    padding: 0.375rem 0.25rem 0 0.75rem;
  }
  .options {
    --gap: 0;
    flex-wrap: nowrap;
  }
  .options :global([role="tab"]) {
    padding-inline: 0.3125rem;
  }
  .views {
    position: relative;
    display: grid;
    grid-template: auto minmax(0, 1fr) / minmax(0, 1fr);
    min-height: 0;
  }
  .banners p {
    margin: 0.25rem 1rem;
  }
  /* This notice comes and goes during play, so it must not take space from the view. */
  .late {
    position: absolute;
    right: 0;
    z-index: 6;
    pointer-events: none;
  }
  .view {
    position: relative;
    min-width: 0;
    min-height: 0;
  }
  .list {
    padding: 0.75rem max(1rem, 50% - 26rem) 3.5rem;
    overflow: auto;
  }
  @media (min-width: 761px) {
    /* The fault buttons change their words. With a fixed width, that cannot push the tabs to another line. */
    .bar > :global([role="group"]) {
      flex: 0 1 24.375rem;
      flex-wrap: nowrap;
      min-width: 0;
    }
    .options :global([role="tablist"]) {
      flex-wrap: wrap;
    }
    @container page (width < 60rem) {
      .bar {
        padding-left: 0.25rem;
      }
      .bar > :global([role="group"]) > :global(button) {
        padding-inline: 0.125rem;
        flex: auto;
      }
    }
  }
  @media (min-width: 761px) and (max-height: 48rem) {
    .bar > :global([role="group"]) > :global(button),
    .options :global(.menu > button) {
      min-height: 1.75rem;
      padding-block: 0;
    }
    .bar .options :global([role="tab"]) {
      min-height: 1.5rem;
      padding-block: 0;
    }
  }
  @media (max-width: 760px) {
    .bar {
      --gap: 0.375rem 0;
      padding: 0.25rem 0.5rem;
    }
    .options {
      flex: 1 0 100%;
      justify-content: space-between;
      order: -1;
    }
    .views {
      height: 31rem;
    }
    /* The picture ends above the timeline if it can, so that both sides of a split are in sight. */
    .views:has(:global([data-picture="ring"])) {
      --above: calc(var(--status-height) + 8.25rem);
      --legend: 1.75rem;
      height: clamp(min(25rem, 100vw + 1.5rem), 100svh - var(--above) - var(--below) + var(--legend), 36rem);
    }
    .views:has(:global([data-picture="ring"])):has(:global([data-cells])) {
      height: calc(min(24rem, 100vw - 8rem) + 24rem);
    }
  }
</style>
