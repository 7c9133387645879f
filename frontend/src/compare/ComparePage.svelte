<script lang="ts">
  /** The page that compares runs. It shows their rings or charts with a shared time cursor, and their differences. */
  import { lastTickOf } from "../routing/routes";
  import { onDestroy, onMount, untrack } from "svelte";
  import type { CompareRoute } from "../routing/routes";
  import { router } from "../routing/router.svelte";
  import { lossBands } from "../run/history";
  import type { RunModel } from "../run/runModel";
  import { takeFocus } from "../ui/focus";
  import Header from "../ui/Header.svelte";
  import Icon from "../ui/Icon.svelte";
  import ErrorPanel from "../ui/ErrorPanel.svelte";
  import type { RunInfo } from "../wire";
  import { handleTimeKey } from "../workbench/shortcuts";
  import { branchTitle } from "../run/family";
  import Lanes from "../workbench/timeline/Lanes.svelte";
  import { axisOf, type LaneView } from "../workbench/timeline/lanes";
  import PlaybackControls from "../workbench/timeline/PlaybackControls.svelte";
  import Curves from "./Curves.svelte";
  import Differences from "./Differences.svelte";
  import { sharedMarks, splitBands } from "./differences";
  import RunPane from "./RunPane.svelte";
  import { RunPair } from "./runPair.svelte";
  import { distinctTitles } from "./titles";

  let { route }: { route: CompareRoute } = $props();

  /** After a run has advanced, the comparison is repeated once both runs have stood still for this long. */
  const RECOMPARE_DELAY_MS = 700;
  const pair = untrack(() => new RunPair(route));
  onDestroy(() => pair.close());
  onMount(takeFocus);
  const { a, b } = pair;

  const comparison = $derived(pair.comparison);
  /**
   * The user's choice between charts (true) and rings (false), or null if there is none yet.
   *
   * By default, charts are shown if the settings differ, because the rings then differ from the start.
   */
  let prefersCurves: boolean | null = $state(null);
  let attributes = $state(false);
  const showsCurves = $derived(
    !attributes && (prefersCurves ?? Boolean(comparison?.settings.some(({ name }) => name !== "TICKS"))),
  );
  const differs = $derived({
    peers: new Set(pair.differences.peers.map((difference) => difference.what)),
    keys: new Set(pair.differences.keys.map((difference) => difference.what)),
  });
  const problem = $derived(a.model.problem ?? b.model.problem);
  const bandsOf = ({ series }: RunModel) => lossBands(series.start, series.sent, series.lost);
  const bands = $derived(splitBands(bandsOf(a.model), bandsOf(b.model)));
  const lanes: LaneView[] = $derived([
    { name: "Both", marks: sharedMarks(a.marks, comparison?.marks_a ?? []), bands: bands.both },
    { name: "Only A", marks: comparison?.marks_a ?? [], bands: bands.onlyA },
    { name: "Only B", marks: comparison?.marks_b ?? [], bands: bands.onlyB },
  ]);

  $effect(() => {
    void [pair.cursor, a.end, b.end];
    untrack(() => pair.sync());
  });
  $effect(() => router.syncUrl({ ...route, tick: pair.cursor }));
  $effect(() => {
    document.title = pair.titles.length ? `${pair.titles[0]} and ${pair.titles[1]} · Ringscope` : "Ringscope";
  });
  // Both runs share the selection.
  let selected = untrack(() => a.selection);
  $effect(() => {
    const [inA, inB] = [a.selection, b.selection];
    const selection = inA !== selected ? inA : inB;
    selected = selection;
    if (inA !== selection) a.selection = selection;
    if (inB !== selection) b.selection = selection;
  });
  // Compare again when a run has advanced.
  let comparedAt = "";
  $effect(() => {
    const ends = `${a.end} ${b.end}`;
    if (comparedAt === "" || comparedAt === ends) {
      comparedAt = ends;
      return;
    }
    const timer = setTimeout(() => {
      comparedAt = ends;
      void pair.compare();
    }, RECOMPARE_DELAY_MS);
    return () => clearTimeout(timer);
  });

  const choose = (side: "a" | "b", id: string) => router.go({ ...route, tick: pair.cursor, [side]: id });
  function choicesFor(side: RunInfo | null, other: string) {
    const titles = distinctTitles(a.family, branchTitle);
    const choices = a.family.map(({ id }, index) => ({ id, title: titles[index]! }));
    // The menu has only the relatives of run A, so it cannot show an unrelated run.
    if (!choices.some(({ id }) => id === side?.id)) return [];
    return choices.filter(({ id }) => id !== other || id === side?.id);
  }
</script>

<svelte:window onkeydown={(event) => pair.ready && handleTimeKey(pair, event)} />
<div class="page">
  <Header />
  {#if problem}
    <main class="message"><ErrorPanel {problem} /></main>
  {:else}
    <main class="panes" aria-busy={!pair.ready}>
      <h1 class="visually-hidden">Two runs compared</h1>
      {#if showsCurves && pair.ready}
        <Curves {pair} />
      {:else}
        <RunPane
          {pair}
          run={a}
          letter="A"
          {differs}
          {attributes}
          choices={choicesFor(a.info, route.b)}
          onchoose={(id) => choose("a", id)}
        />
        <RunPane
          {pair}
          run={b}
          letter="B"
          {differs}
          {attributes}
          choices={choicesFor(b.info, route.a)}
          onchoose={(id) => choose("b", id)}
        />
      {/if}
      <div class="rail"><Differences {pair} /></div>
    </main>
    <section class="bottom" aria-label="Timeline">
      <PlaybackControls time={pair} mark="difference">
        <button aria-pressed={showsCurves} onclick={() => ([prefersCurves, attributes] = [!showsCurves, false])}>
          Curves
        </button>
        {#if a.node || b.node}<button aria-pressed={attributes} onclick={() => (attributes = !attributes)}>
            Attributes
          </button>{/if}
        {#if comparison?.differ_at != null}
          <button class="first" onclick={() => pair.goTo(comparison.differ_at!)}>
            <Icon name="differs" />First difference: {lastTickOf(comparison.differ_at)}
          </button>
        {/if}
      </PlaybackControls>
      <Lanes
        {lanes}
        time={pair}
        axis={axisOf(lanes, pair)}
        since={comparison?.differ_at == null ? null : lastTickOf(comparison.differ_at)}
      />
    </section>
  {/if}
</div>

<style>
  .page {
    display: grid;
    grid-template-rows: auto minmax(0, 1fr) auto;
    height: calc(100dvh - var(--build-banner, 0px));
  }
  .panes {
    display: grid;
    grid-template-columns: minmax(0, 1fr) minmax(0, 1fr) 24rem;
    min-height: 0;
    background: var(--surface);
  }
  .rail {
    position: relative;
    padding: 0.75rem 1rem 1rem;
    overflow: auto;
    border-left: 1px solid var(--line);
  }
  .bottom {
    display: grid;
    gap: 0.375rem;
    padding: 0.5rem 1rem 0.625rem;
    border-top: 1px solid var(--line);
    background: var(--surface);
  }
  .first {
    margin-left: auto;
  }
  @media (max-width: 1180px) {
    .panes {
      grid-template-columns: minmax(0, 1fr) minmax(0, 1fr);
      grid-template-rows: minmax(0, 3fr) minmax(0, 2fr);
    }
    .rail {
      grid-column: 1 / -1;
      border-top: 1px solid var(--line);
      border-left: 0;
    }
  }
  @media (max-width: 760px) {
    .page {
      display: block;
      height: auto;
    }
    .panes {
      display: block;
    }
    .bottom {
      position: sticky;
      bottom: 0;
      z-index: 20;
    }
    .rail {
      overflow-x: auto;
    }
  }
  /* On a phone in landscape mode or at 200% zoom, only the timeline's buttons stay on screen. */
  @media (max-width: 760px) and (max-height: 32rem) {
    .bottom {
      bottom: -3.5rem;
    }
    .bottom:has(:global([role="slider"]:focus-visible)) {
      bottom: 0;
    }
  }
</style>
