<script lang="ts">
  /** The "Ring" tab. It shows the ring with its menus and legend, or the same data as tables. */
  import { tick } from "svelte";
  import Cells from "../../ring/Cells.svelte";
  import { collectMarksInSight } from "../../ring/legend/inSight.svelte";
  import Legend from "../../ring/legend/Legend.svelte";
  import type { Run } from "../../run/run.svelte";
  import { takeFocus } from "../../ui/focus";
  import AtPeer from "./AtPeer.svelte";
  import AttributePicker from "./AttributePicker.svelte";
  import KeyPicker from "./KeyPicker.svelte";
  import ObserverBanner from "./ObserverBanner.svelte";
  import RingTable from "./RingTable.svelte";
  import RunRing from "./RunRing.svelte";

  let { run }: { run: Run } = $props();
  const hasAttributes = $derived(run.tracks.length > 0 && run.observer === null);
  const cells = $derived(run.observer === null ? run.cells : null);
  const lookError = $derived(run.shown!.looks.find(({ error }) => error)?.error);
  const hasActions = $derived(run.selection?.type === "peer" && !run.focus.inspect);
  const marksInSight = collectMarksInSight();
  const notes = $derived([
    ...(run.unknown.has("messages") && run.observer === null ? ["messages: not in the log"] : []),
    ...(run.unknown.has("positions") ? ["positions: not in the log, spaced evenly"] : []),
  ]);

  let ring: HTMLElement | undefined = $state();
  /** The peer element that opened the action buttons by keyboard. It gets the focus back when they close. */
  let opener: SVGElement | null = null;

  async function enterActions({ key, target }: KeyboardEvent) {
    const peer = (target as Element).closest<SVGElement>("[data-peer]");
    if (!peer || (key !== "Enter" && key !== " ")) return;
    opener = peer;
    await tick();
    ring?.querySelector<HTMLElement>(".actions button:enabled")?.focus();
  }

  /** Restore the keyboard focus after the action buttons have closed, since the focused button no longer exists. */
  async function leaveActions() {
    await tick();
    if (document.activeElement === document.body) opener?.focus();
    opener = null;
    await takeFocus();
  }

  $effect(() => {
    if (!hasActions) return;
    return () => void leaveActions();
  });
</script>

{#if run.focus.table}
  <RingTable {run} />
{:else}
  <div class="room">
    <div class={["parts", { "with-cells": cells }]}>
      <div class="above">
        {#if lookError}<p class="notice bad small wrap" role="alert">
            A peer is drawn in the default style, because its _look_ method failed. {lookError}
          </p>{/if}
        {#if hasAttributes && !run.hasLook}<AttributePicker {run} />{/if}
        <ObserverBanner {run} />
      </div>
      <div class="tools">
        {#if run.observer === null && run.followedKey !== null}<KeyPicker {run} />{/if}
        {#if hasAttributes && run.hasLook}<AttributePicker {run} />{/if}
      </div>
      <!-- svelte-ignore a11y_no_static_element_interactions -->
      <div class="ring" data-picture="ring" bind:this={ring} onkeydown={enterActions}>
        <RunRing {run}>
          {#snippet over(places)}
            {#if run.isSimulated && hasActions && run.selection?.type === "peer"}<AtPeer
                {run}
                peer={run.selection.peer}
                {places}
              />{/if}
          {/snippet}
        </RunRing>
      </div>
      {#if cells}<div class="cells">
          <Cells
            table={cells}
            appearances={run.appearances}
            selected={run.selection?.type === "peer" ? run.selection.peer : null}
          />
        </div>{/if}
      <div class="below"><Legend entries={marksInSight()} {notes} /></div>
    </div>
  </div>
{/if}

<style>
  .room {
    position: absolute;
    inset: 0;
    container-type: size;
  }
  .parts {
    display: grid;
    grid-template: "above" auto "ring" minmax(0, 1fr) "cells" auto "legend" auto / minmax(0, 1fr);
    height: 100%;
  }
  .above {
    grid-area: above;
  }
  /* The menus overlap the ring's area, because a circle leaves the corners empty. */
  .tools {
    z-index: 1;
    display: flex;
    grid-area: ring / 1 / ring / -1;
    align-self: start;
    padding: 0.125rem 0.75rem 0;
    pointer-events: none;
  }
  .tools > :global(*) {
    pointer-events: auto;
  }
  .tools > :global(select) {
    margin-left: auto;
  }
  .tools :global(select) {
    min-height: 1.75rem;
    padding-block: 0;
    font-size: var(--small);
  }
  .ring {
    grid-area: ring;
    margin-inline: 0.25rem;
  }
  .below {
    grid-area: legend;
    align-self: center;
    padding-inline: 0.25rem;
  }
  .cells {
    display: grid;
    grid-area: cells;
    grid-template: minmax(0, 1fr) / minmax(0, 1fr);
    align-items: center;
    min-height: 0;
    max-height: clamp(6rem, 100cqh - 21rem, 45cqh);
    padding-inline: 0.75rem;
    font-size: var(--small);
    --caption: 15em;
  }
  @container (min-width: 32rem) and (min-aspect-ratio: 9 / 8) {
    .with-cells {
      grid-template:
        "above above" auto "ring cells" minmax(0, 1fr) "legend legend" auto / minmax(21rem, 1fr)
        fit-content(40%);
    }
    .cells {
      --caption: 10em;
      max-height: none;
      padding: 2rem min(1rem, 1.25cqw) 0 0;
      font-size: clamp(var(--small), 1.75cqw, 1.125rem);
    }
  }
  @container (max-width: 30rem) {
    .ring {
      margin-top: 1.5rem;
    }
  }
</style>
