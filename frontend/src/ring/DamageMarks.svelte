<script lang="ts">
  /** Draws the marks of damaged and restored keys on the circle of keys. `em` is the ring's font size in pixels. */
  import { DAMAGE_SIGNS, type DamageGroup, type KeyLocator } from "./keyMarks";

  let { groups, locate, em }: { groups: readonly DamageGroup[]; locate: KeyLocator; em: number } = $props();

  /** The signs are made for a font size of 13 pixels. */
  const scale = $derived(em / 13);

  function pathOf({ shape, positions }: DamageGroup): string {
    const points = positions.map(locate);
    return points
      .map(({ x, y }) => `M${(x / scale).toFixed(1)} ${(y / scale).toFixed(1)}${DAMAGE_SIGNS[shape]}`)
      .join("");
  }
</script>

<g aria-hidden="true" transform="scale({scale})">
  {#each groups as group, i (i)}<path class={group.shape} data-damage={group.shape} d={pathOf(group)} />{/each}
</g>

<style>
  path {
    fill: none;
    stroke: var(--failed);
    stroke-width: 1.75;
    stroke-linecap: round;
    stroke-linejoin: round;
  }
  .key-wrong,
  .key-returned {
    fill: var(--failed-soft);
  }
  .key-restored {
    stroke: var(--alive);
  }
</style>
