<script lang="ts">
  /** Draws the spans of all lanes. Each lane is a tab stop, and the arrow keys move between the spans. */
  import { arrowStep } from "../../ui/keyboard";
  import { ZOOM_HINT } from "../../ui/zoom.svelte";
  import SpanRow from "./SpanRow.svelte";
  import { describeBox, type SpanBox } from "./spanLayout";
  import type { SpanLane } from "./spans";
  import Tip from "./Tip.svelte";
  import type { TrackFrame } from "./track";

  let {
    lanes,
    frame,
    tick,
    liveTick,
    ongo,
  }: {
    lanes: readonly SpanLane[];
    frame: TrackFrame;
    /** The tick at the cursor. */
    tick: number;
    /** The newest tick. Open spans reach up to it. */
    liveTick: number;
    ongo: (tick: number) => void;
  } = $props();

  /** Returns the box that the tooltip describes. It is a function, because the box changes while the run plays. */
  let getPointed: (() => SpanBox | undefined) | null = $state(null);
  const pointed = $derived.by(() => getPointed?.());

  function onKeyDown(event: KeyboardEvent & { currentTarget: SVGElement }) {
    if (event.key === "Escape") getPointed = null;
    const step = arrowStep(event);
    if (!step) return;
    // This also stops the page's shortcut, which would move the cursor.
    event.preventDefault();
    const buttons = [...event.currentTarget.querySelectorAll<SVGElement>("[role=button]")];
    buttons[buttons.indexOf(event.target as SVGElement) + step]?.focus();
  }
</script>

<svg viewBox="0 0 {frame.width} {frame.height}" role="toolbar" aria-label="Spans" tabindex="-1" onkeydown={onKeyDown}>
  {#each lanes as lane, row (lane.name)}
    <SpanRow {lane} {row} {frame} {tick} {liveTick} {ongo} onpoint={(getBox) => (getPointed = getBox)} />
  {/each}
</svg>
{#if pointed}
  <Tip x={pointed.labelLeft + pointed.labelWidth / 2}>
    {#each describeBox(pointed, tick) as line, i (i)}<p>{line}</p>{/each}
    {#if pointed.spans[0]!.from !== pointed.spans.at(-1)!.from}
      <p class="quiet">Click again to go to the next one. {ZOOM_HINT}</p>
    {/if}
  </Tip>
{/if}

<style>
  svg {
    position: absolute;
    inset: 0;
    width: 100%;
    height: 100%;
    overflow: visible;
    pointer-events: none;
  }
</style>
