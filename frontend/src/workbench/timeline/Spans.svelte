<script lang="ts">
  /**
   * Draws the spans of all lanes. Each lane is a tab stop, and the arrow keys move between the spans.
   *
   * The lanes share a fixed height. The lanes of faults may take the rows that the other lanes leave.
   */
  import { MIN_TEXT, textWidth } from "../../ring/textWidth";
  import { arrowStep } from "../../ui/keyboard";
  import { ZOOM_HINT } from "../../ui/zoom.svelte";
  import LaneNames from "./LaneNames.svelte";
  import SpanRows, { LABEL_PADDING, SIGN_WIDTH } from "./SpanRows.svelte";
  import { describeSpans } from "./spanLabels";
  import { type LaneFrame, shareRows, type SpanBox } from "./spanLayout";
  import { foldLanes, resultAt, type SpanLane } from "./spans";
  import Tip from "./Tip.svelte";
  import { MARGIN, MIN_ROW_HEIGHT, type TrackFrame } from "./track";

  let {
    lanes,
    frame,
    tick,
    liveTick,
    isZoomed,
    ongo,
  }: {
    lanes: readonly SpanLane[];
    frame: TrackFrame;
    /** The tick at the cursor. */
    tick: number;
    /** The newest tick. Open spans reach up to it. */
    liveTick: number;
    /** Whether the button "Show all" takes the place of the legend. */
    isZoomed: boolean;
    ongo: (tick: number) => void;
  } = $props();

  /** The line between two lanes also runs between their names, for this many SVG units. */
  const NAMES_WIDTH = 76;

  const maxRows = $derived(Math.floor(frame.lanesHeight / MIN_ROW_HEIGHT));
  const shownLanes = $derived(foldLanes(lanes, maxRows));

  function frameWith(signWidth: number, prefix = ""): LaneFrame {
    const widthOf = (label: string) => 2 * LABEL_PADDING + signWidth + textWidth(label) * MIN_TEXT;
    return { left: MARGIN, right: frame.width - MARGIN, xOf: frame.xOf, getLiveTick: () => liveTick, widthOf, prefix };
  }

  const frameWithSigns = $derived(frameWith(SIGN_WIDTH));
  const faultLanes = $derived(shownLanes.filter(({ faultsOf }) => faultsOf));
  const faultLayouts = $derived.by(() => {
    // A phone does not show the names of the lanes.
    const frameOf = ({ faultsOf }: SpanLane) => frameWith(0, frame.isPhone && faultsOf === "user" ? "you: " : "");
    return shareRows(faultLanes, frameOf, maxRows - shownLanes.length + faultLanes.length);
  });
  const layouts = $derived(shownLanes.map((lane) => faultLayouts[faultLanes.indexOf(lane)]));
  const rowCounts = $derived(layouts.map((layout) => layout?.rowCount ?? 1));
  const countRowsBefore = (index: number) => rowCounts.slice(0, index).reduce((sum, count) => sum + count, 0);
  const rowHeight = $derived(frame.lanesHeight / countRowsBefore(rowCounts.length));
  const hasActiveFault = $derived(faultLanes.some(({ spans }) => resultAt(spans, tick) === "active"));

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

{#if !frame.isPhone}
  <LaneNames
    lanes={shownLanes.map(({ name, shortName }, i) => ({ name: shortName ?? name, height: rowCounts[i]! * rowHeight }))}
  />
  {#if hasActiveFault && !isZoomed}<div class="legend small quiet" aria-hidden="true">active</div>{/if}
{/if}
<svg viewBox="0 0 {frame.width} {frame.height}" role="toolbar" aria-label="Spans" tabindex="-1" onkeydown={onKeyDown}>
  {#each shownLanes as lane, i (lane.name)}
    {const top = $derived(countRowsBefore(i) * rowHeight)}
    {#if i}<path d="M{frame.isPhone ? MARGIN : -NAMES_WIDTH} {top}H{frame.width - MARGIN}" />{/if}
    <SpanRows
      {lane}
      layout={layouts[i]}
      frame={frameWithSigns}
      hatching={frame.hatching}
      {top}
      {rowHeight}
      {tick}
      {ongo}
      onpoint={(getBox) => (getPointed = getBox)}
    />
  {/each}
</svg>
{#if pointed}
  <Tip x={pointed.labelLeft + pointed.labelWidth / 2}>
    {#each describeSpans(pointed.spans, tick) as line, i (i)}<p>{line}</p>{/each}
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
  path {
    stroke: var(--line-strong);
  }
  .legend {
    position: absolute;
    inset: auto calc(100% + 0.5rem) 0 auto;
    display: flex;
    gap: 0.25rem;
    align-items: center;
    line-height: 1.3;
    pointer-events: none;
  }
  .legend::before {
    content: "";
    width: 1rem;
    height: 0.625rem;
    background: var(--accent);
    forced-color-adjust: none;
  }
</style>
