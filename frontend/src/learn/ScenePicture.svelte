<script lang="ts">
  /**
   * The picture of a scene: the ring, or one ring for each side of a partition. A lesson may show other views and
   * panels.
   */
  import { MediaQuery } from "svelte/reactivity";
  import FaultPalette from "../faults/FaultPalette.svelte";
  import Cells from "../ring/Cells.svelte";
  import { collectMarksInSight } from "../ring/legend/inSight.svelte";
  import Legend from "../ring/legend/Legend.svelte";
  import { capitalize } from "../run/phrasing";
  import { groupsOf } from "../run/split";
  import { propertiesAt, statusOf } from "../run/history";
  import { viewIn } from "../views";
  import Events from "../views/events/Events.svelte";
  import Grade from "../views/grade/Grade.svelte";
  import Properties from "../views/grade/Properties.svelte";
  import Members from "../views/members/Members.svelte";
  import WhyPanel from "../why/WhyPanel.svelte";
  import SelectionPanel from "../workbench/selection/SelectionPanel.svelte";
  import Timeline from "../workbench/timeline/Timeline.svelte";
  import ViewTabs from "../workbench/ViewTabs.svelte";
  import { highlightsOf, NO_SCENE } from "./scene";
  import type { StoryPlayer } from "./storyPlayer.svelte";
  import StoryRing from "./StoryRing.svelte";

  let { player }: { player: StoryPlayer } = $props();

  const TONES = { holds: "good", open: "doubtful", violated: "bad" };
  const MAX_FACTS = 3;
  const narrow = new MediaQuery("max-width: 899px");
  const run = $derived(player.run);
  const step = $derived(player.pictured ?? NO_SCENE);
  const isLesson = $derived(player.lesson?.form === "workbench");
  const view = $derived(isLesson && (viewIn(run).name !== "ring" || run.observer !== null) ? viewIn(run) : null);
  const panels = $derived(isLesson ? highlightsOf(step, "panel") : []);
  const explains = $derived(isLesson && run.focus.why !== null);
  const hasAside = $derived(explains || panels.some((name) => name !== "timeline"));
  const properties = $derived(
    propertiesAt(run.properties, run.shown!.tick).filter(({ name }) => highlightsOf(step, "property").includes(name)),
  );

  const peers = $derived(highlightsOf(step, "peer").map(Number));
  const marksInSight = collectMarksInSight();
  /** The lines below a lesson's picture: the active faults, and what the highlighted peers reported in this tick. */
  const facts = $derived.by(() => {
    if (!isLesson || step.hunt) return [];
    const asked = run.operations.filter(({ transaction }) =>
      highlightsOf(step, "operation").includes(`${transaction}`),
    );
    const speakers = [...peers, ...asked.map(({ coordinator }) => coordinator)];
    const said = run.marks.filter(
      ({ lane, tick, peer }) => lane === "said" && tick === run.tick && speakers.includes(peer!),
    );
    return [...run.faults.map(({ says }) => `${capitalize(says)}.`), ...said.map(({ text }) => text)].slice(-MAX_FACTS);
  });

  /** Maximum number of rings side by side. */
  const MAX_RINGS = 4;
  /** The sides of a partition, each of which gets its own ring. If this is empty, one ring is drawn. */
  const sides = $derived.by(() => {
    const cut = run.faults.filter(({ does }) => does === "cuts");
    const groups = cut.map(({ links }) => groupsOf(links, run.size)).find((groups) => groups !== null) ?? [];
    return groups.length > MAX_RINGS ? [] : groups;
  });
  const scale = $derived(
    narrow.current
      ? run.hasLook
        ? 1
        : 1.1
      : run.hasLook && sides.length
        ? 1.15
        : sides.length > 2 || hasAside || run.cells
          ? 1.35
          : 1.6,
  );

  function closeExplanation() {
    run.askWhy(null);
    void run.pauseAt(step.tick);
  }
</script>

<section class="picture" aria-label="State at tick {run.tick}">
  {#if step.hunt && step.question}
    <div class="view" data-own-keys><ViewTabs {run} /></div>
  {:else if view?.name === "members"}
    <div class="view single" data-own-keys>
      <Members
        {run}
        highlights={{
          observer: run.observer,
          members: peers,
          carrier: run.cursor === step.tick ? (step.carrier ?? null) : null,
        }}
      />
    </div>
  {:else if view}
    {#key view}<div class="view single" data-own-keys><view.View {run} /></div>{/key}
  {:else}
    <div class={["rings", { parts: sides.length, many: sides.length > 2 }]}>
      {#each sides.length ? sides : [null] as side, i (i)}
        <div class="world">
          {#if side && isLesson}<p>side {"ABCD"[i]}</p>{/if}
          <div>
            <StoryRing
              {run}
              {step}
              {side}
              {isLesson}
              isNarrow={narrow.current}
              time={player.moving ? player.time : run.shown!.tick}
              {scale}
            />
          </div>
        </div>
      {/each}
    </div>
    {#if run.cells}<div class={["cells", { beside: !sides.length && !hasAside }]}>
        <Cells table={run.cells} appearances={run.appearances} />
      </div>{/if}
    {#if isLesson}<div class="legend"><Legend entries={marksInSight()} /></div>{/if}
  {/if}
  {#if facts.length}<ul class="remarks" data-facts>
      {#each facts as fact, i (i)}<li>{fact}</li>{/each}
    </ul>{/if}
  {#each properties as row (row.name)}
    <p class="notice property {row.isUntested ? '' : TONES[row.standing]}" data-property={row.name}>
      <strong>{row.title}: {statusOf(row)}.</strong>
      {row.text}
    </p>
  {/each}
  {#if explains}
    <div class="box aside" data-own-keys><WhyPanel {run} onclose={closeExplanation} /></div>
  {:else if hasAside}
    <div class="box aside stack" data-own-keys>
      {#if panels.includes("selected")}<SelectionPanel {run} />{/if}
      {#if panels.includes("faults")}<h2>Faults</h2>
        <FaultPalette {run} />{/if}
      {#if panels.includes("operations")}<h2>Operations</h2>
        <Events {run} onlyOperations />{/if}
      {#if panels.includes("properties")}<h2>Guarantees</h2>
        <Properties {run} />{/if}
      {#if panels.includes("grade")}<h2>Grade</h2>
        <Grade {run} hasGuarantees={false} />{/if}
    </div>
  {/if}
  {#if panels.includes("timeline")}<div class="view below" data-own-keys><Timeline {run} /></div>{/if}
</section>

<style>
  .picture {
    display: grid;
    grid-area: picture;
    grid-template: minmax(0, 1fr) / minmax(0, 1fr) auto;
    min-height: 0;
  }
  .view {
    position: relative;
    min-height: 0;
    font-size: var(--body);
  }
  .single {
    margin: 1rem;
  }
  .below {
    grid-column: 1 / -1;
  }
  .rings {
    display: grid;
  }
  .cells {
    display: grid;
    grid-column: 1;
    grid-template: minmax(0, 1fr) / minmax(0, 1fr);
    max-height: 36dvh;
    --caption: 17em;
    padding: 0 1em 0.5em;
    font-size: max(var(--small), 0.95em);
  }
  @media (min-width: 1200px) {
    .cells.beside {
      grid-area: 1 / 2;
      align-items: center;
      --caption: 11em;
      max-width: 24vw;
      max-height: none;
      padding: 0 2em 0 0;
    }
  }
  .world {
    position: relative;
    container-type: size;
    background: var(--surface);
  }
  .world p {
    padding: 0.5em 1em;
    font-size: 1.1em;
    font-weight: 600;
  }
  /* If there is space, centre the side's name above its ring, because questions refer to that name. */
  @container (aspect-ratio < 0.8) {
    .world p {
      margin-top: calc(50cqh - 50cqw - 2.25em);
      font-size: 1.5em;
      text-align: center;
    }
  }
  .world > div {
    position: absolute;
    inset: 0;
  }
  /* The gaps between the rings represent the partition. */
  .parts {
    grid-template-columns: 1fr 1fr;
    gap: 3px;
    margin-inline: 0.75em 1.5em;
    background: var(--failed);
  }
  .many .world:last-child:nth-child(odd) {
    grid-column: 1 / -1;
  }
  .legend,
  .remarks {
    grid-column: 1 / -1;
    padding-inline: 1em;
  }
  .remarks {
    font-size: 1.15em;
    font-weight: 600;
    text-align: center;
  }
  .property {
    grid-column: 1;
    justify-self: center;
    margin: 0.25em 1.25em;
    font-size: 1.15em;
  }
  .aside {
    --sunk: var(--ground); /* This gives hovered green text enough contrast. */
    grid-area: 1 / 2;
    width: 21rem;
    margin: 1rem 1rem 1rem 0;
    overflow: auto;
    font-size: var(--body);
  }
  .aside.stack {
    padding: 0.75rem;
  }
  /* Rings keep their size, and the page scrolls. */
  @media (max-width: 899px) {
    .picture {
      grid-template: 1fr / minmax(0, 1fr);
      min-height: auto;
    }
    .rings {
      min-height: 19em;
    }
    /* The headline must stay visible below the ring and the table. */
    .rings:not(.parts):has(+ .cells) {
      min-height: 16em;
    }
    .cells {
      --cell: 1.4em;
      --row-gap: 0.05em;
      font-size: var(--small);
    }
    .parts {
      min-height: 28em;
      margin: 0;
    }
    .parts:not(.many) {
      grid-template: 1fr 1fr / 1fr;
    }
    .single {
      height: 27rem;
      margin: 0.5rem 0;
    }
    .property {
      font-size: 0.9em;
    }
    .remarks {
      font-size: var(--small);
      font-weight: 400;
    }
    .aside {
      grid-area: auto;
      width: auto;
      max-height: 20rem;
      margin: 0.5rem;
    }
  }
</style>
