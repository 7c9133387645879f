<script lang="ts">
  /**
   * A changing sentence that a browser may translate. A translation replaces text nodes, which the page would go on
   * updating unseen. So the pages of a run forbid translation, and each new sentence here is a new element.
   */
  let { text }: { text: string } = $props();
</script>

{#key text}<span translate="yes">{text}</span>{/key}
