<script lang="ts" generics="P extends ChartPoint">
  /** A zoomable line chart. It shows counts per tick with a cursor if `time` is set, and measured points otherwise. */
  import { roundNumbers, shortNumber } from "./axis";
  import {
    bandPath,
    type ChartCurve,
    type ChartPoint,
    curveStyle,
    extentOf,
    linePath,
    pointsWithin,
    stairsPath,
  } from "./chartShapes";
  import { arrowStep } from "./keyboard";
  import { scale } from "./theme.svelte";
  import Tooltip from "./Tooltip.svelte";
  import { Zoom, ZOOM_HINT, zoomable } from "./zoom.svelte";

  let {
    title,
    curves,
    xTitle = "",
    legendTitle = "",
    categories,
    format = shortNumber,
    time,
    onpick,
  }: {
    title: string;
    curves: readonly ChartCurve<P>[];
    xTitle?: string;
    /** The title of the legend, such as the setting whose values name the curves. */
    legendTitle?: string | undefined;
    /** Labels for a categorical x axis. A point's `x` is then an index into this list. */
    categories?: readonly string[] | undefined;
    /** Formats a y value for display. */
    format?: (y: number) => string;
    /** If set, the x axis shows the ticks of a run, and the chart shares that run's cursor and zoom. */
    time?: { readonly tick: number; readonly zoom: Zoom; goToMark(tick: number): void };
    /** Called when the user clicks a point or dot, or presses Enter on it. `curve` is the index of its curve. */
    onpick?: (curve: number, point: P) => void;
  } = $props();

  /** In pixels: three margins, a character's width, the offset between curves at the same x, and the hover radius. */
  const [LEFT, RIGHT, TOP, CHARACTER, DODGE, REACH] = [52, 18, 8, 8, 7, 24];
  const id = $props.id();
  let outerWidth = $state(0);
  let outerHeight = $state(0);
  let pointedTick: number | null = $state(null);
  /** The index in `targets` of the highlighted point, or -1 if there is none. */
  let pointed = $state(-1);

  const width = $derived(outerWidth / scale.value);
  const height = $derived(outerHeight / scale.value);
  const inner = $derived(Math.max(1, width - LEFT - RIGHT));
  const bottom = $derived(Math.max(TOP + 1, height - (xTitle ? 40 : 22)));

  /** Everything that the user can hover over: first the points of all curves, and then their dots. */
  const targets = $derived(
    time
      ? []
      : (["points", "dots"] as const).flatMap((kind) =>
          curves.flatMap((series, curve) => (series[kind] ?? []).map((point) => ({ curve, point, kind }))),
        ),
  );
  const xs = $derived(
    categories ? [...categories.keys()] : [...new Set(targets.map(({ point }) => point.x))].sort((a, b) => a - b),
  );
  const ownZoom = new Zoom(() => {
    const [least = 0, most = 0] = [xs[0], xs.at(-1)];
    const margin = categories || least === most ? 0.5 : (most - least) / 12;
    return [least - margin, most + margin];
  });
  const zoom = $derived(time?.zoom ?? ownZoom);
  const visible = $derived(curves.map(({ points }) => pointsWithin(points, zoom.from, zoom.to)));
  const [least, most] = $derived.by(() => {
    const measured = targets.flatMap(({ point: { x, y, low, high } }) =>
      zoom.shows(x) ? [y, low ?? y, high ?? y] : [],
    );
    const [least, most] = extentOf([0, ...(time ? visible.flat().map(({ y }) => y) : measured)]);
    return [least, most > least ? most + (most - least) / 20 : 1];
  });

  const x = (value: number) => LEFT + zoom.shareOf(value) * inner;
  const xIn = (curve: number) => (value: number) => x(value) + (curve - (curves.length - 1) / 2) * DODGE;
  const y = (value: number) => bottom - ((value - least) / (most - least)) * (bottom - TOP);
  const valueAt = (pixels: number) => zoom.valueAt((pixels / scale.value - LEFT) / inner);
  const xText = (value: number) => categories?.[value] ?? String(value);
  /** The x values to label: round tick numbers on a time axis, or else the measured values whose labels fit. */
  const xLabels = $derived.by(() => {
    if (time) return roundNumbers(zoom.from, zoom.to, (zoom.span * 70) / inner);
    const fits = (a: number, b: number) => x(b) - x(a) > ((xText(a) + xText(b)).length / 2 + 1) * CHARACTER;
    return xs
      .filter((value) => zoom.shows(value))
      .reduce<number[]>((kept, value) => (!kept.length || fits(kept.at(-1)!, value) ? [...kept, value] : kept), []);
  });

  const tick = $derived(pointedTick ?? time?.tick ?? 0);
  const countOf = ({ points }: ChartCurve) =>
    (tick <= (points.at(-1)?.x ?? -1) && points.findLast(({ x }) => x <= tick)?.y.toLocaleString("en")) || "–";
  const target = $derived(targets[pointed]);
  const tip = $derived.by(() => {
    if (!target) return null;
    const { x: at, y: value, low, high, label } = target.point;
    const interval = low == null || high == null ? "" : ` (${format(low)} to ${format(high)})`;
    const text = [
      `${xTitle} ${xText(at)}`,
      curves.length > 1 && `${legendTitle} ${curves[target.curve]!.name}`.trim(),
      label,
    ]
      .filter(Boolean)
      .join(", ");
    return { title: format(value) + interval, text, x: xIn(target.curve)(at), y: y(value) };
  });

  function point(event: MouseEvent & { currentTarget: Element }) {
    const box = event.currentTarget.getBoundingClientRect();
    const [left, top] = [event.clientX - box.left, event.clientY - box.top];
    if (time) pointedTick = Math.round(Math.max(zoom.from, Math.min(zoom.to, valueAt(left))));
    // A point gets a head start of about its radius, so that it is chosen over the dots that it covers.
    const distances = targets.map(
      ({ curve, point, kind }) =>
        Math.hypot(xIn(curve)(point.x) - left / scale.value, y(point.y) - top / scale.value) -
        (kind === "points" ? 4 : 0),
    );
    pointed = distances.indexOf(Math.min(REACH, extentOf(distances)[0]));
  }

  function pick() {
    if (target) onpick?.(target.curve, target.point);
    else time?.goToMark(tick);
  }

  function key(event: KeyboardEvent) {
    const step = arrowStep(event);
    if (!targets.length || !(step || event.key === "Enter")) return;
    event.preventDefault();
    if (!step) return pick();
    pointed = Math.max(0, Math.min(targets.length - 1, pointed + step));
    zoom.reveal(target!.point.x);
  }

  const leave = () => ([pointedTick, pointed] = [null, -1]);
</script>

<figure data-chart={title}>
  <figcaption class="apart">
    <strong data-picture-text>{title}</strong>
    <ul class="legend">
      {#if pointedTick !== null}<li>tick {tick}</li>{/if}
      {#if legendTitle && curves.length > 1}<li data-picture-text>{legendTitle}</li>{/if}
      {#each time || curves.length > 1 ? curves : [] as curve, i (i)}
        <li>
          <svg viewBox="0 0 20 10" aria-hidden="true" style={curveStyle(curve, i)}>
            {#if curve.dots && !curve.points.length}<circle cx="14" cy="5" r="4.5" />{:else}<path
                class="line"
                d="M0 5H20"
              />{/if}
          </svg>
          <span class="wrap" data-picture-text>{curve.name}</span>
          {#if time}<b>{countOf(curve)}</b>{/if}
        </li>
      {/each}
      {#if ownZoom.isZoomed}<li><button class="link" onclick={() => zoom.reset()}>Show all</button></li>{/if}
    </ul>
  </figcaption>
  <!-- svelte-ignore a11y_no_noninteractive_tabindex, a11y_no_noninteractive_element_interactions -->
  <div
    class={["drawing", { clickable: time || (target && onpick) }]}
    role="application"
    tabindex="0"
    aria-label="{title}. Arrow keys move {time ? 'the cursor' : 'from point to point'}{onpick
      ? ', Enter opens a point'
      : ''}. {ZOOM_HINT}"
    bind:clientWidth={outerWidth}
    bind:clientHeight={outerHeight}
    onpointermove={point}
    onpointerleave={leave}
    onblur={leave}
    onclick={(event) => (point(event), pick(), leave())}
    onkeydown={key}
    {@attach zoomable(zoom, valueAt, () => target?.point.x ?? time?.tick ?? zoom.valueAt(0.5))}
  >
    {#if width}
      <svg viewBox="0 0 {width} {height}" aria-hidden="true">
        <clipPath {id}><rect x={LEFT} width={inner} height={bottom + 6} /></clipPath>
        {#each roundNumbers(least, most, (most - least) * Math.min(0.38, 28 / (bottom - TOP)), time ? 1 : 0) as value (value)}
          <path class={["grid", { zero: !value }]} d="M{LEFT} {y(value)}h{inner}" />
          <text x={LEFT - 6} y={y(value)} dy="0.35em" text-anchor="end">{format(value)}</text>
        {/each}
        {#each xLabels as value (value)}<text class="x" x={x(value)} y={bottom + 18} text-anchor="middle">
            {xText(value)}
          </text>{/each}
        <text x={LEFT + inner / 2} y={height - 4} text-anchor="middle">{xTitle}</text>
        <g clip-path="url(#{id})">
          {#each curves as curve, i (i)}
            {const [points, at] = $derived([visible[i]!, xIn(i)])}
            <g style={curveStyle(curve, i)}>
              {#if time}
                <path class="line" d={stairsPath(points, x, y)} />
              {:else}
                {#if !categories}<path class="band" d={bandPath(points, at, y)} /><path
                    class="line"
                    d={linePath(points, at, y)}
                  />{/if}
                <path class="dots" d={curve.dots?.map((dot) => `M${at(dot.x)} ${y(dot.y)}h0`).join("")} />
                {#each points as vertex, j (j)}
                  <path
                    class="interval"
                    d="M{at(vertex.x) - 3} {y(vertex.low ?? vertex.y)}h6h-3V{y(vertex.high ?? vertex.y)}h-3h6"
                  />
                  <circle data-point cx={at(vertex.x)} cy={y(vertex.y)} r="4.5" />
                {/each}
              {/if}
            </g>
          {/each}
          {#if pointedTick !== null}<path class="grid zero" d="M{x(pointedTick)} 0V{bottom}" />{/if}
          {#if time}<path class="cursor" d="M{x(time.tick)} 0V{bottom}" />{/if}
        </g>
        {#if tip}<circle class="cursor" cx={tip.x} cy={tip.y} r="8" />{/if}
      </svg>
    {/if}
    <div aria-live="polite">
      {#if tip}<Tooltip {...tip} x={tip.x * scale.value} y={tip.y * scale.value} width={outerWidth} />{/if}
    </div>
  </div>
</figure>

<style>
  figure {
    display: grid;
    grid-template: auto minmax(6rem, 1fr) / minmax(0, 1fr);
    gap: 0.25rem;
    min-width: 0;
  }
  figure:has([data-point]) {
    min-height: 11rem;
  }
  figcaption {
    --gap: 0 1rem;
  }
  .legend svg {
    flex: none;
    width: 1.25rem;
  }
  b {
    min-width: 2ch;
    color: var(--text);
    font-weight: 600;
  }
  .drawing {
    position: relative;
    touch-action: pan-y;
    user-select: none;
  }
  .drawing > svg {
    position: absolute;
    width: 100%;
    height: 100%;
  }
  .clickable {
    cursor: pointer;
  }
  text {
    fill: var(--quiet);
    font-size: 13.1px; /* This stays at least 13px even if the SVG is scaled down by a fraction of a pixel. */
  }
  path {
    fill: none;
    stroke: currentColor;
  }
  .grid {
    stroke: var(--line);
  }
  .zero {
    stroke: var(--line-strong);
  }
  .line {
    stroke-width: 1.75;
    stroke-dasharray: var(--dashes);
    stroke-linejoin: round;
  }
  .band {
    fill: currentColor;
    stroke: none;
    opacity: 0.12;
  }
  .interval {
    stroke-width: 1.5;
  }
  .dots {
    stroke-width: 5;
    stroke-linecap: round;
    opacity: 0.35;
  }
  circle {
    fill: currentColor;
    stroke: var(--surface);
  }
  .cursor {
    fill: none;
    stroke: var(--accent);
    stroke-width: 2;
  }
</style>
