<script lang="ts">
  /** The layout of a run's page: the main view in the middle, small panels on both sides, and the timeline below. */
  import { type Snippet, untrack } from "svelte";
  import ActiveFaults from "../faults/ActiveFaults.svelte";
  import FaultBar from "../faults/FaultBar.svelte";
  import FaultPalette from "../faults/FaultPalette.svelte";
  import type { Headline } from "../run/headline";
  import type { Run } from "../run/run.svelte";
  import ErrorPanel from "../ui/ErrorPanel.svelte";
  import SidePanel from "../ui/SidePanel.svelte";
  import { viewIn } from "../views";
  import Events from "../views/events/Events.svelte";
  import Grade from "../views/grade/Grade.svelte";
  import Members from "../views/members/Members.svelte";
  import Output from "../views/output/Output.svelte";
  import WhyPanel from "../why/WhyPanel.svelte";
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
    return run.focus.panel === "scenario" || (run.focus.panel === "faults" && run.isSimulated) ? run.focus.panel : null;
  });
  /** Whether a "Why?" explanation fills the page. It does not if a table or a diagram other than the ring is open. */
  const isStage = $derived(
    panel === "why" && (viewIn(run).name === "ring" || !!viewIn(run).isPart) && !run.focus.table,
  );
  $effect(() => {
    if (panel === "why") untrack(() => run.hold());
  });
  const closePanel = () => (run.focus.panel = null);
  let timelineHeight = $state(0);
  // Toasts are placed above the timeline, whose height varies.
  $effect(() => document.documentElement.style.setProperty("--below", `${timelineHeight}px`));
</script>

{#snippet events()}<Part {run} name="events"><Events {run} compact /></Part>{/snippet}
{#snippet output()}
  <Part {run} name="output" summary={run.selection?.type === "peer" ? `of peer ${run.selection.peer}` : ""}>
    <Output {run} compact />
  </Part>
{/snippet}

<div class="page" translate="no">
  <div>
    <RunHeader {run} />
    {#if !run.model.problem}
      <aside aria-label="Notes" hidden={isStage}>{@render top()}</aside>
      {#if ready}<div hidden={isStage}><HeadlineBar {run} {verdict} /></div>{:else}<div class="status"></div>{/if}
    {/if}
  </div>
  {#if run.model.problem}
    <main class="message"><ErrorPanel problem={run.model.problem} home={!run.source.offline} /></main>
  {:else}
    <main class="desk" class:guided={card} class:asking={panel} class:staged={isStage}>
      <h1 class="visually-hidden">{run.info?.name ?? "Run"}</h1>
      {#if card}<div class="card">
          {#if ready}{@render card(run)}{/if}
        </div>{/if}
      {#if panel}
        <div class="panel">
          {#if panel === "why"}
            <WhyPanel {run} {isStage} onclose={() => run.closeWhy()} />
          {:else if panel === "faults"}
            <SidePanel title="Faults" onclose={closePanel}><FaultPalette {run} /></SidePanel>
          {:else}
            <SidePanel title={run.isReplay ? "Log" : "Scenario"} onclose={closePanel}>{@render source()}</SidePanel>
          {/if}
        </div>
      {/if}
      <div class="centre">
        {#if ready}
          <ViewTabs {run}>
            {#if run.isSimulated}<FaultBar {run} />{/if}
          </ViewTabs>
        {:else}
          <div class="blank" aria-hidden="true"></div>
        {/if}
      </div>
      <div class="sides" aria-busy={!ready}>
        <div class="side right">
          {#if ready}
            <Part {run} name="grade" summary={run.isAtFailedCheck && run.inPast ? "includes later ticks" : ""}>
              <Grade {run} compact />
            </Part>
            <Part {run} name="guarantees"><Grade {run} compact /></Part>
            <!-- Events and Output both need a lot of height, so they go in different columns. -->
            {@render (run.has.lists ? events : output)()}
          {/if}
        </div>
        <div class="side left">
          {#if ready}
            {#if run.selection}
              <div class="selected" class:inspected={run.focus.inspect}>
                <SelectionPanel {run} hasActions={viewIn(run).name !== "ring" || run.focus.table} />
              </div>
            {/if}
            {#if run.isSimulated}<ActiveFaults {run} />{/if}
            {@render (run.has.lists ? output : events)()}
            <Part {run} name="members" summary="who hears whom">
              <Members {run} compact />
            </Part>
          {/if}
        </div>
      </div>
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
    height: 100dvh;
    container: page / inline-size;
  }
  .desk {
    display: grid;
    grid-template: "centre right" minmax(0, 1fr) / minmax(0, 1fr) 20rem;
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
  .sides {
    position: relative;
    grid-area: right;
    overflow: auto;
    border-left: 1px solid var(--line);
    background: var(--surface);
  }
  .card {
    grid-area: left;
  }
  .sides {
    display: flex;
    flex-direction: column;
  }
  .side {
    display: contents;
  }
  .side > :global(*) {
    flex: none;
  }
  .asking .sides {
    display: none;
  }
  .selected {
    order: -1;
    padding: 0.375rem 0.75rem 0.75rem;
    border-top: 1px solid var(--line);
  }
  .side > :global([data-part="members"].open) {
    height: 17rem;
  }
  @media (min-width: 761px) {
    /* The Events panel fills the space that the other panels leave. */
    .page .desk .sides .side > :global([data-part="events"].open) {
      flex: 1 1 14rem;
      min-height: 7.5rem;
    }
    @container page (min-width: 68rem) {
      .page .desk .sides .side > :global([data-part="events"].open) {
        flex-basis: 0;
        min-height: max(11.5rem, 38%);
      }
    }
  }
  .status {
    min-height: 2.75rem;
  }
  .bottom {
    display: grid;
    grid-template-columns: minmax(0, 1fr);
    /* Reserve the height of four lanes, so that the ring does not move when a fault adds a lane. */
    min-height: 6.0625rem;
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
  @container page (width < 68rem) {
    /* Leave enough width to show the ring and the table of cells side by side, even next to an editor. */
    .desk:not(.guided, .asking):has(:global([data-cells])) {
      grid-template-columns: minmax(0, 1fr) clamp(16.5rem, 100% - 38rem, 20rem);
    }
    .side > :global([data-part="output"]) {
      order: -1;
    }
  }

  /* The panels share the height of their column, so that all of them are visible. */
  @media (min-width: 761px) {
    @container page (width < 68rem) {
      .desk:not(.guided) .side > :global(.open) {
        flex: 0 1 auto;
        min-height: 7.5rem;
      }
      .desk:not(.guided) .side > :global([data-part="members"].open) {
        flex-shrink: 3;
        min-height: 11rem;
      }
    }
  }

  /* A wide page has three columns, so that all panels are visible. */
  @container page (min-width: 68rem) {
    .desk,
    .desk.guided {
      grid-template: "left centre right" minmax(0, 1fr) / clamp(16.5rem, 20cqw, 28rem) minmax(0, 1fr) clamp(
          20rem,
          24cqw,
          30rem
        );
    }
    .desk:is(.guided, .asking) {
      grid-template-columns: clamp(22rem, 24cqw, 30rem) minmax(0, 1fr) clamp(20rem, 24cqw, 30rem);
    }
    .card,
    .desk:not(.guided) :is(.panel, .left) {
      grid-area: left;
      border-right: 1px solid var(--line);
      border-left: 0;
    }
    .desk:not(.guided) .sides {
      display: contents;
    }
    .desk:not(.guided) .side {
      display: flex;
      flex-direction: column;
      margin-top: -1px; /* The first panel's top border overlaps the status bar's bottom border. */
      overflow: hidden auto;
    }
    .desk:not(.guided) .right {
      grid-area: right;
      border-left: 1px solid var(--line);
    }
    .desk.asking:not(.guided) .left {
      display: none;
    }
    .desk:not(.guided) .side > :global(.open) {
      flex: 0 1 auto;
      min-height: 6rem;
      max-height: none;
    }
    .desk:not(.guided) .side > :global([data-part="grade"].open) {
      min-height: 8.5rem; /* This is enough to show the line about the guarantees. */
    }
    .desk:not(.guided) .side > :global([data-part="output"].open) {
      flex: 1 1 0;
      min-height: 8.5rem;
    }
    .desk:not(.guided) .side > :global([data-part="members"]) {
      order: -2;
    }
    .desk:not(.guided) .side > :global([data-part="members"].open) {
      height: min(50%, clamp(16.5rem, 20cqw, 28rem) + 2.5rem);
      min-height: 11rem;
    }
    .desk:not(.guided) .selected {
      flex: 0 1 auto;
      min-height: 6rem;
      overflow: auto;
    }
    /* A peer that was opened for inspection comes first, at full height. The other panels follow below. */
    .desk:not(.guided) .selected.inspected {
      flex: none;
      order: -3;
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
      min-height: 100dvh;
    }
    .desk,
    .desk.guided {
      display: flex;
      flex-direction: column;
    }
    .card,
    .panel,
    .sides {
      overflow: visible;
      border: 0;
    }
    .asking .sides {
      display: flex;
    }
    /* A scrollable list would capture the swipe that is meant to scroll the page. */
    .side :global(.body) {
      overflow: hidden;
    }
    .sides :global(*) {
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
    .bottom:has(:global([role="slider"]:focus-visible)) {
      bottom: 0;
    }
  }
</style>
