<script lang="ts">
  /** The timeline of a comparison. It has a mark for each event, because two runs may differ in any single event. */
  import type { Cursor } from "../../run/cursor.svelte";
  import { ZOOM_HINT } from "../../ui/zoom.svelte";
  import type { TimeAxis } from "./axis";
  import LaneNames from "./LaneNames.svelte";
  import { lanePaths, type LaneView, marksNear } from "./lanes";
  import Tip from "./Tip.svelte";
  import { MARGIN } from "./track";
  import Track from "./Track.svelte";

  let {
    lanes,
    time,
    since,
    axis,
  }: {
    lanes: readonly LaneView[];
    time: Cursor;
    /** The ticks from this one to the latest are highlighted. Null highlights nothing. */
    since: number | null;
    axis: TimeAxis;
  } = $props();

  /** The tooltip lists the marks within this distance of the pointer, in SVG units. */
  const HOVER_RADIUS = 5;
  /** The height of all lanes together, and of each lane on a phone, in SVG units. */
  const LANES_HEIGHT = 60;
  const PHONE_LANE_HEIGHT = 12;

  function findHovered(tick: number, width: number) {
    const reach = axis.tickAt(axis.shareOf(tick) + HOVER_RADIUS / (width - 2 * MARGIN)) - tick;
    return marksNear(lanes, tick, Math.max(1, reach));
  }
</script>

<Track {time} {since} {axis} lanesHeight={LANES_HEIGHT} phoneLanesHeight={lanes.length * PHONE_LANE_HEIGHT}>
  {#snippet children({ width, height, lanesHeight, isPhone, xOf }, hover)}
    {const laneHeight = $derived(lanesHeight / lanes.length)}
    {const hovered = $derived(hover === null ? [] : findHovered(hover, width))}
    {#if !isPhone}<LaneNames lanes={lanes.map(({ name }) => ({ name, height: laneHeight }))} />{/if}
    <svg viewBox="0 0 {width} {height}" aria-hidden="true">
      <defs>
        <pattern id="lossy" width="5" height="5" patternUnits="userSpaceOnUse" patternTransform="rotate(45)">
          <path d="M0 0V5" stroke="var(--failed)" stroke-width="2" />
        </pattern>
      </defs>
      {#each lanes as lane, i (lane.name)}
        <path class="base" d="M{MARGIN} {(i + 1) * laneHeight}H{width - MARGIN}" />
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
        {#each lanePaths( lane.marks.filter( ({ tick }) => time.zoom.shows(tick) ), (i + 0.5) * laneHeight, xOf ) as [shape, path] (shape)}<path
            class="marks {shape}"
            d={path}
          />{/each}
      {/each}
    </svg>
    {#if hover !== null && hovered.length}
      <Tip x={xOf(hover)}>
        {#each hovered as mark, i (i)}<p><strong>{mark.tick}</strong> {mark.text}</p>{/each}
        {#if hovered.length > 1}<p class="quiet">{ZOOM_HINT}</p>{/if}
      </Tip>
    {/if}
  {/snippet}
</Track>

<style>
  svg {
    position: absolute;
    inset: 0;
    width: 100%;
    height: 100%;
    pointer-events: none;
  }
  .base {
    stroke: var(--line);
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
</style>
