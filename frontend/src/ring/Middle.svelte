<script lang="ts">
  /** Draws the caption in the middle of the ring, and the reply lines from an operation's replicas. */
  import type { OperationView } from "../wire";
  import type { Caption } from "./caption";
  import type { ReplyLine } from "./connectors";
  import ReplyArrow from "./ReplyArrow.svelte";
  import type { RingGeometry } from "./ringLayout";
  import { fitText } from "./textWidth";

  let {
    caption: fullCaption,
    operation,
    lines,
    frame,
  }: {
    caption: Caption;
    operation: OperationView | null;
    lines: readonly ReplyLine[];
    frame: RingGeometry;
  } = $props();

  const em = $derived(frame.em);
  /** The free width between the discs, in pixels. If it is very small, the caption omits its subject and details. */
  const inside = $derived(2 * (frame.radius - frame.disc));
  const isTight = $derived(inside < 9.5 * em);
  const maxWidth = $derived(isTight ? Math.max(6.5 * em, inside) : Math.max(10.5 * em, 1.7 * frame.rim));
  /** A detail that is too long is broken at its commas, so that no number is cut off. */
  const details = $derived(
    fullCaption.details.flatMap((detail) =>
      fitText(detail, maxWidth, em).text === detail ? detail : detail.split(/(?<=,) /),
    ),
  );
  const caption = $derived(isTight ? { ...fullCaption, subject: "", details: [] } : { ...fullCaption, details });
  const mainFontSize = $derived(Math.max(1.25 * em, Math.min(2 * em, frame.radius / 7)));
  /** The height of the row of circles that shows the quorum, in pixels. It is 0 if that row is not drawn. */
  const seatRow = $derived(caption.seats.length && frame.radius > 6.75 * em ? 2.2 * em : 0);
  const top = $derived(
    -((isTight ? 2.6 : 1.3) * em + 1.3 * mainFontSize + seatRow + 1.25 * em * caption.details.length) / 2,
  );
  const belowMain = $derived(top + 1.3 * em + 1.3 * mainFontSize);
</script>

{#snippet row(words: string, y: number, kind: string, maxFontSize = em)}
  {@const { text, size } = fitText(words, maxWidth, maxFontSize, kind !== "detail")}
  <text class={kind} {y} dy="0.35em" font-size={size}>{text}</text>
{/snippet}

<g class={caption.tone} aria-hidden="true" data-caption={caption.tone} data-operation={operation?.transaction}>
  {#each lines as reply, index (reply.peer)}<ReplyArrow {reply} {index} {em} />{/each}
  <g transform="translate({frame.cx} {frame.cy})">
    {@render row(caption.subject, top + 0.65 * em, "subject", 1.1 * em)}
    {@render row(caption.main, belowMain - 0.65 * mainFontSize, "main", mainFontSize)}
    {#each seatRow ? caption.seats : [] as peer, i (i)}
      <g
        data-legend="seats"
        transform="translate({(i - (caption.seats.length - 1) / 2) * 2.1 * em} {belowMain + 1.05 * em})"
      >
        <circle class:taken={peer} r={0.85 * em} />
        {#if peer}<text class="voter" dy="0.35em">{peer < 100 ? peer : "✓"}</text>{/if}
      </g>
    {/each}
    {#each caption.details as detail, i (i)}
      {@render row(detail, belowMain + seatRow + (i + 0.5) * 1.25 * em, "detail")}
    {/each}
  </g>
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
