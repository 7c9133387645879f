<script lang="ts">
  /** Draws the operations on a key as bars over time. Numbers give their order in the linearization, if one exists. */
  import { tick } from "svelte";
  import { describeVotes } from "../../run/history";
  import type { Run } from "../../run/run.svelte";
  import { plural } from "../../run/phrasing";
  import { arrowStep } from "../../ui/keyboard";
  import { iconColor, iconPath } from "../../ui/faultIcons";
  import { scale } from "../../ui/theme.svelte";
  import Tooltip from "../../ui/Tooltip.svelte";
  import { meaningOf } from "../../run/operations";
  import { type Disturbance, type KeyVerdict, type OperationView } from "../../wire";
  import {
    type OperationBar,
    truncate,
    edgeAt,
    copyValues,
    labelsOf,
    layoutBands,
    layoutOperations,
    axisLength,
    LETTER,
    placeOf,
    describeOrder,
    describeTicks,
    operationLabel,
  } from "./operationLayout";

  let {
    run,
    operations,
    verdict,
    broken,
    known,
    disturbances,
    zoom,
    onpick,
  }: {
    run: Run;
    operations: readonly OperationView[];
    verdict: KeyVerdict | null;
    /** Whether the operations up to the cursor are not linearizable. */
    broken: boolean;
    /** The tick up to which `verdict` was computed, not including that tick. */
    known: number;
    disturbances: readonly Disturbance[];
    zoom: number;
    onpick: (operation: OperationView) => void;
  } = $props();

  /**
   * Sizes in pixels before scaling. The first five are the heights of the tick labels, of a fault's band, of the row
   * "one copy", of a row of operations and of a bar. `PAD` is the horizontal padding.
   */
  const [TICKS, BAND, COPY, ROW, BAR, PAD] = [20, 19, 38, 35, 21, 12];

  let frame: HTMLElement | undefined = $state();
  let scroller: HTMLElement | undefined = $state();
  let width = $state(0);
  let namesWidth = $state(0);
  let scrollLeft = $state(0);
  /** The index of the bar that the Tab key focuses. All bars share one tab stop. */
  let focused = $state(0);
  /** The bar whose tooltip is open, and the position of the tooltip. */
  let tooltip: { readonly bar: OperationBar; readonly x: number; readonly y: number } | null = $state.raw(null);

  // --- layout ---

  const em = $derived(scale.value);
  const visibleWidth = $derived(Math.max(100, width - namesWidth));
  const scene = $derived(
    layoutOperations(
      operations,
      verdict?.order ?? [],
      run.end,
      visibleWidth - 2 * PAD * em,
      zoom,
      em,
      verdict?.misplaced.toReversed(),
    ),
  );
  const bands = $derived(layoutBands(disturbances, scene.axis, run.end, em));
  const rows = $derived(scene.lanes.reduce((sum, lane) => sum + lane.rows, 0));
  const fullWidth = $derived(Math.max(visibleWidth, axisLength(scene.axis) + 2 * PAD * em));
  const copyRowTop = $derived((TICKS + bands.rows * BAND + 4) * em);
  const top = $derived(copyRowTop + COPY * em);
  const row = $derived(ROW * em);
  const height = $derived(rows * row + 4 * em);
  const x = $derived((place: number) => PAD * em + place);
  const yOf = $derived((bar: OperationBar) => bar.row * row + 4 * em);
  const cursor = $derived(x(placeOf(scene.axis, run.cursor)));

  // Only draw bars in or near the visible part.
  const isVisible = $derived(
    (from: number, to = from) => to > scrollLeft - visibleWidth && from < scrollLeft + 2 * visibleWidth,
  );
  const tabStop = $derived(Math.min(focused, scene.bars.length - 1));
  const bars = $derived(
    scene.bars
      .map((bar, i) => ({ bar, i }))
      .filter(({ bar, i }) => i === tabStop || isVisible(bar.from, Math.max(bar.to, bar.point))),
  );
  const labels = $derived(
    labelsOf(
      bars.map(({ bar }) => bar),
      em,
    ),
  );
  const order = $derived(scene.order.filter(({ point }) => isVisible(point)));
  const thread = $derived(order.map((bar, i) => `${i ? "L" : "M"}${x(bar.point)} ${yOf(bar) + BAR * em}`).join(""));

  const chosen = $derived(run.selection?.type === "key" ? run.selection.operation : null);
  const isWrong = $derived((bar: OperationBar) => broken && verdict!.misplaced.includes(bar.operation.transaction));
  /** The operation that contradicts the others. */
  const contradicting = $derived(
    broken ? (scene.bars.find(({ operation }) => operation.transaction === verdict!.misplaced.at(-1)) ?? null) : null,
  );
  const copyValuesShown = $derived(
    copyValues(scene.order, contradicting ? contradicting.to : placeOf(scene.axis, known)),
  );

  // Scroll to keep the cursor visible. At the latest tick, show the contradicting operations instead, if there are any.
  $effect(() => {
    if (!scroller || !namesWidth) return;
    const start = Math.min(...scene.bars.filter(isWrong).map((bar) => bar.from));
    const [from, to] = run.inPast || !contradicting ? [cursor, cursor] : [x(start), x(contradicting.to)];
    const [now, fits] = [scroller.scrollLeft, to - from < visibleWidth - 2 * PAD];
    if (from >= now + PAD && to <= now + visibleWidth - PAD) return;
    scroller.scrollLeft = fits && from < to ? (from + to - visibleWidth) / 2 : to - 0.7 * visibleWidth;
  });

  /** Return the area to shade for a fault: the lane of `peer`, or all lanes if `peer` is null. */
  function shadeOf(peer: number | null): { y: number; height: number } | null {
    if (peer === null) return { y: 0, height: rows * row };
    const lane = scene.lanes.find((candidate) => candidate.peer === peer);
    return lane ? { y: lane.row * row, height: lane.rows * row } : null;
  }

  function boxOf(bar: OperationBar): string {
    const [a, b, y] = [x(bar.from) + 1, x(bar.to) - 1, yOf(bar)];
    return bar.open ? `M${b} ${y}H${a}v${BAR * em}H${b}` : `M${a} ${y}H${b}v${BAR * em}H${a}z`;
  }

  const truncateToWidth = (text: string, pixels: number): string =>
    truncate(text, Math.floor((pixels / em - 10) / LETTER));

  // --- pointer and keyboard ---

  async function onKey(event: KeyboardEvent, { operation }: OperationBar) {
    const step = arrowStep(event);
    if (!step && event.key !== "Enter" && event.key !== " ") return;
    event.preventDefault();
    if (!step) return onpick(operation);
    focused = (tabStop + step + scene.bars.length) % scene.bars.length;
    await tick();
    scroller?.querySelector<SVGGElement>("[data-operation][tabindex='0']")?.focus();
  }

  function show(event: Event, bar: OperationBar) {
    const [box, at] = [frame!.getBoundingClientRect(), (event.currentTarget as Element).getBoundingClientRect()];
    tooltip = { bar, x: Math.max(at.left - box.left, namesWidth), y: at.bottom - box.top };
  }

  function seek(event: MouseEvent) {
    const box = (event.currentTarget as Element).getBoundingClientRect();
    run.goTo(edgeAt(scene.axis, event.clientX - box.left - PAD * em));
  }
</script>

{#snippet now(height: number)}
  <rect class="veil" x={cursor} y="0" width={fullWidth - cursor} {height} />
  <path class="cursor" d="M{cursor} 0V{height}" />
{/snippet}

<div class="frame" bind:this={frame}>
  <div
    class="diagram"
    data-picture="history"
    bind:this={scroller}
    bind:clientWidth={width}
    onscroll={({ currentTarget }) => (scrollLeft = currentTarget.scrollLeft)}
  >
    <div class="names small" bind:clientWidth={namesWidth}>
      {#each scene.lanes as { peer, rows } (peer)}
        <div style:height="{rows * row}px"><span data-picture-text>via peer {peer}</span></div>
      {/each}
    </div>
    <!-- svelte-ignore a11y_click_events_have_key_events, a11y_no_static_element_interactions -->
    <svg class="lanes" width={fullWidth} {height} onclick={seek}>
      {#each bands.shown as { disturbance, from, to }, i (i)}
        {const shade = $derived(shadeOf(disturbance.peer))}
        {#if shade}<rect
            class="shade"
            style:fill={iconColor(disturbance.does)}
            x={x(from)}
            width={to - from}
            {...shade}
          />{/if}
      {/each}
      {#each labels as { place }, i (i)}<path class="line" d="M{x(place)} 0V{height}" />{/each}
      {#each scene.lanes as { peer, row: first } (peer)}<path
          class="line"
          d="M0 {first * row + 0.5}H{fullWidth}"
        />{/each}
      {#if contradicting}<path
          class="clash"
          d="M{x((contradicting.from + contradicting.to) / 2)} {yOf(contradicting)}V0"
        />{/if}
      <path class="thread" d={thread} />
      <g role="group" aria-label="Operations in the order of their start. The arrow keys move between them.">
        {#each bars as { bar, i } (bar.operation.transaction)}
          {const { operation, from, to, text } = $derived(bar)}
          {const y = $derived(yOf(bar))}
          <g
            class={[
              "bar",
              meaningOf(operation).writes ? "write" : "read",
              operation.outcome ?? "running",
              { wrong: isWrong(bar), odd: bar === contradicting, chosen: chosen === operation.transaction },
            ]}
            role="button"
            tabindex={i === tabStop ? 0 : -1}
            data-operation={operation.transaction}
            aria-label="{operationLabel(operation)}, {describeTicks(operation)}, {describeOrder(bar, isWrong(bar))}"
            aria-pressed={chosen === operation.transaction}
            onkeydown={(event) => onKey(event, bar)}
            onfocus={(event) => ((focused = i), show(event, bar))}
            onblur={() => (tooltip = null)}
            onpointerenter={(event) => show(event, bar)}
            onpointerleave={() => (tooltip = null)}
            onclick={(event) => (event.stopPropagation(), onpick(operation))}
          >
            {#if bar.open}<path
                class="tail"
                d="M{x(to)} {y + (BAR / 2) * em}H{x(Math.max(to + 14 * em, bar.point))}"
              />{/if}
            <path class="box" d={boxOf(bar)} />
            <text x={x(from) + 7 * em} y={y + 13.5 * em}>{truncateToWidth(text, to - from)}</text>
          </g>
        {/each}
      </g>
      {#each order as bar (bar.operation.transaction)}
        {const half = $derived((4 + 3 * String(bar.number).length) * em)}
        <g class="point" transform="translate({x(bar.point)} {yOf(bar) + (BAR + 2) * em})">
          <rect x={-half} y={-6.5 * em} width={2 * half} height={13 * em} rx={6.5 * em} /><text y={3.5 * em}>
            {bar.number}
          </text>
        </g>
      {/each}
      {@render now(height)}
    </svg>
    <div class="corner small" style:height="{top}px">
      {#if !run.node?.workload}<span
          data-picture-text
          style:top="{copyRowTop + 6 * em}px"
          title="Imagine that the key has only one copy, and that the operations run in the order of their numbers. This row shows the value of that copy."
        >
          one copy
        </span>{/if}
    </div>
    <!-- svelte-ignore a11y_click_events_have_key_events, a11y_no_static_element_interactions -->
    <svg class="head" width={fullWidth} height={top} onclick={seek}>
      <rect class="ground" width={fullWidth} height={top} />
      {#each labels as { tick, place, anchor }, i (i)}
        <path class="line" d="M{x(place)} {4 * em}V{top}" />
        <text class="tick" x={x(place) + (anchor === "start" ? 3 : -3) * em} y={14 * em} text-anchor={anchor}>
          {tick}
        </text>
      {/each}
      {#each bands.shown as { disturbance, text, row, from, to }, i (i)}
        {const start = $derived(Math.max(x(from), Math.min(scrollLeft, x(to) - 20 * em)))}
        {const y = $derived((TICKS + row * BAND) * em)}
        <g class="band" style:color={iconColor(disturbance.does)}>
          <title>{disturbance.says}</title>
          <rect x={x(from)} {y} width={Math.max(2, to - from)} height={(BAND - 3) * em} />
          <path d={iconPath(disturbance.does)} transform="translate({start + 9 * em} {y + 8 * em}) scale({0.6 * em})" />
          <text x={start + 18 * em} y={y + 12 * em}>{text}</text>
        </g>
      {/each}
      {#each copyValuesShown as { value, from, to }, i (i)}
        {#if isVisible(from, to)}
          {const start = $derived(Math.max(from, Math.min(scrollLeft, to)))}
          <g class={["held", { absent: value === null }]}>
            <rect x={x(from)} y={copyRowTop + 4 * em} width={Math.max(2, to - from)} height={BAR * em} />
            <text x={x(start) + 6 * em} y={copyRowTop + 18 * em}>
              {truncateToWidth(value ?? "no such key", to - start)}
            </text>
          </g>
        {/if}
      {/each}
      {#if contradicting}
        {const middle = $derived(x((contradicting.from + contradicting.to) / 2))}
        <path class="clash" d="M{middle} {copyRowTop + BAR * em}V{top}" />
        <g class="unequal" transform="translate({middle} {copyRowTop + (BAR + 4) * em})">
          <circle r={8 * em} /><text y={4.5 * em}>≠</text>
        </g>
      {/if}
      {@render now(top)}
    </svg>
  </div>
  {#if bands.more}
    <p class="small quiet">
      {plural(bands.more, "more fault or peer change", "more faults or peer changes")} at the same time {bands.more ===
      1
        ? "is"
        : "are"} hidden here. The timeline shows all of them.
    </p>
  {/if}
  {#if tooltip}
    {const { operation } = $derived(tooltip.bar)}
    <Tooltip
      x={tooltip.x}
      y={tooltip.y}
      width={frame!.clientWidth}
      title={operationLabel(operation)}
      text="{describeTicks(operation)}; {describeVotes(operation)}; {describeOrder(tooltip.bar, isWrong(tooltip.bar))}."
    />
  {/if}
</div>

<style>
  .frame {
    position: relative;
    display: flex;
    flex-direction: column;
    min-height: 0;
  }
  /* The header and the left column are sticky. */
  .diagram {
    display: grid;
    grid-template-columns: auto auto;
    overflow: auto;
  }
  .names,
  .corner {
    position: sticky;
    left: 0;
    z-index: 1;
    grid-column: 1;
    background: var(--surface);
    text-align: right;
    white-space: nowrap;
  }
  .names {
    grid-row: 2;
    padding-right: 0.5rem;
  }
  .names div {
    padding-top: 0.375rem;
  }
  .corner {
    top: 0;
    z-index: 3;
    grid-row: 1;
    color: var(--quiet);
  }
  .corner span {
    position: absolute;
    right: 0.5rem;
  }
  .lanes {
    grid-row: 2;
    grid-column: 2;
  }
  .head {
    position: sticky;
    top: 0;
    z-index: 2;
    grid-row: 1;
    grid-column: 2;
  }
  svg {
    display: block;
    cursor: crosshair;
  }
  text {
    fill: currentColor;
    font-size: var(--small);
  }
  .ground {
    fill: var(--surface);
  }
  .line {
    stroke: var(--line);
  }
  .tick {
    fill: var(--quiet);
  }
  .band rect {
    fill: currentColor;
    opacity: 0.2;
  }
  .shade {
    opacity: 0.07;
  }
  .band path {
    fill: none;
    stroke: currentColor;
    stroke-width: 2;
  }
  .bar {
    cursor: pointer;
    outline: none;
  }
  .bar text,
  .held text {
    fill: var(--text);
    font-family: var(--mono);
  }
  .box {
    fill: var(--sunk);
    stroke: var(--text);
    stroke-width: 1.5;
  }
  .read .box {
    fill: var(--surface);
    stroke: var(--reply);
  }
  .write.failure .box {
    fill: var(--sunk);
    stroke: var(--quiet);
    stroke-dasharray: 4 3;
  }
  .tail {
    stroke: var(--quiet);
    stroke-width: 2;
    stroke-dasharray: 2 3;
  }
  .bar:hover .box,
  .bar:focus-visible .box,
  .chosen .box {
    stroke-width: 3;
  }
  .bar:focus-visible .box {
    stroke: var(--focus);
  }
  .wrong .box {
    stroke: var(--failed);
    stroke-width: 2.5;
  }
  .bar.odd .box {
    fill: var(--failed);
    stroke: var(--failed);
    stroke-dasharray: none;
  }
  .bar.odd text {
    fill: var(--surface);
    font-weight: 700;
  }
  .thread {
    fill: none;
    stroke: var(--quiet);
    stroke-dasharray: 1 3;
  }
  .point {
    pointer-events: none;
  }
  .point rect {
    fill: var(--text);
    stroke: var(--surface);
  }
  .point text {
    fill: var(--surface);
    font-size: var(--small);
    font-weight: 700;
    text-anchor: middle;
  }
  .held rect {
    fill: var(--rim);
    stroke: var(--faint);
  }
  .absent rect {
    fill: none;
    stroke-dasharray: 3 3;
  }
  .clash {
    stroke: var(--failed);
    stroke-width: 2;
    stroke-dasharray: 4 3;
  }
  .unequal circle {
    fill: var(--failed);
  }
  .unequal text {
    fill: var(--surface);
    font-weight: 700;
    text-anchor: middle;
  }
  .veil {
    fill: var(--surface);
    opacity: 0.7;
    pointer-events: none;
  }
  .cursor {
    stroke: var(--accent);
    stroke-width: 2;
  }
  @media (max-width: 760px) {
    .frame {
      flex: none;
    }
  }
</style>
