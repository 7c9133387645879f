<script lang="ts">
  /** The result of a finished run. It is never cut off, because each sentence is needed. */
  import type { RunResult } from "../run/runResult";
  import Prose from "../ui/Prose.svelte";
  import Sentence from "../ui/Sentence.svelte";

  let { result }: { result: RunResult } = $props();
</script>

<div class="result">
  <p>
    <strong data-result><Sentence text={result.text} /></strong>
    <span data-detail><Sentence text={result.detail} /></span>
  </p>
  <p class="small">
    {#key result.advice}<span data-advice translate="yes"><Prose plain text={result.advice} /></span>{/key}
    <span data-tested><Sentence text={result.tested} /></span>
  </p>
</div>

<style>
  .result {
    grid-area: text;
    display: grid;
    gap: 0.125rem;
    padding-block: 0.125rem;
    line-height: 1.15;
    overflow-wrap: anywhere;
  }
  strong {
    margin-right: 0.125rem;
    font-size: 1rem;
  }
</style>
