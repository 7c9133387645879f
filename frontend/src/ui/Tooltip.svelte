<script lang="ts">
  /** A tooltip beside the pixel position (`x`, `y`). It opens towards the middle of a container `width` pixels wide. */
  let { x, y, width, title, text }: { x: number; y: number; width: number; title: string; text: string } = $props();
  const right = $derived(x > width / 2);
</script>

<div
  class="tip raised small"
  role="presentation"
  style:left={right ? "auto" : `${x + 14}px`}
  style:right={right ? `${width - x + 14}px` : "auto"}
  style:top="{y + 10}px"
>
  <strong>{title}</strong>
  <div class="quiet">{text}</div>
</div>

<style>
  .tip {
    position: absolute;
    z-index: 20;
    max-width: 17rem;
    padding: 0.5rem 0.75rem;
    pointer-events: none;
  }
</style>
