<script lang="ts">
  /** Draws one peer as a disc. The shape alone shows the peer's status, so that nobody has to rely on the colour. */
  import type { PeerAppearance } from "../run/peers";
  import { TURN } from "./ringLayout";

  let { appearance, r, number = "" }: { appearance: PeerAppearance; r: number; number?: string | number } = $props();

  const halo = $derived(r * 1.2 + 1);
  const circumference = $derived(TURN * halo);
  const arm = $derived(r * 0.7);
  const slow = $derived((appearance.pace ?? 1) !== 1);
</script>

{#if appearance.suspicion > 0}
  <circle class="doubt-track" r={halo} />
  <circle
    class="doubt"
    r={halo}
    transform="rotate(-90)"
    stroke-dasharray="{Math.min(1, appearance.suspicion) * circumference} {circumference}"
  />
{/if}
{#if appearance.arc}
  {const { left, ticks } = $derived(appearance.arc)}
  {const radius = $derived(halo + (appearance.suspicion > 0 ? 4 : 0.5))}
  <g class="timer" data-timer={left} style:--tint={appearance.tint?.color}>
    <circle class="timer-track" r={radius} />
    <circle r={radius} pathLength={ticks} transform="rotate(-90)" stroke-dasharray="{left} {ticks}" />
  </g>
{/if}
<g class={[appearance.status, { faint: appearance.isFaded }]} style:--tint={appearance.tint?.color}>
  {#if appearance.status === "left"}
    <!-- A peer that has left has a gap in its outline, like an open door. -->
    <circle class="disc" {r} stroke-dasharray="{r * TURN * 0.8} {r * TURN * 0.2}" transform="rotate(36)" />
  {:else}
    <circle class={["disc", { slow }]} {r} />
    {#if slow && appearance.pace}
      <!-- The filled sector is the fraction of ticks in which the peer takes a turn. -->
      <path
        class="pace"
        d="M0 0V{-r}A{r} {r} 0 0 1 {r * Math.sin(TURN / appearance.pace)} {-r * Math.cos(TURN / appearance.pace)}Z"
      />
    {:else if slow}
      <path class="cross" d="M{-arm} {-0.5 * r}V{0.5 * r}M{arm} {-0.5 * r}V{0.5 * r}" />
    {/if}
  {/if}
  {#if appearance.status === "crashed" || appearance.status === "removed"}
    <path class="cross" d="M{-arm} {-arm}L{arm} {arm}M{arm} {-arm}L{-arm} {arm}" />
  {:else if appearance.status === "self"}
    <circle class="inner" r={r * (number ? 0.82 : 0.45)} />
  {/if}
  {#if number}<text dy="0.36em">{number}</text>{/if}
</g>

<style>
  g {
    --fill: var(--tint, var(--alive));
    --color: var(--surface);
  }
  .disc {
    fill: var(--fill);
    stroke: var(--edge, var(--surface));
    stroke-width: 1.5;
  }
  g:has(> .slow) {
    --fill: var(--alive-soft);
    --edge: var(--alive);
    --color: var(--text);
  }
  .pace {
    fill: color-mix(in srgb, var(--alive) 50%, var(--surface));
  }
  .waiting,
  .unlisted {
    --fill: var(--surface);
    --edge: var(--gone);
    --color: var(--quiet);
  }
  .joining {
    --fill: var(--alive-soft);
    --edge: var(--alive);
    --color: var(--text);
  }
  :is(.waiting, .unlisted, .joining) .disc {
    stroke-dasharray: 3 2.5;
  }
  .faint .disc {
    fill: color-mix(in srgb, var(--fill) 34%, var(--surface));
  }
  .faint.alive text {
    fill: var(--text);
    stroke: none;
  }
  .crashed {
    --fill: var(--failed-soft);
    --edge: var(--failed);
    --color: var(--failed);
  }
  .removed {
    --fill: var(--sunk);
    --edge: var(--gone);
    --color: var(--quiet);
  }
  .left {
    --fill: var(--surface);
    --edge: var(--left);
    --color: var(--left);
  }
  .leaving {
    --fill: var(--left);
  }
  .cross {
    fill: none;
    stroke: var(--edge);
    stroke-width: 1.75;
    stroke-linecap: round;
  }
  .inner {
    fill: none;
    stroke: var(--surface);
    stroke-width: 1.5;
  }
  text {
    fill: var(--color);
    font-size: 1em;
    font-weight: 700;
    text-anchor: middle;
    paint-order: stroke;
    stroke: var(--fill);
    stroke-width: 0.3em;
    stroke-linejoin: round;
  }
  .timer {
    fill: none;
    stroke: var(--fill);
    stroke-width: 3.5;
  }
  .timer-track {
    stroke-opacity: 0.16;
  }
  .doubt,
  .doubt-track {
    fill: none;
    stroke: var(--suspect);
    stroke-width: 3.5;
  }
  .doubt-track {
    stroke: var(--suspect-soft);
  }
</style>
