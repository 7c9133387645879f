<script lang="ts">
  /** Shows the ring at the open step of an explanation, next to the same tick of a run without the root cause. */
  import Cells from "../ring/Cells.svelte";
  import { collectMarksInSight } from "../ring/legend/inSight.svelte";
  import Legend from "../ring/legend/Legend.svelte";
  import Picture from "../ring/Picture.svelte";
  import { lastTickOf } from "../routing/routes";
  import type { Run } from "../run/run.svelte";
  import type { Explanation } from "../wire";
  import OtherRun from "./OtherRun.svelte";
  import { subjectsOf } from "./subjects";

  let { run, explanation }: { run: Run; explanation: Explanation | null } = $props();

  const tick = $derived(lastTickOf(run.shown!.tick));
  /** Whether the picture still shows another tick. Computing a tick takes a while for C++ and for large groups. */
  const isBehind = $derived(tick !== run.tick);
  const step = $derived(run.why.step === null ? undefined : explanation?.steps[run.why.step]);
  const { key, operation, peers } = $derived(
    subjectsOf(explanation, step?.tick === tick ? step : undefined, run.operations, tick),
  );
  const hasOther = $derived(Boolean(explanation?.other_run));
  const marksInSight = collectMarksInSight();
</script>

<div class="whole">
  <div class={["pictures", { two: hasOther, tall: run.cells }]}>
    <figure data-what-happened aria-busy={isBehind}>
      <figcaption class="apart">
        <h3>What happened <span class="quiet">· {isBehind ? `computing tick ${run.tick}…` : `tick ${tick}`}</span></h3>
        {#if run.canAnswer("messages")}
          <button class="link small" onclick={() => (run.focus.tab = "messages")}>Show the messages</button>
        {/if}
      </figcaption>
      <div class="drawing"><Picture moment={run.moment} {key} {operation} highlighted={peers} isStill /></div>
      {#if run.cells}<div class="cells"><Cells table={run.cells} appearances={run.appearances} /></div>{/if}
    </figure>
    {#if hasOther}{#key explanation}<OtherRun {run} explanation={explanation!} {key} {operation} />{/key}{/if}
  </div>
  <Legend entries={marksInSight()} />
</div>

<style>
  .whole {
    display: grid;
    grid-template: minmax(0, 1fr) auto / minmax(0, 1fr);
    gap: 0.25rem;
    height: 100%;
  }
  .pictures {
    display: grid;
    grid-template: minmax(0, 1fr) / minmax(0, 1fr);
    gap: 0.75rem;
    height: 100%;
  }
  /* In a very short window, scroll to the table of cells instead of shrinking the ring. */
  .tall {
    grid-template-rows: minmax(25rem, 1fr);
    overflow: hidden auto;
    scrollbar-width: thin;
  }
  [aria-busy="true"] > .drawing {
    opacity: 0.25;
    transition: opacity 0.2s 0.2s;
  }
  .two {
    grid-template-columns: repeat(2, minmax(0, 1fr));
  }
  .two:has(:global([data-what-happened] [data-side])) {
    grid-template-columns: minmax(0, 2fr) minmax(0, 1fr);
  }
  .pictures > :global(figure) {
    display: grid;
    grid-template: auto minmax(0, 1fr) / minmax(0, 1fr);
    margin: 0;
    border: 1px solid var(--line);
    border-radius: var(--radius);
    background: var(--surface);
  }
  .pictures > :global(figure > figcaption) {
    padding: 0.5rem 0.75rem 0;
  }
  .pictures :global(figure > .cells) {
    display: grid;
    grid-template: minmax(0, 1fr) / minmax(0, 1fr);
    max-height: max(10.5rem, 24vh);
    padding: 0 0.75rem 0.5rem;
    font-size: var(--small);
    --caption: min(28em, 30cqw);
    --cell: 1.6em;
    --row-gap: 0.04em;
  }
  @media (max-width: 760px) {
    .pictures,
    .tall,
    .two,
    .two:has(:global([data-what-happened] [data-side])) {
      grid-template: none / minmax(0, 1fr);
    }
    .pictures :global(figure > .drawing) {
      height: 19rem;
    }
    .pictures :global(figure > .drawing:has([data-side])) {
      height: 34rem;
    }
  }
</style>
