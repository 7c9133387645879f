<script lang="ts">
  /** Draws the timeline's rows ("lanes") with a mark for each event, and a time cursor that the user can drag. */
  import { untrack } from "svelte";
  import { lastTickOf } from "../../routing/routes";
  import type { Cursor } from "../../run/cursor.svelte";
  import { roundNumbers } from "../../ui/axis";
  import { scale } from "../../ui/theme.svelte";
  import { ZOOM_HINT, zoomable } from "../../ui/zoom.svelte";
  import type { TimeAxis } from "./axis";
  import { lanePaths, type LaneView, marksNear, PHONE_WIDTH } from "./lanes";

  let {
    lanes,
    time,
    since = null,
    axis,
  }: {
    lanes: readonly LaneView[];
    time: Cursor;
    /** The ticks from this one to the latest are highlighted. Null highlights nothing. */
    since?: number | null;
    axis: TimeAxis;
  } = $props();

  /** The margin at each end of the axis, in SVG units. */
  const MARGIN = 8;
  /** The lanes share this height, in SVG units, so that a new lane does not resize the ring. */
  const LANES_HEIGHT = 60;
  /** The height of the tick labels below the lanes, in SVG units. */
  const LABELS_HEIGHT = 20;
  /** The tooltip lists the marks within this distance of the pointer, in SVG units. */
  const HOVER_RADIUS = 5;

  let outerWidth = $state(0);
  let windowWidth = $state(1440);
  let dragging = $state(false);
  let hover: number | null = $state(null);

  const { ticks, zoom, tick: cursor } = $derived(time);
  const live = $derived(lastTickOf(time.end));
  const width = $derived(outerWidth / scale.value);
  const narrow = $derived(windowWidth <= PHONE_WIDTH);
  const laneHeight = $derived(narrow ? 12 : LANES_HEIGHT / lanes.length);
  const axisWidth = $derived(Math.max(1, width - 2 * MARGIN));
  const height = $derived(lanes.length * laneHeight + LABELS_HEIGHT);
  const bottom = $derived(lanes.length * laneHeight);
  const xOf = $derived((tick: number) => MARGIN + axis.shareOf(tick) * axisWidth);
  const valueAt = (pixels: number) => axis.tickAt((pixels / scale.value - MARGIN) / axisWidth);
  const hovered = $derived(
    hover === null
      ? []
      : marksNear(lanes, hover, Math.max(1, axis.tickAt(axis.shareOf(hover) + HOVER_RADIUS / axisWidth) - hover)),
  );
  /** The ticks that get a label on the axis. The roundest numbers come first, and others fill the remaining gaps. */
  const labelledTicks = $derived.by(() => {
    const labelSpacing = 70;
    const quietTicks = axis.quiet.reduce((sum, [from, to]) => sum + to - from, 0);
    const finest = (Math.max(zoom.span - quietTicks, zoom.span / 10) * labelSpacing) / axisWidth;
    const kept: number[] = [];
    for (const step of [10, 2, 1])
      for (const tick of roundNumbers(zoom.from, zoom.to, step * finest))
        if (kept.every((other) => Math.abs(xOf(other) - xOf(tick)) >= 0.6 * labelSpacing)) kept.push(tick);
    return kept;
  });

  const tickAt = (event: PointerEvent): number => {
    const tick = Math.round(valueAt(event.clientX - (event.currentTarget as Element).getBoundingClientRect().left));
    return Math.min(live, Math.floor(zoom.to), Math.max(Math.ceil(zoom.from), tick));
  };

  $effect(() => {
    void cursor;
    untrack(() => zoom.reveal(cursor));
  });

  function onPointerDown(event: PointerEvent) {
    // Only the main button or the first finger drags. A second finger zooms.
    dragging = event.isPrimary && !event.button;
    if (!dragging) return;
    (event.currentTarget as Element).setPointerCapture(event.pointerId);
    if (event.pointerType !== "touch") time.goToMark(tickAt(event));
  }

  function onPointerUp(event: PointerEvent) {
    if (dragging) time.goToMark(tickAt(event));
    dragging = false;
  }

  function onPointerMove(event: PointerEvent) {
    hover = tickAt(event);
    if (dragging) time.goToMark(hover);
  }
</script>

<svelte:window bind:innerWidth={windowWidth} />
<div class="lanes" data-picture="timeline">
  {#if !narrow}
    <div class="names small quiet" aria-hidden="true" style:line-height="{laneHeight * scale.value}px">
      {#each lanes as lane (lane.name)}<div data-picture-text>{lane.name}</div>{/each}
    </div>
  {/if}
  <div
    class="track"
    role="slider"
    tabindex="0"
    aria-label="Tick"
    aria-valuemin="0"
    aria-valuemax={ticks}
    aria-valuenow={cursor}
    aria-valuetext="tick {cursor} of {ticks}{cursor < live ? `, the run is at ${live}` : ''}"
    bind:clientWidth={outerWidth}
    style:height="{height * scale.value}px"
    {@attach zoomable(zoom, valueAt, () => cursor)}
    onpointerdown={onPointerDown}
    onpointermove={onPointerMove}
    onpointerup={onPointerUp}
    onpointercancel={() => (dragging = false)}
    onpointerleave={() => (hover = null)}
  >
    {#if width}
      <svg viewBox="0 0 {width} {height}" aria-hidden="true">
        <defs>
          <pattern id="lossy" width="5" height="5" patternUnits="userSpaceOnUse" patternTransform="rotate(45)">
            <path d="M0 0V5" stroke="var(--failed)" stroke-width="2" />
          </pattern>
        </defs>
        <rect class="future" x={xOf(live)} y="0" width={Math.max(0, xOf(ticks) - xOf(live))} height={bottom} />
        {#if since !== null}
          <rect class="since" x={xOf(since)} y="0" width={Math.max(0, xOf(live) - xOf(since))} height={bottom} />
          <path class="since-line" d="M{xOf(since)} 0V{bottom}" />
        {/if}
        {#each lanes as lane, i (lane.name)}
          <path class="base" d="M{MARGIN} {(i + 1) * laneHeight}H{MARGIN + axisWidth}" />
          {#each lane.bands as band (band.from)}
            <rect
              class="band"
              x={xOf(band.from)}
              y={i * laneHeight + 2}
              width={Math.max(1.5, xOf(band.to) - xOf(band.from))}
              height={laneHeight - 3}
              fill-opacity={0.25 + 0.6 * Math.min(1, band.share * 2)}
            />
          {/each}
          {#each lanePaths( lane.marks.filter( ({ tick }) => zoom.shows(tick) ), (i + 0.5) * laneHeight, xOf ) as [shape, path] (shape)}<path
              class="marks {shape}"
              d={path}
            />{/each}
        {/each}
        {#each axis.quiet as [from, to] (from)}
          <path class="shortened" d="M{xOf(from)} {bottom}H{xOf(to)}" />
        {/each}
        {#each labelledTicks as tick (tick)}
          <path class="base" d="M{xOf(tick)} {bottom}v4" />
          <text
            x={xOf(tick)}
            y={bottom + 17}
            text-anchor={xOf(tick) < 16 ? "start" : xOf(tick) > width - 20 ? "end" : "middle"}
          >
            {tick}
          </text>
        {/each}
        <path class="live" d="M{xOf(live)} 0V{bottom}" />
        {#if hover !== null}<path class="hover" d="M{xOf(hover)} 0V{bottom}" />{/if}
        <path class="cursor" d="M{xOf(cursor)} 0V{bottom}" />
        <path class="knob" d="M{xOf(cursor) - 6} {bottom + 4}h12v-3l-6-6l-6 6z" />
      </svg>
    {/if}
    {#if hovered.length && hover !== null && !dragging}
      <div class="tip raised stack small" style:left="clamp(0px, {xOf(hover) * scale.value}px - 9.5rem, 100% - 19rem)">
        {#each hovered as mark, i (i)}<p><strong>{mark.tick}</strong> {mark.text}</p>{/each}
        {#if hovered.length > 1}<p class="quiet">{ZOOM_HINT}</p>{/if}
      </div>
    {/if}
  </div>
  {#if zoom.isZoomed}<button class="small" title="Show all ticks (0)" onclick={() => zoom.reset()}>
      Show all
    </button>{/if}
</div>

<style>
  button {
    position: absolute;
    inset: auto auto -0.25rem 0;
  }
  .lanes {
    position: relative;
    display: grid;
    grid-template-columns: auto minmax(0, 1fr);
    gap: 0.5rem;
  }
  .names {
    width: 4.75rem;
    text-align: right;
  }
  .track {
    position: relative;
    grid-column: -2 / -1;
    min-width: 0;
    cursor: ew-resize;
    touch-action: pan-y;
  }
  svg {
    position: absolute;
    inset: 0;
    display: block;
    width: 100%;
    height: 100%;
  }
  .future {
    fill: var(--sunk);
  }
  .since {
    fill: var(--accent-soft);
  }
  .since-line {
    stroke: var(--accent);
    stroke-dasharray: 4 2;
  }
  .base {
    stroke: var(--line);
  }
  .shortened {
    stroke: var(--faint);
    stroke-width: 3;
    stroke-dasharray: 0.1 6;
    stroke-linecap: round;
  }
  .band {
    fill: url(#lossy);
  }
  .marks {
    fill: none;
    stroke: var(--quiet);
    stroke-width: 1.25;
  }
  .marks.cross {
    stroke: var(--failed);
    stroke-width: 2;
  }
  .marks.expected {
    stroke-width: 1.5;
  }
  .marks.diamond {
    fill: var(--suspect);
    stroke: var(--surface);
    stroke-width: 0.5;
  }
  .marks.bar {
    stroke-width: 1.75;
  }
  .marks.tick {
    stroke: var(--failed);
    stroke-width: 1.5;
  }
  .marks.triangle {
    fill: var(--failed);
    stroke: var(--surface);
    stroke-width: 0.75;
  }
  .marks.flag {
    fill: var(--failed);
    stroke: var(--failed);
  }
  text {
    fill: var(--quiet);
    font-size: 13px;
  }
  .live {
    stroke: var(--faint);
    stroke-width: 1.5;
  }
  .hover {
    stroke: var(--faint);
    stroke-dasharray: 2 2;
  }
  .cursor {
    stroke: var(--accent);
    stroke-width: 2;
  }
  .knob {
    fill: var(--accent);
    stroke: var(--surface);
  }
  .tip {
    --gap: 0.25rem;
    position: absolute;
    bottom: 100%;
    z-index: 20;
    width: 19rem;
    padding: 0.5rem 0.75rem;
    pointer-events: none;
  }
</style>
