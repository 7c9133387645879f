<script lang="ts">
  /** Draws the caption in the middle of the ring, and the reply lines from an operation's replicas. */
  import type { OperationView } from "../wire";
  import type { Caption } from "./caption";
  import type { CaptionLayout } from "./captionLayout";
  import type { ReplyLine } from "./connectors";
  import ReplyArrow from "./ReplyArrow.svelte";

  let {
    tone,
    layout,
    operation,
    lines,
    em,
  }: {
    tone: Caption["tone"];
    layout: CaptionLayout;
    operation: OperationView | null;
    lines: readonly ReplyLine[];
    em: number;
  } = $props();
</script>

<g class={tone} aria-hidden="true" data-caption={tone} data-operation={operation?.transaction}>
  {#each lines as reply, index (reply.peer)}<ReplyArrow {reply} {index} {em} />{/each}
  {#each layout.rows as { kind, text, size, x, y }, i (i)}
    <text class={kind} {x} {y} dy="0.35em" font-size={size}>{text}</text>{" "}
  {/each}
  {#each layout.seats as { peer, x, y, width }, i (i)}
    <g data-legend="seats" transform="translate({x} {y})">
      <circle class={{ taken: peer }} r={width / 2} />
      {#if peer}<text class="voter" dy="0.35em">{peer < 100 ? peer : "✓"}</text>{/if}
    </g>
  {/each}
</g>

<style>
  g {
    pointer-events: none;
  }
  g > :global([data-legend]) {
    pointer-events: auto;
  }
  text {
    fill: var(--text);
    font-weight: 600;
    text-anchor: middle;
    /* The outline keeps the text legible when messages pass behind it. */
    paint-order: stroke;
    stroke: var(--surface);
    stroke-linejoin: round;
    stroke-width: 0.4em;
  }
  .subject {
    fill: var(--accent);
  }
  .main {
    fill: var(--tone, var(--text));
    font-weight: 700;
  }
  .detail {
    fill: var(--quiet);
    font-weight: 400;
  }
  .warning {
    fill: var(--failed);
    font-weight: 400;
  }
  .good {
    --tone: var(--alive);
  }
  .doubtful {
    --tone: var(--suspect-text);
  }
  /* If the result is wrong, the replies that led to it are red instead of green. */
  .wrong {
    --alive: var(--failed);
  }
  .bad,
  .wrong {
    --tone: var(--failed);
  }
  circle {
    fill: var(--surface);
    stroke: var(--tone, var(--accent));
    stroke-width: 1.5;
    stroke-dasharray: 3 3;
  }
  .taken {
    fill: var(--alive);
    stroke: none;
  }
  .voter {
    fill: var(--surface);
    stroke: none;
  }
</style>
