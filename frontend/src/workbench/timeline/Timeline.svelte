<script lang="ts">
  /**
   * The timeline at the bottom of a run's page: the playback controls, the tree of branches, and the lanes of spans.
   */
  import { MediaQuery } from "svelte/reactivity";
  import { lastTickOf } from "../../routing/routes";
  import { MARK_KINDS, type MarkKind } from "../../run/history";
  import { scenarioLoader } from "../../run/scenarioLoader.svelte";
  import type { Run } from "../../run/run.svelte";
  import Icon from "../../ui/Icon.svelte";
  import Menu from "../../ui/Menu.svelte";
  import { ZOOM_HINT } from "../../ui/zoom.svelte";
  import { BACKWARD, FORWARD } from "./axis";
  import Branches from "./Branches.svelte";
  import PhoneScore from "./PhoneScore.svelte";
  import PlaybackControls from "./PlaybackControls.svelte";
  import { lanesOf, runAxisOf } from "./runLanes.svelte";
  import Spans from "./Spans.svelte";
  import { MIN_ROW_HEIGHT } from "./track";
  import Track from "./Track.svelte";

  let { run }: { run: Run } = $props();

  const ZOOM_FACTOR = 4;
  const isPhone = new MediaQuery("max-width: 760px");
  const isLowWindow = new MediaQuery("max-height: 700px");
  /** The number of rows depends only on the window, so that a new lane or fault does not move the ring. */
  const rowCount = $derived.by(() => {
    if (isPhone.current) return 3;
    return isLowWindow.current ? 4 : 5;
  });

  const lanes = lanesOf(() => run);
  const axis = runAxisOf(() => run);
  const kinds = $derived.by(() => {
    const { lists, clients } = run.has;
    const exists: Partial<Record<MarkKind, boolean>> = {
      detection: lists,
      operation: clients,
      unserved: clients,
      lost: !run.node || run.isGraded,
      role: !!run.role || run.marks.some(({ lane }) => lane === "said"),
    };
    return MARK_KINDS.filter(([kind]) => exists[kind] ?? true);
  });

  /** The run's speed if it is not one of the menu's choices, which the REST API allows. Otherwise null. */
  const customSpeed = $derived(run.speeds.some(([speed]) => speed === run.speed) ? null : run.speed);
  /** Whether the server may still compute more ticks of this run. */
  const isUnfinished = $derived(run.isSimulated && run.info!.state !== "finished");
</script>

<section class="timeline" aria-label="Timeline">
  <div class="controls">
    <PlaybackControls
      time={run}
      playing={run.isMoving}
      tickMs={run.node?.tick_ms}
      isLocked={run.hasJustStopped}
      play={run.isOver ? "Continue" : run.inPast ? "Play from here" : "Play"}
    >
      <select
        class="speed small"
        aria-label="Speed"
        title="Speed: slower around events, faster between them (+ and −)"
        value={run.speed}
        onchange={(event) => (run.speed = Number(event.currentTarget.value))}
      >
        {#if customSpeed !== null}<option value={customSpeed}>{customSpeed} ticks/s</option>{/if}
        {#each run.speeds as [speed, name] (speed)}<option value={speed}>{name}</option>{/each}
      </select>
      <Menu label="Time options" upwards>
        <label>
          Jump to
          <select
            title="Press a number from 1 to 7 to jump to the next event. Each number stands for one kind of event. Hold Shift to jump back."
            bind:value={run.jumpTo as MarkKind}
          >
            {#each kinds as [kind, name] (kind)}<option value={kind}>{name}</option>{/each}
          </select>
        </label>
        <button class="bare" title="p" onclick={() => run.toMark(BACKWARD)}>
          <Icon name="previous" />Previous mark
        </button>
        <button class="bare" title="n" onclick={() => run.toMark(FORWARD)}><Icon name="next" />Next mark</button>
        <hr />
        <button class="bare" title={ZOOM_HINT} onclick={() => run.zoom.by(ZOOM_FACTOR, run.tick)}>
          Zoom to the cursor
        </button>
        <button class="bare" title="Back to the first tick (Home)" onclick={() => run.goTo(0)}>Rewind</button>
        {#if run.isSimulated}
          <hr />
          <button
            class="bare"
            disabled={run.disabledReason !== null}
            title="Create a branch at tick {run.cursor} (Shift B)"
            onclick={() => void run.branch()}
          >
            Branch from here
          </button>
          <button
            class="bare"
            title="The same scenario and seed, without injected actions"
            disabled={scenarioLoader.busy}
            onclick={() => scenarioLoader.again(run.info!, run.info!.seed)}
          >
            Run again
          </button>
        {/if}
      </Menu>
    </PlaybackControls>
    <div class="foot">
      <p class="note small quiet">
        {#if run.focus.why !== null}
          {#if run.why.explanation?.steps.length !== 0}Click a step to go to its tick.{/if} Press Esc to go back.
        {:else if run.isHeld}
          The run is paused while you choose.
        {:else if run.isPausedAtFailure}
          The run paused at the failure. Press Play to continue.
        {:else if run.inPast}
          {#if !run.disabledReason && !run.playing}<span data-banner="past">
              This tick is in the past. An action here creates a branch.
            </span>{/if}
          {#if isUnfinished}<button class="link" title="End" onclick={() => run.goToEnd()}>Back to live</button>{/if}
        {:else if run.isOver}
          <span data-finished>Press Play or add an action to continue.</span>
        {:else if run.isAtRest}
          Your action has taken effect. Press Play to continue.
        {:else if run.isSimulated && !run.disabledReason && !run.info!.actions.length}
          Click any peer on the ring to crash it.
        {/if}
      </p>
      {#if isPhone.current}<PhoneScore {run} />{/if}
    </div>
  </div>
  <div class="tracks">
    <Branches {run} axis={axis.current} />
    <Track time={run} axis={axis.current} lanesHeight={rowCount * MIN_ROW_HEIGHT}>
      {#snippet children(frame)}
        <Spans
          lanes={lanes.current}
          {frame}
          tick={run.tick}
          liveTick={lastTickOf(run.end)}
          isZoomed={run.zoom.isZoomed}
          ongo={(tick) => run.goAheadTo(tick)}
        />
      {/snippet}
    </Track>
  </div>
</section>

<style>
  .timeline {
    display: grid;
    grid-template-columns: 28rem minmax(0, 1fr);
    gap: 0 0.75rem;
    align-items: end;
    padding: 0.25rem 1rem 0;
    border-top: 1px solid var(--line);
    background: var(--surface);
  }
  /* There is space for two lines, so that a longer note does not resize the ring. */
  .foot {
    display: flex;
    gap: 0.5rem;
    align-items: center;
    min-height: 2.25rem;
  }
  .note {
    flex: 1;
    padding-left: 0.5rem;
    line-height: 1.2;
  }
  /* For the same reason, the folded list of branches is beside the note, and not above the lanes. */
  @media (min-width: 761px) {
    .tracks {
      position: relative;
    }
    .tracks > :global(.folded) {
      position: absolute;
      inset: auto 100% 0.375rem auto;
    }
    .timeline:has(:global(.folded)) .note {
      padding-right: 6rem;
    }
  }
  .speed {
    /* It shrinks before the row wraps, so that a longer tick number does not make the timeline higher. */
    flex: 1 1 3rem;
    min-width: 0;
    max-width: 5.25rem;
    margin-left: auto;
    padding-inline: 0.25rem;
    border-color: var(--line);
  }
  @media (max-width: 760px) {
    .timeline {
      grid-template-columns: minmax(0, 1fr);
      padding: 0.0625rem 0.5rem;
    }
  }
  /* On a phone the timeline sticks to the bottom and grows upwards. The buttons come last so that they do not move. */
  @media (max-width: 760px) and (min-height: 32.01rem) {
    .controls {
      display: flex;
      flex-direction: column-reverse;
      order: 1;
    }
  }
</style>
