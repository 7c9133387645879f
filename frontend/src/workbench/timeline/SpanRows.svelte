<script lang="ts" module>
  // These sizes are in SVG units.
  export const LABEL_PADDING = 3;
  export const SIGN_WIDTH = 13;
</script>

<script lang="ts">
  /** Draws the spans of one lane as buttons. The layout does not depend on the cursor, so scrubbing only recolours. */
  import { describeSpans } from "./spanLabels";
  import {
    ARROW_WIDTH,
    type LaneFrame,
    type LaneLayout,
    layoutSpans,
    type SpanBox,
    SUSPICION_WIDTH,
  } from "./spanLayout";
  import { findNextStart, resultAt, SIGNS, type SpanLane } from "./spans";
  import type { TrackFrame } from "./track";

  let {
    lane,
    layout,
    frame,
    hatching,
    top,
    rowHeight,
    tick,
    ongo,
    onpoint,
  }: {
    lane: SpanLane;
    /** The layout of a lane that shares rows with others. Without it, the spans are laid out in one row of `frame`. */
    layout: LaneLayout | undefined;
    frame: LaneFrame;
    hatching: TrackFrame["hatching"];
    top: number;
    rowHeight: number;
    tick: number;
    ongo: (tick: number) => void;
    /** Called when the pointer or the focus enters a box, and with null when it leaves. */
    onpoint: (getBox: (() => SpanBox | undefined) | null) => void;
  } = $props();

  const MAX_HEIGHT = 20;

  // These keep their identity while other lanes change, which avoids a new layout.
  const spans = $derived(lane.spans);
  const givenBoxes = $derived(layout?.boxes);
  const boxes = $derived(givenBoxes ?? layoutSpans(spans, frame).boxes);
  const height = $derived(Math.min(MAX_HEIGHT, rowHeight - 1));

  /** Return the outline of a bar whose middle is at `y`. */
  function outlineOf({ left, right, goesOn }: SpanBox, y: number): string {
    const arrowhead = goesOn ? `L${right + ARROW_WIDTH} ${y}` : "";
    return `M${left} ${y - height / 2}H${right}${arrowhead}L${right} ${y + height / 2}H${left}z`;
  }

  /** Return the start of a label's words. A label that precedes its bar ends at the bar, with or without a sign. */
  function textLeftOf({ labelLeft, side }: SpanBox, hasSign: boolean): number {
    const isIndented = hasSign || (side === "before" && !lane.faultsOf);
    return labelLeft + LABEL_PADDING + (isIndented ? SIGN_WIDTH : 0);
  }

  const go = (box: SpanBox) => ongo(findNextStart(box.spans, tick));

  function onKeyDown(event: KeyboardEvent, box: SpanBox) {
    if (event.key !== "Enter" && event.key !== " ") return;
    event.preventDefault();
    go(box);
  }
</script>

<!-- This hides the cursor and the hatching behind a label. -->
{#snippet backing({ labelLeft, labelWidth }: SpanBox, y: number)}
  <rect x={labelLeft + 1} y={y - height / 2 + 0.5} width={Math.max(0, labelWidth - 2)} height={height - 1} />
{/snippet}

<g role="group" aria-label={lane.name}>
  {#each boxes as box, i (i)}
    {const result = $derived(resultAt(box.spans, tick))}
    {const sign = $derived(box.label && SIGNS[result])}
    {const y = $derived(top + (box.row + 0.5) * rowHeight)}
    <!-- A click does not take the focus, so that the arrow keys and Space still control the cursor afterwards. -->
    <g
      class={["span", result, { inside: box.side === "inside" }]}
      role="button"
      tabindex={i === 0 ? 0 : -1}
      aria-label="{box.label}. {describeSpans(box.spans, tick).join(' ')}"
      data-span={result}
      data-open={box.goesOn || undefined}
      onmousedown={(event) => event.preventDefault()}
      onclick={() => go(box)}
      onkeydown={(event) => onKeyDown(event, box)}
      onpointerenter={() => onpoint(() => boxes[i])}
      onpointerleave={() => onpoint(null)}
      onfocus={() => onpoint(() => boxes[i])}
      onblur={() => onpoint(null)}
    >
      {#if result === "active"}
        {const cursorX = $derived(frame.xOf(tick))}
        <!-- This bar is opaque, so the hatching and the cursor are drawn again on top of it. -->
        <path class="bar" d={outlineOf(box, y)} />
        <path class="hatching" d={outlineOf(box, y)} fill={hatching.fill} clip-path={hatching.clipPath} />
        {#if box.left < cursorX && cursorX < box.right}<path
            class="cursor"
            d="M{cursorX} {y - height / 2}v{height}"
          />{/if}
        {@render backing(box, y)}
      {:else}
        {@render backing(box, y)}
        <path class="bar" d={outlineOf(box, y)} />
      {/if}
      {#if box.suspicion !== null}
        <path class="suspicion" d="M{box.suspicion} {y - 4}l{SUSPICION_WIDTH / 2} 8h{-SUSPICION_WIDTH}z" />
      {/if}
      {#if sign}<text class="sign" x={box.labelLeft + LABEL_PADDING + SIGN_WIDTH / 2 - 1} {y}>{sign}</text>{/if}
      <text x={textLeftOf(box, !!sign)} {y}>{box.label}</text>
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
  .open,
  .active {
    color: var(--accent);
  }
  rect {
    fill: var(--surface);
  }
  .bar {
    fill: currentColor;
    fill-opacity: 0.16;
    stroke: currentColor;
    stroke-opacity: 0.7;
  }
  .ahead .bar {
    fill-opacity: 0;
    stroke-dasharray: 2 2;
  }
  .span:hover .bar {
    fill-opacity: 0.28;
  }
  .span.active .bar {
    fill-opacity: 1;
    stroke: var(--surface);
  }
  .active.inside rect {
    fill: currentColor;
  }
  .hatching {
    opacity: 0.6;
  }
  .cursor {
    stroke: var(--on-accent);
    stroke-width: 2;
  }
  .suspicion {
    fill: currentColor;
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
  .active text {
    fill: currentColor;
  }
  .active.inside text,
  .active .suspicion {
    fill: var(--on-accent);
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
