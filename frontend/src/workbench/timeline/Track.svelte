<script lang="ts">
  /** The time axis with its named rows ("lanes"), and a cursor that the user can drag. `children` fills the lanes. */
  import { type Snippet, untrack } from "svelte";
  import { lastTickOf } from "../../routing/routes";
  import type { Cursor } from "../../run/cursor.svelte";
  import { roundNumbers } from "../../ui/axis";
  import { scale } from "../../ui/theme.svelte";
  import { zoomable } from "../../ui/zoom.svelte";
  import type { TimeAxis } from "./axis";
  import { MARGIN, PHONE_WIDTH, type TrackFrame } from "./track";

  let {
    names,
    time,
    since = null,
    axis,
    phoneLaneHeight,
    children,
  }: {
    names: readonly string[];
    time: Cursor;
    /** The ticks from this one to the latest are highlighted. Null highlights nothing. */
    since?: number | null;
    axis: TimeAxis;
    /** The height of each lane on a phone, in SVG units. */
    phoneLaneHeight: number;
    /** Gets the geometry, and the tick under the pointer unless the user is dragging. */
    children: Snippet<[TrackFrame, number | null]>;
  } = $props();

  /** The width of a digit on the axis, and the free space between two numbers, in SVG units. */
  const DIGIT_WIDTH = 8;
  const LABEL_GAP = 18;
  /** The lanes share this height, in SVG units, so that a new lane does not resize the ring. */
  const LANES_HEIGHT = 60;
  /** The height of the tick labels below the lanes, in SVG units. */
  const LABELS_HEIGHT = 20;
  /** A press on a button in a lane becomes a drag when the pointer has moved this far, in pixels. */
  const DRAG_PIXELS = 4;

  let outerWidth = $state(0);
  let windowWidth = $state(1440);
  let dragging = $state(false);
  /** Where the pointer was pressed on a button in a lane, as long as that may still become a click. */
  let pressedAt: number | null = null;
  let hover: number | null = $state(null);

  const { ticks, zoom, tick: cursor } = $derived(time);
  const live = $derived(lastTickOf(time.end));
  const width = $derived(outerWidth / scale.value);
  const narrow = $derived(windowWidth <= PHONE_WIDTH);
  const laneHeight = $derived(narrow ? phoneLaneHeight : LANES_HEIGHT / names.length);
  const axisWidth = $derived(Math.max(1, width - 2 * MARGIN));
  const height = $derived(names.length * laneHeight + LABELS_HEIGHT);
  const bottom = $derived(names.length * laneHeight);
  const xOf = $derived.by(() => {
    // These are read here, so that `xOf` and `frame` are new whenever the positions change.
    const { shareOf } = axis;
    const length = axisWidth;
    return (tick: number) => MARGIN + shareOf(tick) * length;
  });
  const frame: TrackFrame = $derived({ width, height, laneHeight, xOf });
  const valueAt = (pixels: number) => axis.tickAt((pixels / scale.value - MARGIN) / axisWidth);
  /** The ticks that get a label on the axis. The roundest numbers come first, and others fill the remaining gaps. */
  const labelledTicks = $derived.by(() => {
    const labelSpacing = 70;
    const quietTicks = axis.quiet.reduce((sum, [from, to]) => sum + to - from, 0);
    const finest = (Math.max(zoom.span - quietTicks, zoom.span / 10) * labelSpacing) / axisWidth;
    const kept: number[] = [];
    for (const step of [10, 2, 1])
      for (const tick of roundNumbers(zoom.from, zoom.to, step * finest))
        if (kept.every((other) => areLabelsApart(tick, other))) kept.push(tick);
    return kept;
  });

  function areLabelsApart(a: number, b: number): boolean {
    const needed = halfWidthOf(a) + halfWidthOf(b) + LABEL_GAP;
    return Math.abs(centreOf(a) - centreOf(b)) >= needed;
  }

  function halfWidthOf(tick: number): number {
    return (String(tick).length * DIGIT_WIDTH) / 2;
  }

  /** Return the centre of a tick's label. At the ends of the axis, it is beside the tick. */
  function centreOf(tick: number): number {
    const x = xOf(tick);
    const shifts = { start: 1, middle: 0, end: -1 };
    return x + shifts[anchorAt(x)] * halfWidthOf(tick);
  }

  /** Return how to align a label so that it stays inside the drawing. */
  function anchorAt(x: number): "start" | "middle" | "end" {
    if (x < 16) return "start";
    return x > width - 20 ? "end" : "middle";
  }

  const tickAt = (event: PointerEvent): number => {
    const tick = Math.round(valueAt(event.clientX - (event.currentTarget as Element).getBoundingClientRect().left));
    return Math.min(live, Math.floor(zoom.to), Math.max(Math.ceil(zoom.from), tick));
  };

  $effect(() => {
    void cursor;
    untrack(() => zoom.reveal(cursor));
  });

  function startDragging(event: PointerEvent) {
    dragging = true;
    pressedAt = null;
    (event.currentTarget as Element).setPointerCapture(event.pointerId);
  }

  function stopDragging() {
    dragging = false;
    pressedAt = null;
  }

  function onPointerDown(event: PointerEvent) {
    stopDragging();
    // Only the main button or the first finger drags. A second finger zooms.
    if (!event.isPrimary || event.button) return;
    if ((event.target as Element).closest("[role=button]")) {
      pressedAt = event.clientX;
      return;
    }
    startDragging(event);
    if (event.pointerType !== "touch") time.goToMark(tickAt(event));
  }

  function onPointerUp(event: PointerEvent) {
    if (dragging) time.goToMark(tickAt(event));
    stopDragging();
  }

  function onPointerMove(event: PointerEvent) {
    hover = tickAt(event);
    const hasLeftPress = pressedAt !== null && Math.abs(event.clientX - pressedAt) >= DRAG_PIXELS;
    if (hasLeftPress && event.buttons) startDragging(event);
    if (dragging) time.goToMark(hover);
  }
</script>

<svelte:window bind:innerWidth={windowWidth} />
<div class="lanes" data-picture="timeline">
  {#if !narrow}
    <div class="names small quiet" aria-hidden="true" style:line-height="{laneHeight * scale.value}px">
      {#each names as name (name)}<div data-picture-text>{name}</div>{/each}
    </div>
  {/if}
  <div
    class="track"
    role="presentation"
    bind:clientWidth={outerWidth}
    style:height="{height * scale.value}px"
    {@attach zoomable(zoom, valueAt, () => cursor)}
    onpointerdown={onPointerDown}
    onpointermove={onPointerMove}
    onpointerup={onPointerUp}
    onpointercancel={stopDragging}
    onpointerleave={() => (hover = null)}
  >
    <!-- A slider cannot contain buttons, so the lanes are drawn over it. -->
    <div
      class="slider"
      role="slider"
      tabindex="0"
      aria-label="Tick"
      aria-valuemin="0"
      aria-valuemax={ticks}
      aria-valuenow={cursor}
      aria-valuetext="tick {cursor} of {ticks}{cursor < live ? `, the run is at ${live}` : ''}"
    >
      {#if width}
        <svg viewBox="0 0 {width} {height}" aria-hidden="true">
          <rect class="future" x={xOf(live)} y="0" width={Math.max(0, xOf(ticks) - xOf(live))} height={bottom} />
          {#if since !== null}
            <rect class="since" x={xOf(since)} y="0" width={Math.max(0, xOf(live) - xOf(since))} height={bottom} />
            <path class="since-line" d="M{xOf(since)} 0V{bottom}" />
          {/if}
          <path class="base" d="M{MARGIN} {bottom}H{MARGIN + axisWidth}" />
          {#each axis.quiet as [from, to] (from)}
            <path class="shortened" d="M{xOf(from)} {bottom}H{xOf(to)}" />
          {/each}
          {#each labelledTicks as tick (tick)}
            <path class="base" d="M{xOf(tick)} {bottom}v4" />
            <text x={xOf(tick)} y={bottom + 17} text-anchor={anchorAt(xOf(tick))}>
              {tick}
            </text>
          {/each}
          <path class="live" d="M{xOf(live)} 0V{bottom}" />
          {#if hover !== null}<path class="hover" d="M{xOf(hover)} 0V{bottom}" />{/if}
          <path class="cursor" d="M{xOf(cursor)} 0V{bottom}" />
          <path class="knob" d="M{xOf(cursor) - 6} {bottom + 4}h12v-3l-6-6l-6 6z" />
        </svg>
      {/if}
    </div>
    {#if width}{@render children(frame, dragging ? null : hover)}{/if}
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
  .slider,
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
</style>
