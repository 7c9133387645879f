<script lang="ts">
  /** Draws the spans of one lane as buttons. The layout does not depend on the cursor, so scrubbing only recolours. */
  import { MIN_TEXT, textWidth } from "../../ring/textWidth";
  import { describeBox, layoutSpans, type SpanBox } from "./spanLayout";
  import { findNextStart, resultAt, SIGNS, type SpanLane } from "./spans";
  import { MARGIN, type TrackFrame } from "./track";

  let {
    lane,
    row,
    frame,
    tick,
    liveTick,
    ongo,
    onpoint,
  }: {
    lane: SpanLane;
    row: number;
    frame: TrackFrame;
    tick: number;
    liveTick: number;
    ongo: (tick: number) => void;
    /** Called when the pointer or the focus enters a box, and with null when it leaves. */
    onpoint: (getBox: (() => SpanBox | undefined) | null) => void;
  } = $props();

  // These sizes are in SVG units.
  const MAX_HEIGHT = 22;
  const PADDING = 3;
  const SIGN_WIDTH = 14;
  const MIN_BAR_WIDTH = 2;
  const ARROW_WIDTH = 6;

  const widthOf = (label: string) => 2 * PADDING + SIGN_WIDTH + textWidth(label) * MIN_TEXT;

  const spans = $derived(lane.spans);
  const boxes = $derived(layoutSpans(spans, { left: MARGIN, right: frame.width - MARGIN, xOf: frame.xOf, widthOf }));
  const height = $derived(Math.min(MAX_HEIGHT, frame.laneHeight - 1));
  const top = $derived((row + 0.5) * frame.laneHeight - height / 2);
  const liveX = $derived(Math.min(frame.width - MARGIN, frame.xOf(liveTick)));

  /** Return the outline of a bar. A span that goes on after the bar's end gets an arrowhead. */
  function outlineOf(left: number, right: number, goesOn: boolean): string {
    if (!goesOn) return `M${left} ${top}H${right}v${height}H${left}z`;
    const neck = Math.max(left, right - ARROW_WIDTH);
    return `M${left} ${top}H${neck}L${right} ${top + height / 2}L${neck} ${top + height}H${left}z`;
  }

  const go = (box: SpanBox) => ongo(findNextStart(box.spans, tick));

  function onKeyDown(event: KeyboardEvent, box: SpanBox) {
    if (event.key !== "Enter" && event.key !== " ") return;
    event.preventDefault();
    go(box);
  }
</script>

<g role="group" aria-label={lane.name}>
  {#each boxes as box, i (i)}
    {@const result = resultAt(box.spans, tick)}
    {@const end = Math.max(box.left + MIN_BAR_WIDTH, box.right ?? liveX)}
    {@const barEnd = Math.min(end, box.limit)}
    {@const goesOn = box.right === null || end > box.limit + PADDING}
    {@const sign = SIGNS[result]}
    <!-- A click does not take the focus, so that the arrow keys and Space still control the cursor afterwards. -->
    <g
      class="span {result}"
      class:yours={box.spans.some(({ kind }) => kind === "yours")}
      role="button"
      tabindex={i === 0 ? 0 : -1}
      aria-label="{box.label}. {describeBox(box, tick).join(' ')}"
      data-span={result}
      data-open={box.right === null || undefined}
      onmousedown={(event) => event.preventDefault()}
      onclick={() => go(box)}
      onkeydown={(event) => onKeyDown(event, box)}
      onpointerenter={() => onpoint(() => boxes[i])}
      onpointerleave={() => onpoint(null)}
      onfocus={() => onpoint(() => boxes[i])}
      onblur={() => onpoint(null)}
    >
      <rect x={box.labelLeft} y={top} width={box.labelWidth} {height} />
      <path class="bar" d={outlineOf(box.left, barEnd, goesOn)} />
      {#if box.labelLeft === box.left}<path class="start" d="M{box.left + 1} {top}v{height}" />{/if}
      {#if sign}<text class="sign" x={box.labelLeft + PADDING + SIGN_WIDTH / 2} y={top + height / 2}>
          {sign}
        </text>{/if}
      <text x={box.labelLeft + PADDING + (sign ? SIGN_WIDTH + 1 : 2)} y={top + height / 2}>{box.label}</text>
    </g>
  {/each}
</g>

<style>
  .span {
    color: var(--quiet);
    cursor: pointer;
    pointer-events: all;
  }
  .good {
    color: var(--alive);
  }
  .doubtful {
    color: var(--suspect-text);
  }
  .bad {
    color: var(--failed);
  }
  .open {
    color: var(--accent);
  }
  rect {
    fill: none;
  }
  .bar {
    fill: currentColor;
    fill-opacity: 0.16;
  }
  .ahead .bar {
    fill-opacity: 0.08;
  }
  .span:hover .bar {
    fill-opacity: 0.28;
  }
  .start {
    stroke: currentColor;
    stroke-width: 2;
  }
  .yours .bar {
    stroke: var(--accent);
  }
  text {
    fill: var(--text);
    font-size: 13px;
    dominant-baseline: central;
    user-select: none;
  }
  .ahead text {
    fill: var(--quiet);
  }
  .open text.sign {
    font-weight: 400;
  }
  text.sign {
    fill: currentColor;
    font-weight: 700;
    text-anchor: middle;
  }
</style>
