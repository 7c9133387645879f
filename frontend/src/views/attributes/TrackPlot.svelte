<script lang="ts">
  /** Plots one attribute over time. Each peer gets a coloured lane for text values, or a step line for numbers. */
  import { clip, groupBy, peersByValue, type Track, valueText } from "../../run/attributes";
  import type { Cursor } from "../../run/cursor.svelte";
  import { joinWords } from "../../run/phrasing";
  import type { Run } from "../../run/run.svelte";
  import { roundNumbers, shortNumber } from "../../ui/axis";
  import { hueColor, HUES } from "../../ui/hues";
  import { scale } from "../../ui/theme.svelte";
  import { zoomable } from "../../ui/zoom.svelte";
  import { stepPath, valueSpans } from "./trackShapes";

  let { run, track, time }: { run: Run; track: Track; time: Cursor } = $props();

  /** The margins around the plot, in pixels. */
  const [LEFT, RIGHT, TOP, BOTTOM] = [44, 16, 6, 22];
  /** The height of a lane that can hold text, and the maximum height of all lanes together, in pixels. */
  const [LANE, LANES] = [18, 288];
  /** The height of a plot of numbers, and the width of a character, in pixels. */
  const [PLOT, CHARACTER] = [64, 7.5];
  /** The caption lists at most this many values, and at most this many peers for each value. */
  const MAX_NAMED = 4;

  let outerWidth = $state(0);
  const width = $derived(outerWidth / scale.value);
  const inner = $derived(Math.max(1, width - LEFT - RIGHT));
  const { ticks, zoom } = $derived(time);
  const peers = $derived(run.model.live!.peers.length);
  const selected = $derived(run.selection?.type === "peer" ? run.selection.peer : null);
  const lane = $derived(Math.min(LANE, LANES / peers));
  const height = $derived(track.words.size ? peers * lane : PLOT);

  const rows = $derived(
    [...track.changes].map(([peer, changes]) => ({
      peer,
      spans: valueSpans(changes, Math.min(run.end, track.until)).filter(
        ({ from, to }) => to > zoom.from && from < zoom.to,
      ),
    })),
  );
  const spans = $derived(rows.flatMap(({ peer, spans }) => spans.map((span) => ({ ...span, top: (peer - 1) * lane }))));
  const least = $derived(spans.reduce((least, { value }) => Math.min(least, Number(value)), 0));
  const most = $derived(spans.reduce((most, { value }) => Math.max(most, Number(value)), 0) || 1);
  const x = (tick: number) => LEFT + Math.max(0, Math.min(1, zoom.shareOf(tick))) * inner;
  const tickAt = (pixels: number) => zoom.valueAt((pixels / scale.value - LEFT) / inner);
  const y = (value: number) => (height * (most - value)) / (most - least);

  /** The caption text, which lists the values at the cursor and the peers that have them, starting with the rarest. */
  const currentValues = $derived.by(() => {
    const groups = peersByValue(run.shown!, track.name, run.tracks).sort(([, a], [, b]) => a.length - b.length);
    const nameHolders = (holders: number[]) =>
      holders.length > MAX_NAMED
        ? `${holders.length} peers`
        : `${holders.length > 1 ? "peers" : "peer"} ${joinWords(holders)}`;
    const named = groups.slice(0, MAX_NAMED).map(([value, holders]) => `${clip(value, 24)} at ${nameHolders(holders)}`);
    return [...named, ...(groups.length > MAX_NAMED ? ["…"] : [])].join("; ");
  });

  function seek(event: MouseEvent & { currentTarget: Element }) {
    time.goToMark(Math.floor(tickAt(event.clientX - event.currentTarget.getBoundingClientRect().left)));
  }
</script>

<figure data-attribute={track.name}>
  <figcaption class="one-line" title={currentValues}>
    <strong data-picture-text>{track.name}</strong> <span class="quiet small">{currentValues}</span>
  </figcaption>
  <!-- svelte-ignore a11y_click_events_have_key_events (the page's arrow keys move the cursor) -->
  <div
    role="slider"
    tabindex="0"
    aria-label="{track.name} over time"
    aria-valuemin="0"
    aria-valuemax={ticks}
    aria-valuenow={time.tick}
    aria-valuetext="tick {time.tick}: {currentValues}"
    style:height="{(TOP + height + BOTTOM) * scale.value}px"
    bind:clientWidth={outerWidth}
    {@attach zoomable(zoom, tickAt, () => time.tick)}
    onclick={seek}
    onmousemove={(event) => event.buttons === 1 && seek(event)}
  >
    <svg viewBox="0 0 {width} {TOP + height + BOTTOM}" aria-hidden="true">
      <g transform="translate(0 {TOP})">
        {#each roundNumbers(zoom.from, zoom.to, (zoom.span * 70) / inner) as tick (tick)}
          <path class="grid" d="M{x(tick)} 0V{height + 4}" />
          <text x={x(tick)} y={height + 17} text-anchor="middle">{tick}</text>
        {/each}
        {#if track.words.size}
          {#each roundNumbers(1, peers, LANE / lane) as peer (peer)}
            <text
              class={{ selected: peer === selected }}
              x={LEFT - 8}
              y={(peer - 0.5) * lane}
              dy="0.3em"
              text-anchor="end"
            >
              {peer}
            </text>
          {/each}
          {#each groupBy(spans, ({ value }) => hueColor(track.words.get(valueText(value))!)) as [color, group] (color)}
            <path
              style:fill={color}
              d={group.map(({ from, to, top }) => `M${x(from)} ${top}H${x(to)}v${0.9 * lane}H${x(from)}z`).join("")}
            />
          {/each}
          {#each lane < LANE ? [] : spans.filter(({ from, to }) => x(to) - x(from) > 5 * CHARACTER) as { from, to, top, value }, i (i)}
            <text class="word" x={x(from) + 4} y={top + 12.5}>
              {clip(valueText(value), Math.floor((x(to) - x(from) - 6) / CHARACTER))}
            </text>
          {/each}
        {:else}
          {#each [least, most] as value (value)}
            <path class="grid" d="M{LEFT} {y(value)}h{inner}" />
            <text x={LEFT - 8} y={y(value)} dy="0.35em" text-anchor="end">{shortNumber(value)}</text>
          {/each}
          {#each rows.toSorted((a, b) => Number(a.peer === selected) - Number(b.peer === selected)) as { peer, spans } (peer)}
            <path class={["steps", { selected: peer === selected }]} d={stepPath(spans, x, y)}>
              <title>Peer {peer}</title>
            </path>
          {/each}
        {/if}
        {#if zoom.shows(time.tick)}<path class="cursor" d="M{x(time.tick + 0.5)} {-TOP}V{height + 4}" />{/if}
      </g>
    </svg>
  </div>
  {#if track.words.size && track.words.size <= HUES.length}
    <ul class="legend" aria-label="Values of {track.name}">
      {#each track.words as [word, index] (word)}<li>
          <i style:background={hueColor(index)}></i>{clip(word, 24)}
        </li>{/each}
    </ul>
  {/if}
  {#if track.until < run.end}<p class="quiet small">
      This attribute changes too often, so the plot stops at tick {track.until}. The table shows its value at any tick.
    </p>{/if}
</figure>

<style>
  div {
    cursor: ew-resize;
    touch-action: pan-y;
    user-select: none;
  }
  svg {
    display: block;
    width: 100%;
    height: 100%;
  }
  text {
    fill: var(--quiet);
    font-size: 13px;
  }
  text.selected {
    fill: var(--accent);
    font-weight: 700;
  }
  .word {
    fill: var(--on-accent);
  }
  .grid {
    stroke: var(--line);
  }
  .steps {
    fill: none;
    stroke: var(--alive);
    stroke-opacity: 0.6;
    stroke-width: 1.5;
  }
  .steps.selected {
    stroke: var(--text);
    stroke-opacity: 1;
    stroke-width: 3;
  }
  .cursor {
    stroke: var(--accent);
    stroke-width: 2;
  }
  i {
    width: 0.75rem;
    height: 0.75rem;
    border-radius: 0.125rem;
  }
</style>
