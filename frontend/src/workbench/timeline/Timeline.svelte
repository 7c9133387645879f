<script lang="ts">
  /** The timeline of a run: playback controls, branches and lanes. */
  import { type LossBand, lossBands, lostPoints, MARK_KINDS, type MarkKind } from "../../run/history";
  import { scenarioLoader } from "../../run/scenarioLoader.svelte";
  import type { Run } from "../../run/run.svelte";
  import Icon from "../../ui/Icon.svelte";
  import type { Lane } from "../../wire";
  import Branches from "./Branches.svelte";
  import Lanes from "./Lanes.svelte";
  import type { LaneView } from "./lanes";
  import PlaybackControls from "./PlaybackControls.svelte";

  let { run }: { run: Run } = $props();

  const lane = (name: string, kinds: Lane[], bands: readonly LossBand[] = []): LaneView => ({
    name,
    marks: run.marks.filter((mark) => kinds.includes(mark.lane)),
    bands,
  });
  const markLanes = $derived([
    lane("Peers", ["peer", "failure", "detection"]),
    ...(run.role ? [lane("Roles", ["role"])] : []),
    ...(run.has.clients ? [lane("Operations", ["operation", "unserved"])] : []),
  ]);
  // Separate, because losses change with every tick and marks do not.
  const network = $derived(lane("Network", ["network"], lossBands(run.model.series.start, run.model.series.sent, run.model.series.lost)));
  const violations: LaneView = $derived({
    name: "Violations",
    marks: [...run.marks.filter((mark) => mark.lane === "property" || mark.lane === "error"), ...lostPoints(run.model.grade)],
    bands: [],
  });
  const lanes = $derived([...markLanes, network, violations]);
  const kinds = $derived.by(() => {
    const { lists, clients } = run.has;
    const exists: Partial<Record<MarkKind, boolean>> = { detection: lists, operation: clients, unserved: clients, lost: !run.node || run.isGraded, role: !!run.role };
    return MARK_KINDS.filter(([kind]) => exists[kind] ?? true);
  });

  /** A speed that is not in the list, set through REST. */
  const customSpeed = $derived(run.speeds.some(([speed]) => speed === run.speed) ? null : run.speed);
  /** The run may have further ticks. */
  const isUnfinished = $derived(run.isSimulated && run.info!.state !== "finished");
  const isOver = $derived(!run.inPast && run.isSimulated && !isUnfinished);
</script>

{#snippet marks()}
  <label class="jump rare">
    <span class="visually-hidden">Jump to</span>
    <select title="What the buttons left and right of play jump to. Keys: 1 to 7, with Shift backwards." bind:value={run.jumpTo as MarkKind}>
      {#each kinds as [kind, name] (kind)}<option value={kind}>{name}</option>{/each}
    </select>
  </label>
{/snippet}

<section class="timeline" aria-label="Timeline">
  <PlaybackControls time={run} {marks} playing={run.isMoving} play={isOver ? "Go on" : run.inPast ? "Play from here" : "Play"}>
    {#if isOver}
      <p data-finished><strong>The run has finished.</strong></p>
      <button title="Back to the first tick (Home)" onclick={() => run.goTo(0)}>Rewind</button>
      <button title="The same scenario and seed, without injected actions" disabled={scenarioLoader.busy} onclick={() => scenarioLoader.again(run.info!, run.info!.seed)}>Run again</button>
    {:else}
    <button
      class="live"
      class:on={!run.inPast}
      disabled={!run.inPast}
      title={!isUnfinished ? "To the end (End)" : run.inPast ? "Back to live (End)" : "The page follows the run"}
      onclick={() => run.goToEnd()}
    >
      {#if !isUnfinished}{run.inPast ? "To the end" : "At the end"}{:else}<Icon name="live" size={0.875} />{run.inPast ? "Back to live" : "Live"}{/if}
    </button>
    {/if}
    {#if run.isSimulated && !isOver}
      <button
        class="branch"
        class:rare={!run.inPast}
        aria-label="Branch from here"
        disabled={run.disabledReason !== null}
        title={run.disabledReason ?? `Create a branch at tick ${run.cursor} (Shift B)`}
        onclick={() => void run.branch()}
      >
        <Icon name="branch" /><span class="rare">Branch from here</span>
      </button>
    {/if}
    {#if run.inPast && !run.disabledReason}<p class="past small" data-banner="past">This is the past: an action here creates a branch.</p>{/if}
    <label class="speed">
      <span class="visually-hidden">Speed</span>
      <select title="Speed: slower around events, faster between them (+ and −)" value={run.speed} onchange={(event) => (run.speed = Number(event.currentTarget.value))}>
        {#if customSpeed !== null}<option value={customSpeed}>{customSpeed} ticks/s</option>{/if}
        {#each run.speeds as [speed, name] (speed)}<option value={speed}>{name}</option>{/each}
      </select>
    </label>
  </PlaybackControls>
  <Branches {run} />
  <Lanes {lanes} time={run} />
</section>

<style>
  .timeline {
    display: grid;
    gap: 0.375rem;
    padding: 0.5rem 1rem 0.625rem;
    border-top: 1px solid var(--line);
    background: var(--surface);
  }
  .live,
  .branch {
    flex: none;
  }
  .live {
    min-width: 5.5rem;
  }
  .live:not(.on) {
    border-color: var(--accent);
    color: var(--accent);
  }
  .live.on {
    border-color: transparent;
    background: none;
    color: var(--alive);
  }
  .past {
    color: var(--accent);
  }
  .speed {
    margin-left: auto;
  }
  select {
    width: 8rem;
  }
  .jump select {
    width: 7rem;
    min-height: 1.875rem;
    margin-left: 0.25rem;
    font-size: var(--small);
  }
  @media (max-width: 1180px) {
    .past {
      order: 9;
    }
  }
  @media (max-width: 760px) {
    .timeline {
      padding: 0.375rem 0.5rem 0.5rem;
    }
    .rare,
    .past ~ .speed {
      display: none;
    }
    .branch {
      padding: 0.25rem 0.5rem;
    }
    .past {
      flex-basis: 100%;
    }
    .live {
      min-width: 0;
      padding: 0.25rem 0.375rem;
      font-size: var(--small);
    }
    select {
      width: 5.25rem;
      padding: 0.25rem;
      font-size: var(--small);
    }
    .speed {
      margin-left: 0;
    }
  }
</style>
