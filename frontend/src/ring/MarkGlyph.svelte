<script lang="ts">
  /** Draws one small round mark with a text or an icon in it. `em` is the ring's font size in pixels. */
  import type { PeerMark } from "./peerMarks";

  let { mark, em }: { mark: PeerMark; em: number } = $props();
</script>

<g class={{ filled: mark.filled }} style:--color={mark.color}>
  <circle r={(mark.text.length > 2 ? 1 : 0.66) * em} />
  {#if mark.text}<text dy="0.36em">{mark.text}</text>{:else}<path d={mark.sign} transform="scale({0.05 * em})" />{/if}
</g>

<style>
  circle {
    fill: var(--surface);
    stroke: var(--color);
    stroke-width: 1.25;
  }
  path {
    fill: none;
    stroke: var(--color);
    stroke-width: 2.75;
    stroke-linecap: round;
    stroke-linejoin: round;
  }
  text {
    fill: var(--color);
    font-size: max(13px, 0.82em);
    font-weight: 700;
    text-anchor: middle;
  }
  .filled circle {
    fill: var(--color);
    stroke: var(--surface);
  }
  .filled text {
    fill: var(--on-accent);
  }
  .filled path {
    stroke: var(--on-accent);
  }
</style>
