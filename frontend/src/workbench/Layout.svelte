<script lang="ts">
  /** Layout of the workbench: the view, a sidebar, the timeline below; stacked on narrow screens. */
  import type { Snippet } from "svelte";
  import type { Run } from "../run/run.svelte";
  import ErrorPanel from "../ui/ErrorPanel.svelte";
  import WhyPanel from "../why/WhyPanel.svelte";
  import HeadlineBar from "./HeadlineBar.svelte";
  import LiveAnnouncer from "./LiveAnnouncer.svelte";
  import Sidebar from "./sidebar/Sidebar.svelte";
  import RunHeader from "./RunHeader.svelte";
  import ViewTabs from "./ViewTabs.svelte";
  import Timeline from "./timeline/Timeline.svelte";

  let { run, top, card, source }: {
    run: Run;
    /** Banners above everything. */
    top: Snippet;
    /** Card left of the view, on narrow screens above everything. */
    card?: Snippet<[Run]> | undefined;
    /** The last section of the sidebar: the scenario or log. */
    source: Snippet;
  } = $props();

  const ready = $derived(run.shown !== null && run.info !== null);
  const asking = $derived(run.focus.why !== null && run.canAnswer("why", run.focus.why));
  let below = $state(0);
  // Toasts are placed above the timeline, whose height varies.
  $effect(() => document.documentElement.style.setProperty("--below", `${below}px`));
</script>

<div class="page">
  <div>
    <RunHeader {run} />
    {#if !run.model.problem}
      <aside aria-label="Notes">{@render top()}</aside>
      {#if ready}<HeadlineBar {run} />{:else}<div class="status"></div>{/if}
    {/if}
  </div>
  {#if run.model.problem}
    <main class="message"><ErrorPanel problem={run.model.problem} home={!run.source.offline} /></main>
  {:else}
    <main class="desk" class:guided={card} class:asking>
      <h1 class="visually-hidden">{run.info?.name ?? "Run"}</h1>
      {#if card}<div class="card">{#if ready}{@render card(run)}{/if}</div>{/if}
      {#if ready && asking}<div class="why"><WhyPanel {run} onclose={() => (run.focus.why = null)} /></div>{/if}
      <div class="centre">{#if ready}<ViewTabs {run} />{:else}<div class="blank" aria-hidden="true"></div>{/if}</div>
      <div class="sidebar" aria-busy={!ready}>{#if ready}<Sidebar {run} {source} />{/if}</div>
    </main>
    <datalist id="keys">{#each run.keys.slice(0, 200) as { key } (key)}<option value={key}></option>{/each}</datalist>
    <div class="bottom" bind:clientHeight={below}>{#if ready}<Timeline {run} />{/if}</div>
    <LiveAnnouncer {run} />
  {/if}
</div>

<style>
  .page {
    display: grid;
    grid-template-columns: minmax(0, 1fr);
    grid-template-rows: auto minmax(0, 1fr) auto;
    height: 100dvh;
  }
  .desk {
    display: grid;
    grid-template: "left centre right" minmax(0, 1fr) / auto minmax(0, 1fr) clamp(21rem, 28vw, 28rem);
    min-height: 0;
    background: var(--surface);
  }
  .card,
  .why {
    position: relative;
    grid-area: left;
    width: 22rem;
    overflow: auto;
    border-right: 1px solid var(--line);
    background: var(--raised);
  }
  .centre {
    grid-area: centre;
  }
  .sidebar {
    display: grid;
    grid-area: right;
    grid-template: fit-content(65%) minmax(0, 1fr) / minmax(0, 1fr);
    border-left: 1px solid var(--line);
  }
  /* Where there is no room for both, the explanation takes the place of the sidebar. */
  .guided .why {
    grid-area: right;
    width: auto;
    border-left: 1px solid var(--line);
  }
  .guided.asking .sidebar {
    display: none;
  }
  .status {
    min-height: 2.75rem;
  }
  .bottom {
    display: grid;
    grid-template-columns: minmax(0, 1fr);
    min-height: 5rem;
  }
  .blank {
    width: min(60vh, 80%);
    aspect-ratio: 1;
    margin: 4rem auto;
    border: 3px solid var(--line);
    border-radius: 50%;
  }
  @media (max-width: 1180px) and (min-width: 761px) {
    .desk.asking {
      grid-template-columns: auto minmax(0, 1fr) 0;
    }
    .asking .sidebar {
      display: none;
    }
    .desk.guided {
      grid-template: "centre left" minmax(0, 5fr) "centre right" minmax(0, 4fr) / minmax(0, 1fr) 22rem;
    }
  }
  @media (max-width: 760px) {
    .page {
      display: block;
      height: auto;
      min-height: 100dvh;
    }
    .desk {
      display: flex;
      flex-direction: column;
    }
    .card,
    .why,
    .sidebar {
      display: block;
      width: auto;
      border: 0;
    }
    .sidebar :global(*) {
      scroll-margin-bottom: var(--below);
    }
    .bottom {
      position: sticky;
      bottom: 0;
      z-index: 20;
      min-height: 6.5rem;
    }
  }
  /* Landscape phone, or 200 % zoom: only the buttons are sticky. */
  @media (max-width: 760px) and (max-height: 32rem) {
    .bottom {
      bottom: calc(3rem - var(--below));
    }
    .bottom:has(:global([role="slider"]:focus-visible)) {
      bottom: 0;
    }
  }
</style>
