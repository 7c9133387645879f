<script lang="ts">
  /** A link that opens the manual in a new tab. A saved page has no manual, so there it is plain text. */
  import type { Snippet } from "svelte";
  import { HAS_MANUAL, ROOT } from "../routing/routes";

  /** `page` is an address below the manual's folder `docs`, such as "reference/nodes.html". */
  let { page, title, children }: { page: string; title?: string; children: Snippet } = $props();
</script>

{#if HAS_MANUAL}<a href="{ROOT}/manual/docs/{page}" target="_blank" {title}>{@render children()}</a>
{:else}{@render children()}{/if}
