<script lang="ts">
  /** Draws the words that explain the marks of the ring. `em` is the ring's font size in pixels. */
  import type { PlacedLabel } from "./labelPlacement";
  import { LINE } from "./ringLayout";

  let { labels, em }: { labels: readonly PlacedLabel[]; em: number } = $props();
</script>

<g aria-hidden="true">
  {#each labels as { name, lines, tone, isUrgent, x, y, leader }, i (i)}
    <g class={[tone, { urgent: isUrgent }]}>
      {#if leader}<path d="M{leader.from.x} {leader.from.y}L{leader.to.x} {leader.to.y}" />{/if}
      <text data-label={name} y={y - ((lines.length - 1) * LINE * em) / 2}>
        {#each lines as line, row (row)}<tspan {x} dy="{row ? LINE : 0.35}em">{row ? ` ${line}` : line}</tspan>{/each}
      </text>
    </g>
  {/each}
</g>

<style>
  g {
    pointer-events: none;
  }
  path {
    stroke: currentColor;
    stroke-opacity: 0.6;
  }
  text {
    fill: currentColor;
    text-anchor: middle;
    paint-order: stroke;
    stroke: var(--surface);
    stroke-width: 0.3em;
    stroke-linejoin: round;
  }
  .urgent {
    font-weight: 600;
  }
  .quiet {
    color: var(--quiet);
  }
  .accent {
    color: var(--accent);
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
</style>
