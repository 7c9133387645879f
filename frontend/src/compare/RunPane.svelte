<script lang="ts">
  /** Shows the ring of one of the two compared runs, with a menu to choose another run for this side. */
  import { lastTickOf, runRoute } from "../routing/routes";
  import { link } from "../routing/router.svelte";
  import { collectMarksInSight } from "../ring/legend/inSight.svelte";
  import Legend from "../ring/legend/Legend.svelte";
  import type { RingDifferences } from "../ring/ringContent";
  import { damageHeadlines } from "../run/damage";
  import OutcomeWord from "../run/OutcomeWord.svelte";
  import type { Run } from "../run/run.svelte";
  import Attributes from "../views/attributes/Attributes.svelte";
  import RunRing from "../views/ring/RunRing.svelte";
  import type { RunPair } from "./runPair.svelte";

  let {
    pair,
    run,
    letter,
    differs,
    attributes,
    choices,
    onchoose,
  }: {
    pair: RunPair;
    run: Run;
    letter: "A" | "B";
    differs: RingDifferences;
    /** Show the attributes of a node over time, instead of the ring. */
    attributes: boolean;
    /** The runs that the menu offers. */
    choices: readonly { id: string; title: string }[];
    onchoose: (id: string) => void;
  } = $props();

  const marksInSight = collectMarksInSight();
  const info = $derived(run.info);
  const endsBeforeCursor = $derived(run.model.live !== null && run.end < pair.cursor);
</script>

<section class="pane" aria-label="Run {letter}">
  <div class="bar">
    <span class="letter">{letter}</span>
    {#if choices.length > 1 && info}
      <select aria-label="Run {letter}" value={info.id} onchange={(event) => onchoose(event.currentTarget.value)}>
        {#each choices as choice (choice.id)}<option value={choice.id}>{choice.title}</option>{/each}
      </select>
    {:else if info}
      <strong>{pair.titles[pair.runs.indexOf(run)]}</strong>
    {/if}
    <OutcomeWord grade={run.lastGrade} />
    {#if info}<a class="small" {...link(runRoute(info.id))}>Open</a>{/if}
  </div>
  <div class="stage">
    {#if endsBeforeCursor}
      <p class="behind raised small">
        This run ends at tick {lastTickOf(run.end)}.
        {#if info?.state === "paused"}
          <button class="link" onclick={() => void run.control("step", pair.cursor - run.end)}>
            Compute up to {pair.tick}
          </button>
        {/if}
      </p>
    {/if}
    {#if run.shown && run.node && attributes}
      <Attributes {run} time={pair} />
    {:else if run.shown && info}
      {const headline = $derived(damageHeadlines(run.damage, "doubtful")[0] ?? run.headlines[0]!)}
      <div class="ring">
        <p class="standing {headline.tone}">{headline.text}</p>
        <RunRing {run} {differs} />
        <Legend entries={marksInSight()} />
      </div>
    {:else}
      <div class="blank" aria-hidden="true"></div>
    {/if}
  </div>
</section>

<style>
  .pane {
    display: grid;
    grid-template-rows: auto minmax(0, 1fr);
    min-width: 0;
    min-height: 0;
  }
  .pane + :global(.pane) {
    border-left: 1px solid var(--line);
  }
  .bar {
    display: flex;
    gap: 0.75rem;
    align-items: center;
    min-height: 3rem;
    padding: 0 1rem;
  }
  .bar select {
    width: auto;
    max-width: 14rem;
    min-height: 1.875rem;
  }
  .bar a {
    margin-left: auto;
    white-space: nowrap;
  }
  .letter {
    display: grid;
    place-items: center;
    width: 1.5rem;
    height: 1.5rem;
    border-radius: 0.25rem;
    background: var(--accent-soft);
    color: var(--accent);
    font-weight: 700;
  }
  .stage {
    position: relative;
    min-height: 0;
  }
  .ring {
    position: absolute;
    inset: 0 0 0.5rem;
    display: grid;
    grid-template: auto minmax(0, 1fr) auto / minmax(0, 1fr);
  }
  .standing {
    /* Most headlines fit into two lines, so the ring rarely changes its size. */
    min-height: 2lh;
    padding-inline: 1rem;
    text-align: center;
  }
  .blank {
    width: min(50vh, 80%);
    aspect-ratio: 1;
    margin: 4rem auto;
    border: 3px solid var(--line);
    border-radius: 50%;
  }
  .behind {
    position: absolute;
    bottom: 0.5rem;
    left: 50%;
    z-index: 5;
    padding: 0.375rem 0.875rem;
    translate: -50% 0;
    border-radius: 1.25rem;
    white-space: nowrap;
  }
  @media (max-width: 760px) {
    .pane + :global(.pane) {
      border-top: 1px solid var(--line);
      border-left: 0;
    }
    .stage {
      height: 28rem;
    }
  }
</style>
