<script lang="ts">
  /** Draws a small version of one of the ring's symbols for the legend. */
  import FaultIcon from "../../ui/FaultIcon.svelte";
  import { DAMAGE_SIGNS } from "../keyMarks";
  import MarkGlyph from "../MarkGlyph.svelte";
  import PeerGlyph from "../PeerGlyph.svelte";
  import type { LegendSymbol, Shape } from "./entries";

  let { symbol }: { symbol: LegendSymbol } = $props();

  const TAG = "M-6-5H6a3 3 0 0 1 3 3V2a3 3 0 0 1-3 3H-6a3 3 0 0 1-3-3V-2a3 3 0 0 1 3-3z";
  const DOT = "M0-4A4 4 0 1 0 .01-4";
  const ARROW = "M-10 0H4m0-4 5 4-5 4z";
  const PATHS: Readonly<Record<Shape, string>> = {
    place: "M0-6 6 0 0 6-6 0z",
    way: "M-9 4Q0-6 9 4",
    newest: TAG,
    stale: TAG,
    missing: TAG,
    gone: `${TAG}M-6 0H6`,
    repair: ARROW,
    seats: "M-5-4A4 4 0 1 0-4.99-4M5-4A4 4 0 1 0 5.01-4",
    unknown: "M-9 0H9",
    keys: "M-5-4V4M0-4V4M5-4V4",
    lacking: "M0-6V6",
    "key-missing": `M0 0${DAMAGE_SIGNS["key-missing"]}`,
    "key-wrong": `M0 0${DAMAGE_SIGNS["key-wrong"]}`,
    "key-returned": `M0 0${DAMAGE_SIGNS["key-returned"]}`,
    "key-restored": `M0 0${DAMAGE_SIGNS["key-restored"]}`,
    positions: DOT,
    path: ARROW,
    pointers: ARROW,
    arrow: "M-10 0h4m3 0h4m3-4 5 4-5 4z",
    lost: "M-4-4 4 4M4-4-4 4",
    held: DOT,
    tear: "M-2-9 3-4-3 0 3 4-2 9",
  };
</script>

{#if "fault" in symbol}
  <FaultIcon does={symbol.fault} size={0.875} />
{:else}
  <svg viewBox="-11 -11 22 22" font-size="13" aria-hidden="true">
    {#if "peer" in symbol}
      <PeerGlyph appearance={symbol.peer} r={6} />
    {:else if "mark" in symbol}
      <MarkGlyph mark={symbol.mark} em={14} />
    {:else if "role" in symbol}
      <g class="message" style:color="var(--{symbol.role})"><path d="M-9 0H9" /><circle r="3" /></g>
    {:else}
      <path class={symbol.shape} d={PATHS[symbol.shape]} />
    {/if}
  </svg>
{/if}

<style>
  svg {
    flex: none;
    width: 1.375rem;
    height: 1.375rem;
  }
  path {
    fill: var(--fill, none);
    stroke: currentColor;
    stroke-width: 1.5;
  }
  circle {
    fill: currentColor;
  }
  .place,
  .newest,
  .repair,
  .positions,
  .path {
    --fill: var(--accent);
    color: var(--accent);
  }
  .way {
    color: color-mix(in srgb, var(--accent) 40%, var(--surface));
    stroke-width: 5;
  }
  .stale {
    --fill: var(--suspect-soft);
  }
  .stale,
  .missing,
  .lacking,
  .tear {
    color: var(--suspect);
  }
  .missing {
    stroke-dasharray: 3 2;
  }
  .lacking,
  .tear {
    stroke-width: 2.5;
  }
  .seats {
    --fill: var(--alive);
    color: var(--alive);
  }
  .keys {
    color: var(--faint);
  }
  .pointers,
  .arrow {
    --fill: currentColor;
  }
  .key-wrong,
  .key-returned {
    --fill: var(--failed-soft);
  }
  .key-restored {
    color: var(--alive);
  }
  .key-missing,
  .key-wrong,
  .key-returned,
  .lost {
    color: var(--failed);
  }
  .held {
    color: var(--query);
  }
</style>
