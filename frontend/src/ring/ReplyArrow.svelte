<script lang="ts">
  /** Draws one reply. Only a reply that has arrived in time gets an arrow head; the others stop on their way. */
  import type { ReplyLine } from "./connectors";
  import MarkGlyph from "./MarkGlyph.svelte";
  import { isStopped, stopOf, voteMark } from "./peerMarks";

  let { reply, index, em, width = 2 }: { reply: ReplyLine; index: number; em: number; width?: number } = $props();

  const { peer, vote, delivery, line } = $derived(reply);
  const mark = $derived(voteMark(vote));
  const stop = $derived(stopOf(index));
</script>

<g
  style:color={delivery === "unknown" ? "var(--quiet)" : mark.color}
  data-legend={delivery === "unknown" ? delivery : mark.legend}
>
  <path
    class="line {delivery}"
    d={isStopped(delivery) ? line.pathFrom(stop) : line.path}
    stroke-width={width}
    style:--width="{width}px"
    data-reply={peer}
    data-state={vote}
    data-delivery={delivery}
  />
  {#if delivery === "arrived"}
    <path class="head" data-arrow-head={peer} d={line.head(0.7 * em)} />
  {:else if isStopped(delivery)}
    {const { x, y } = $derived(line.at(stop))}
    <g transform="translate({x} {y})" data-stop={delivery}><MarkGlyph {mark} {em} /></g>
  {/if}
</g>

<style>
  .line {
    fill: none;
    stroke: currentColor;
    stroke-linecap: round;
  }
  .head {
    fill: currentColor;
  }
  .unsent {
    stroke-dasharray: 0.1px calc(3 * var(--width));
  }
  .lost,
  .late,
  .ignored {
    stroke-dasharray: calc(3 * var(--width));
  }
</style>
