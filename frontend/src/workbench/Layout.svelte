<script lang="ts">
  /** Layout of the workbench: sidebars beside the view, the timeline below; stacked on narrow screens. */
  import type { Snippet } from "svelte";
  import type { Run } from "../run/run.svelte";
  import Collapsible from "../ui/Collapsible.svelte";
  import ErrorPanel from "../ui/ErrorPanel.svelte";
  import WhyPanel from "../why/WhyPanel.svelte";
  import HeadlineBar from "./HeadlineBar.svelte";
  import LiveAnnouncer from "./LiveAnnouncer.svelte";
  import Operations from "./sidebar/Operations.svelte";
  import Properties from "./sidebar/Properties.svelte";
  import SelectionPanel from "./sidebar/SelectionPanel.svelte";
  import RunHeader from "./RunHeader.svelte";
  import ViewTabs from "./ViewTabs.svelte";
  import Timeline from "./timeline/Timeline.svelte";

  let { run, top, card, tools, grade }: {
    run: Run;
    /** Banners above everything. */
    top: Snippet;
    /** Card above the left sidebar, on narrow screens above everything. */
    card?: Snippet<[Run]> | undefined;
    /** Tools below the selection. */
    tools: Snippet;
    grade: Snippet;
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
      {@render top()}
      {#if ready}<HeadlineBar {run} />{:else}<div class="status"></div>{/if}
    {/if}
  </div>
  {#if run.model.problem}
    <main class="message"><ErrorPanel problem={run.model.problem} home={!run.source.offline} /></main>
  {:else}
    <main class="desk" class:guided={card}>
      <h1 class="visually-hidden">{run.info?.name ?? "Run"}</h1>
      {#if card}<div class="card">{#if ready}{@render card(run)}{/if}</div>{/if}
      <div class="left rail" aria-busy={!ready}>
        {#if ready}
          <Collapsible name="selected" title="Selected"><SelectionPanel {run} /></Collapsible>
          {@render tools()}
        {/if}
      </div>
      <div class="centre">{#if ready}<ViewTabs {run} />{:else}<div class="blank" aria-hidden="true"></div>{/if}</div>
      <div class="right rail" class:asking>
        {#if ready && asking}
          <WhyPanel {run} onclose={() => (run.focus.why = null)} />
        {:else if ready}
          {#if run.isReplay}{@render grade()}{/if}
          {#if run.has.clients}<Operations {run} />{/if}
          {#if !run.isReplay}
            <Collapsible name={run.node ? "node-properties" : "properties"} title="Properties" folded={!run.node}><Properties {run} /></Collapsible>
            {#if !run.node || run.isGraded}{@render grade()}{/if}
          {/if}
        {/if}
      </div>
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
    grid-template-columns: 17.5rem minmax(0, 1fr) 23rem;
    min-height: 0;
  }
  .rail {
    position: relative;
    min-width: 0;
    padding: 0 1rem 1rem;
    overflow: auto;
    background: var(--surface);
  }
  .left {
    border-right: 1px solid var(--line);
  }
  .left > :global(section:first-child) {
    border-top: 0;
  }
  .right {
    display: grid;
    gap: 0.75rem;
    align-content: start;
    padding-top: 0.75rem;
    border-left: 1px solid var(--line);
  }
  .right.asking {
    padding: 0;
  }
  .status {
    min-height: 3rem;
  }
  .centre {
    min-width: 0;
    min-height: 0;
    background: var(--surface);
  }
  .bottom {
    min-height: 9rem;
  }
  .desk.guided {
    grid-template-columns: 22rem minmax(0, 1fr) 23rem;
    grid-template-rows: minmax(0, 1fr) minmax(0, 8rem);
  }
  .card {
    min-height: 0;
    border-right: 1px solid var(--line);
    background: var(--raised);
  }
  .guided .left {
    grid-row: 2;
    grid-column: 1;
    border-top: 1px solid var(--line-strong);
  }
  .guided .centre,
  .guided .right {
    grid-row: 1 / 3;
  }
  /* The selection and the tools scroll separately, so that both stay visible. */
  @media (min-width: 1181px) {
    .desk:not(.guided) .left {
      display: grid;
      grid-template-rows: fit-content(50%) minmax(0, 1fr);
      grid-template-columns: minmax(0, 1fr);
      padding: 0;
      overflow: hidden;
    }
    .desk:not(.guided) .left > :global(*) {
      padding-inline: 1rem;
      overflow: auto;
    }
  }
  .blank {
    width: min(60vh, 80%);
    aspect-ratio: 1;
    margin: 4rem auto;
    border: 3px solid var(--line);
    border-radius: 50%;
  }
  @media (max-width: 1180px) {
    .desk {
      grid-template-columns: minmax(0, 1fr) 21rem;
      grid-template-rows: minmax(0, 3fr) minmax(0, 2fr);
    }
    .centre {
      grid-row: 1 / 3;
      grid-column: 1;
    }
    .right {
      grid-row: 1;
      grid-column: 2;
    }
    .left {
      grid-row: 2;
      grid-column: 2;
      border-top: 1px solid var(--line-strong);
      border-left: 1px solid var(--line);
      border-right: 0;
    }
  }
  @media (max-width: 1180px) and (min-width: 761px) {
    .desk.guided {
      grid-template-columns: minmax(0, 1fr) 22rem;
      grid-template-rows: minmax(0, 5fr) minmax(0, 3fr) minmax(0, 3rem);
    }
    .guided .card {
      grid-row: 1;
      grid-column: 2;
      border-left: 1px solid var(--line);
    }
    .guided .centre {
      grid-row: 1 / 4;
    }
    .guided .right {
      grid-row: 2;
      border-top: 1px solid var(--line-strong);
    }
    .guided .left {
      grid-row: 3;
      grid-column: 2;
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
    .centre {
      order: 1;
    }
    .right {
      order: 2;
      border: 0;
    }
    .right.asking {
      order: 0;
    }
    .left {
      order: 3;
      border: 0;
    }
    .rail {
      overflow: visible;
      padding-inline: 0.75rem;
    }
    .right :global(.operations) {
      overflow-x: auto;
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
      bottom: -6.5rem;
    }
    .bottom:has(:global([role="slider"]:focus-visible)) {
      bottom: 0;
    }
  }
</style>
