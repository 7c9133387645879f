<script lang="ts">
  /** A tooltip above the timeline's track, as near to the position `x` in SVG units as the track allows. */
  import type { Snippet } from "svelte";
  import { scale } from "../../ui/theme.svelte";

  let { x, children }: { x: number; children: Snippet } = $props();
</script>

<div class="tip raised stack small" style:left="clamp(0px, {x * scale.value}px - 9.5rem, 100% - 19rem)">
  {@render children()}
</div>

<style>
  .tip {
    --gap: 0.25rem;
    position: absolute;
    bottom: 100%;
    z-index: 20;
    width: 19rem;
    padding: 0.5rem 0.75rem;
    overflow-wrap: anywhere;
    pointer-events: none;
  }
</style>
