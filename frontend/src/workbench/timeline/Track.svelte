<script lang="ts">
  /** The time axis with a cursor that the user can drag. `children` draws the lanes above it, and their names. */
  import { type Snippet, untrack } from "svelte";
  import { lastTickOf } from "../../routing/routes";
  import type { Cursor } from "../../run/cursor.svelte";
  import { roundNumbers } from "../../ui/axis";
  import { scale } from "../../ui/theme.svelte";
  import { zoomable } from "../../ui/zoom.svelte";
  import type { Stretch, TimeAxis } from "./axis";
  import { MARGIN, PHONE_WIDTH, type TrackFrame } from "./track";

  let {
    time,
    since = null,
    axis,
    lanesHeight,
    phoneLanesHeight = lanesHeight,
    children,
  }: {
    time: Cursor;
    /** The ticks from this one to the latest are highlighted. Null highlights nothing. */
    since?: number | null;
    axis: TimeAxis;
    /** The height of all lanes together, in SVG units. */
    lanesHeight: number;
    phoneLanesHeight?: number;
    /** Gets the geometry, and the tick under the pointer unless the user is dragging. */
    children: Snippet<[TrackFrame, number | null]>;
  } = $props();

  /** The width of a digit on the axis, and the free space between two numbers, in SVG units. */
  const DIGIT_WIDTH = 8;
  const LABEL_GAP = 18;
  /** The height of the tick labels below the lanes, in SVG units. */
  const LABELS_HEIGHT = 17;
  /** The width of one tooth of the zigzag in a compressed range, in SVG units. */
  const ZIGZAG_WIDTH = 7;
  /** A press on a button in a lane becomes a drag when the pointer has moved this far, in pixels. */
  const DRAG_PIXELS = 4;

  const id = $props.id();
  const hatching = { fill: `url(#${id}-hatching)`, clipPath: `url(#${id}-compressed)` };

  let outerWidth = $state(0);
  let windowWidth = $state(1440);
  let dragging = $state(false);
  /** Where the pointer was pressed on a button in a lane, as long as that may still become a click. */
  let pressedAt: number | null = null;
  let hover: number | null = $state(null);

  const { ticks, zoom, tick: cursor } = $derived(time);
  const live = $derived(lastTickOf(time.end));
  const width = $derived(outerWidth / scale.value);
  const isPhone = $derived(windowWidth <= PHONE_WIDTH);
  const axisWidth = $derived(Math.max(1, width - 2 * MARGIN));
  const bottom = $derived(isPhone ? phoneLanesHeight : lanesHeight);
  const height = $derived(bottom + LABELS_HEIGHT);
  const xOf = $derived.by(() => {
    // These are read here, so that `xOf` and `frame` are new whenever the positions change.
    const { shareOf } = axis;
    const length = axisWidth;
    return (tick: number) => MARGIN + shareOf(tick) * length;
  });
  const frame: TrackFrame = $derived({ width, height, lanesHeight: bottom, isPhone, xOf, hatching });
  const valueAt = (pixels: number) => axis.tickAt((pixels / scale.value - MARGIN) / axisWidth);
  /**
   * The ticks that get a label on the axis. The edges of the compressed ranges come first, then the roundest numbers,
   * and others fill the remaining gaps.
   */
  const labelledTicks = $derived.by(() => {
    const labelSpacing = 70;
    const quietTicks = axis.quiet.reduce((sum, [from, to]) => sum + to - from, 0);
    const finest = (Math.max(zoom.span - quietTicks, zoom.span / 10) * labelSpacing) / axisWidth;
    const edges = axis.quiet.flat().filter(Number.isInteger);
    const isCompressed = (tick: number) => axis.quiet.some(([from, to]) => from < tick && tick < to);
    const round = [10, 2, 1].flatMap((step) => roundNumbers(zoom.from, zoom.to, step * finest));
    const kept: number[] = [];
    for (const tick of [...edges, ...round.filter((tick) => !isCompressed(tick))])
      if (kept.every((other) => areLabelsApart(tick, other))) kept.push(tick);
    return kept;
  });

  /** The outline of all compressed ranges, across the lanes. */
  const compressed = $derived(axis.quiet.map(([from, to]) => `M${xOf(from)} 0V${bottom}H${xOf(to)}V0`).join(""));

  /** Return a zigzag line that underlines a compressed range. */
  function zigzagOf([from, to]: Stretch): string {
    const length = xOf(to) - xOf(from);
    const count = Math.max(1, Math.round(length / ZIGZAG_WIDTH));
    const step = length / count / 4;
    return `M${xOf(from)} ${bottom + 2}` + `l${step} -2l${2 * step} 4l${step} -2`.repeat(count);
  }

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
<div class={["lanes", { "has-names": !isPhone }]} data-picture="timeline">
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
          {#if since !== null}
            <rect class="since" x={xOf(since)} y="0" width={Math.max(0, xOf(live) - xOf(since))} height={bottom} />
            <path class="since-line" d="M{xOf(since)} 0V{bottom}" />
          {/if}
          <path class="base" d="M{MARGIN} {bottom}H{MARGIN + axisWidth}" />
          <pattern id="{id}-hatching" width="5" height="5" patternUnits="userSpaceOnUse" patternTransform="rotate(30)">
            <path class="hatching" d="M1 0V5" />
          </pattern>
          <clipPath id="{id}-compressed"><path d={compressed} /></clipPath>
          <path class="compressed" d={compressed} fill={hatching.fill} />
          {#each labelledTicks as tick (tick)}
            <path class="base" d="M{xOf(tick)} {bottom}v4" />
            <text x={xOf(tick)} y={bottom + 15} text-anchor={anchorAt(xOf(tick))}>
              {tick}
            </text>
          {/each}
          <path class="live" d="M{xOf(live)} 0V{bottom}" />
          {#if hover !== null}<path class="hover" d="M{xOf(hover)} 0V{bottom}" />{/if}
          <path class="cursor" d="M{xOf(cursor)} 0V{bottom}" />
        </svg>
      {/if}
    </div>
    {#if width}
      {@render children(frame, dragging ? null : hover)}
      <svg class="front" viewBox="0 0 {width} {height}" aria-hidden="true">
        <rect class="future" x={xOf(live)} y="0" width={Math.max(0, xOf(ticks) - xOf(live))} height={bottom} />
        <path class="zigzag" d={axis.quiet.map(zigzagOf).join("")} />
        <path class="knob" d="M{xOf(cursor) - 6} {bottom + 5}h12v-2l-6-6l-6 6z" />
      </svg>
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
  }
  .has-names {
    padding-left: 5.25rem;
  }
  .track {
    position: relative;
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
  .front {
    pointer-events: none;
  }
  /* The shade lies over the spans, so that it also covers the backgrounds of their labels. */
  .future {
    fill: light-dark(rgb(20 40 36 / 7%), rgb(255 255 255 / 5%));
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
  .hatching,
  .compressed {
    stroke: var(--line-strong);
  }
  .zigzag {
    fill: none;
    stroke: var(--quiet);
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
