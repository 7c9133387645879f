<script lang="ts">
  /** The layout of a run's page: the main view in the middle, small panels on both sides, and the timeline below. */
  import { type Snippet, untrack } from "svelte";
  import { MediaQuery } from "svelte/reactivity";
  import ActiveFaults from "../faults/ActiveFaults.svelte";
  import FaultBar from "../faults/FaultBar.svelte";
  import type { Headline } from "../run/headline";
  import type { Run } from "../run/run.svelte";
  import { splitOf } from "../run/split";
  import { isOfKind } from "../run/api";
  import ErrorPanel from "../ui/ErrorPanel.svelte";
  import SidePanel from "../ui/SidePanel.svelte";
  import { scale } from "../ui/theme.svelte";
  import { viewIn } from "../views";
  import Events from "../views/events/Events.svelte";
  import Grade from "../views/grade/Grade.svelte";
  import Members from "../views/members/Members.svelte";
  import Output from "../views/output/Output.svelte";
  import WhyPanel from "../why/WhyPanel.svelte";
  import { arrangeColumns, type PartName } from "./columns";
  import HeadlineBar from "./HeadlineBar.svelte";
  import LiveAnnouncer from "./LiveAnnouncer.svelte";
  import Part from "./Part.svelte";
  import RunHeader from "./RunHeader.svelte";
  import SelectionPanel from "./selection/SelectionPanel.svelte";
  import Timeline from "./timeline/Timeline.svelte";
  import ViewTabs from "./ViewTabs.svelte";

  let {
    run,
    top,
    card,
    verdict = null,
    source,
  }: {
    run: Run;
    /** Renders the banners below the page header. */
    top: Snippet;
    /** Renders an exercise's instructions. They replace the left column, or come first on a phone. */
    card?: Snippet<[Run]> | undefined;
    /** The exercise's verdict on the run. It takes priority over the run's own verdict. */
    verdict?: Headline | null;
    /** Renders the panel with the run's input: its scenario, or the log that it replays. */
    source: Snippet;
  } = $props();

  /** The maximum number of keys that an input field offers for completion. */
  const MAX_SUGGESTED_KEYS = 200;
  const ready = $derived(run.shown !== null && run.info !== null);
  /** The open side panel, which replaces a column, or null if none is open. */
  const panel = $derived.by(() => {
    if (!ready) return null;
    if (run.focus.why !== null && run.canAnswer("why", run.focus.why)) return "why";
    return run.focus.panel === "scenario" ? "scenario" : null;
  });
  /** Whether a "Why?" explanation fills the page. It does not if a table or a diagram other than the ring is open. */
  const isStage = $derived(
    panel === "why" && (viewIn(run).name === "ring" || !!viewIn(run).isPart) && !run.focus.table,
  );
  $effect(() => {
    if (panel === "why") untrack(() => run.hold());
  });
  const closePanel = () => (run.focus.panel = null);
  const isPhone = new MediaQuery("max-width: 760px");
  const isLow = new MediaQuery("max-height: 56rem");
  let width = $state(innerWidth);
  /** A split shows two rings. A node writes labels or a table beside its ring, unless it is the course's store. */
  const needsWideRing = $derived(
    ready &&
      Boolean(splitOf(run.faults, run.size) || (run.node?.shows_variables && !(run.hasTest && run.has.positions))),
  );
  const columns = $derived(
    arrangeColumns({
      widthRem: width / (16 * scale.value),
      isLow: isLow.current,
      isPhone: isPhone.current,
      hasExercise: card !== undefined,
      isLeftCovered: panel !== null && run.focus.panel === "scenario",
      hasTest: run.hasTest,
      hasExpectations: run.hasExpectations,
      needsWideRing,
      hasLists: run.has.lists,
      hasClients: run.has.clients,
    }),
  );
  let timelineHeight = $state(0);
  // Toasts are placed above the timeline, whose height varies.
  $effect(() => document.documentElement.style.setProperty("--below", `${timelineHeight}px`));
</script>

{#snippet column(side: "left" | "right")}
  <div class="side {side}" aria-busy={!ready}>
    {#each ready ? columns[side] : [] as name (name)}{@render part(name)}{/each}
  </div>
{/snippet}

{#snippet part(name: PartName)}
  {#if name === "grade"}
    <Part {run} {name}><Grade {run} compact /></Part>
    <Part {run} name="guarantees"><Grade {run} compact /></Part>
  {:else if name === "events"}
    <Part {run} {name}><Events {run} compact /></Part>
  {:else if name === "members"}
    {const hasHeartbeats = $derived(run.has.gossip && !run.hasLoggedLists)}
    <Part {run} {name} summary="who {hasHeartbeats ? 'hears' : 'lists'} whom"><Members {run} compact /></Part>
  {:else if name === "output"}
    <Part {run} {name} summary={run.selection?.type === "peer" ? `of peer ${run.selection.peer}` : ""}>
      <Output {run} compact />
    </Part>
  {:else if name === "faults" && run.isSimulated}
    <ActiveFaults {run} />
  {:else if name === "selected" && run.selection}
    <div class={["selected", { inspected: run.focus.inspect }]}>
      <SelectionPanel {run} hasActions={viewIn(run).name !== "ring" || run.focus.table} />
    </div>
  {/if}
{/snippet}

<div class="page" translate="no" bind:clientWidth={width}>
  <div>
    <RunHeader {run} />
    {#if !run.model.problem}
      <aside aria-label="Notes" hidden={isStage}>{@render top()}</aside>
      {#if ready}<div hidden={isStage}><HeadlineBar {run} {verdict} /></div>{:else}<div class="status"></div>{/if}
    {/if}
  </div>
  {#if run.model.problem}
    <main class="message">
      <ErrorPanel
        problem={run.model.problem}
        again={isOfKind(run.model.problem, "not-computable") ? () => location.reload() : undefined}
        home={!run.source.offline}
      />
    </main>
  {:else}
    <main class={["desk", { three: columns.left.length, guided: card, asking: panel, staged: isStage }]}>
      <h1 class="visually-hidden">{run.info?.name ?? "Run"}</h1>
      {#if card}<div class="card">
          {#if ready}{@render card(run)}{/if}
        </div>{/if}
      {#if panel}
        <div class="panel">
          {#if panel === "why"}
            <WhyPanel {run} {isStage} onclose={() => run.closeWhy()} />
          {:else}
            <SidePanel title={run.isReplay ? "Log" : "Scenario"} onclose={closePanel}>{@render source()}</SidePanel>
          {/if}
        </div>
      {/if}
      {#if columns.left.length}{@render column("left")}{/if}
      <div class="centre">
        {#if ready}
          <ViewTabs {run}>
            {#if run.isSimulated}<FaultBar {run} />{/if}
          </ViewTabs>
        {:else}
          <div class="blank" aria-hidden="true"></div>
        {/if}
      </div>
      {@render column("right")}
    </main>
    <datalist id="keys">
      {#each run.keys.slice(0, MAX_SUGGESTED_KEYS) as { key } (key)}<option value={key}></option>{/each}
    </datalist>
    <div class="bottom" bind:clientHeight={timelineHeight}>
      {#if ready}<Timeline {run} />{/if}
    </div>
    <LiveAnnouncer {run} />
  {/if}
</div>

<style>
  /*
   * The default layout has two columns: the main view, and a scrolling column with all panels. The breakpoints use the
   * width of this container, because on the static site an editor may take half of the window.
   */
  .page {
    display: grid;
    grid-template: auto minmax(0, 1fr) auto / minmax(0, 1fr);
    height: calc(100dvh - var(--build-banner, 0px));
    container: page / inline-size;
  }
  .desk {
    --left-width: clamp(min(22cqw, 16.5rem), 20cqw, 30rem);
    --right-width: clamp(20rem, 24cqw, 30rem);
    display: grid;
    grid-template: "centre right" minmax(0, 1fr) / minmax(0, 1fr) var(--right-width);
    min-height: 0;
    background: var(--surface);
  }
  .desk.guided {
    grid-template: "centre left" minmax(0, 2fr) "right left" minmax(0, 1fr) / minmax(0, 1fr) 22rem;
  }
  .centre {
    position: relative;
    grid-area: centre;
  }
  .card,
  .panel,
  .side {
    position: relative;
    grid-area: right;
    overflow: auto;
    border-left: 1px solid var(--line);
    background: var(--surface);
  }
  .card {
    grid-area: left;
  }
  .side {
    display: flex;
    flex-direction: column;
    margin-top: -1px; /* The first panel's top border overlaps the banner's bottom border. */
    overflow-x: hidden;
    scrollbar-width: thin;
  }
  .side > :global(*) {
    flex: none;
  }
  .asking .side {
    display: none;
  }
  .selected {
    padding: 0.375rem 0.75rem 0.75rem;
    border-top: 1px solid var(--line);
  }
  .side > :global([data-part="members"].open) {
    height: 17rem;
  }
  /* Grade keeps its full height. The other panels share the rest, and the column scrolls if that is too little. */
  @media (min-width: 761px) {
    .side > :global([data-part="events"].open) {
      flex: 2 1 0;
      min-height: 7.5rem;
    }
    .side > :global([data-part="events"].open:has(input)) {
      min-height: 10rem;
    }
    .desk:not(.guided) .side > :global([data-part="members"].open) {
      flex: 2 1 0;
      min-height: 8rem;
      max-height: calc(var(--right-width) + 2rem);
    }
    .desk:not(.guided) .side > :global([data-part="output"].open) {
      flex: 1 1 0;
      min-height: 7.5rem;
    }
    .desk:not(.guided, .three) .side > :global([data-part="guarantees"].open) {
      flex: 0 1 auto;
      min-height: 7.5rem;
    }
    .three .selected:not(.inspected) {
      max-height: 60%;
      overflow: auto;
      scrollbar-width: thin;
    }
  }
  .status {
    min-height: var(--status-height);
  }
  .bottom {
    display: grid;
    grid-template-columns: minmax(0, 1fr);
    min-height: 5.3125rem;
  }
  .blank {
    width: min(60vh, 80%);
    aspect-ratio: 1;
    margin: 4rem auto;
    border: 3px solid var(--line);
    border-radius: 50%;
  }

  /* With an exercise in a short window, the panels do not fit below the ring, so the user scrolls to them. */
  @media (min-width: 761px) and (max-height: 56rem) {
    @container page (width < 68rem) {
      .desk.guided {
        grid-template: "centre left" calc(100% - 2rem) "right left" max-content / minmax(0, 1fr) min(22rem, 44%);
        overflow: hidden auto;
        container-type: size;
      }
      .card {
        position: sticky;
        top: 0;
        height: 100cqh;
      }
      .guided.asking {
        grid-template-rows: minmax(0, 1fr) minmax(0, 1fr);
      }
    }
  }
  .three:not(.asking) {
    grid-template: "left centre right" minmax(0, 1fr) / var(--left-width) minmax(0, 1fr) var(--right-width);
  }
  .left {
    grid-area: left;
    border-right: 1px solid var(--line);
    border-left: 0;
  }
  @container page (width < 68rem) {
    .three:not(.asking) {
      --right-width: min(35cqw, 20rem);
    }
    /* Leave enough width to show the ring and the table of cells side by side, even next to an editor. */
    .desk:not(.guided, .asking, .three):has(:global([data-cells])) {
      --right-width: clamp(16.5rem, 100cqw - 38rem, 20rem);
    }
  }

  /* On a wide page, an exercise or an open panel takes the left column, and Grade stays visible. */
  @container page (min-width: 68rem) {
    .desk:is(.guided, .asking) {
      grid-template: "left centre right" minmax(0, 1fr) / clamp(22rem, 24cqw, 30rem) minmax(0, 1fr) var(--right-width);
    }
    .card,
    .three .panel {
      grid-area: left;
      border-right: 1px solid var(--line);
      border-left: 0;
    }
    .three .right {
      display: flex;
    }
  }

  .page > .desk.staged {
    grid-template: "stage" minmax(0, 1fr) / minmax(0, 1fr);
  }
  .page > .desk.staged > :not(.panel, h1) {
    display: none;
  }
  .page > .desk.staged > .panel {
    grid-area: stage;
    border: 0;
  }

  /* On a phone there is one column, and the whole page scrolls. */
  @media (max-width: 760px) {
    .page {
      display: block;
      height: auto;
      min-height: calc(100dvh - var(--build-banner, 0px));
    }
    .desk,
    .desk.guided {
      display: flex;
      flex-direction: column;
    }
    .card,
    .panel,
    .side {
      overflow: visible;
      border: 0;
    }
    .asking .side {
      display: flex;
    }
    /* A scrollable list would capture the swipe that is meant to scroll the page. */
    .side :global(.body) {
      overflow: hidden;
    }
    .side :global(*) {
      scroll-margin-bottom: var(--below);
    }
    .bottom {
      position: sticky;
      bottom: 0;
      z-index: 20;
      min-height: 6.5rem;
    }
  }
  /* On a phone in landscape mode or at 200% zoom, only the timeline's buttons stay on screen. */
  @media (max-width: 760px) and (max-height: 32rem) {
    .bottom {
      bottom: calc(3rem - var(--below));
    }
    .bottom:has(:global(:is([role="slider"], [data-span]):focus-visible)) {
      bottom: 0;
    }
  }
</style>
