<script lang="ts">
  /**
   * Draws a URL as a QR code, as wide as its parent. It is black on white in both themes, because some cameras cannot
   * read an inverted code.
   */
  import { encode } from "uqr";

  let { url }: { url: string } = $props();
  const { size, data } = $derived(encode(url, { ecc: "M", border: 4 }));
  const path = $derived(
    data.flatMap((row, y) => row.map((isDark, x) => (isDark ? `M${x} ${y}h1v1h-1z` : ""))).join(""),
  );
</script>

<svg viewBox="0 0 {size} {size}" role="img" aria-label="QR code of {url}" shape-rendering="crispEdges">
  <rect width={size} height={size} fill="#fff" />
  <path d={path} fill="#000" />
</svg>

<style>
  svg {
    display: block;
    width: 100%;
    border-radius: 3%;
  }
</style>
