<script lang="ts">
  /**
   * A changing sentence that the browser is allowed to translate.
   *
   * Translation replaces text nodes, so Svelte would keep updating nodes that are no longer visible. A run's pages
   * therefore forbid translation, and this component creates a new element for each new sentence.
   */
  import WithCode from "./WithCode.svelte";

  let { text }: { text: string } = $props();
</script>

{#key text}<span translate="yes"><WithCode {text} /></span>{/key}
