<script lang="ts">
  /** Links the words of a result to the section of the manual that explains it. They keep their colour. */
  import type { Snippet } from "svelte";
  import ManualLink from "../ui/ManualLink.svelte";
  import { type Outcome, OUTCOMES } from "./runResult";

  let { outcome, children }: { outcome: Outcome; children: Snippet } = $props();
  const { word, section } = $derived(OUTCOMES[outcome]);
</script>

<span>
  <ManualLink page="reference/fault-tolerance.html#{section}" title="What “{word}” means" {children} />
</span>

<style>
  span :global(a) {
    color: inherit;
    text-decoration: underline dotted 0.0625em;
    text-underline-offset: 0.15em;
  }
  span :global(a:hover) {
    text-decoration-style: solid;
  }
</style>
