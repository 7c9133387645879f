<script lang="ts">
  /** The names of the lanes, to the left of the track. A phone has no room for them. */
  import { scale } from "../../ui/theme.svelte";

  /** Each height is in SVG units. */
  let { lanes }: { lanes: readonly { name: string; height: number }[] } = $props();
</script>

<div class="small quiet" aria-hidden="true">
  {#each lanes as { name, height } (name)}
    <div data-picture-text style:line-height="{height * scale.value}px">{name}</div>
  {/each}
</div>

<style>
  .small {
    position: absolute;
    inset: 0 calc(100% + 0.5rem) auto auto;
    text-align: right;
    white-space: nowrap;
    pointer-events: none;
  }
</style>
