<script lang="ts">
  /** How much of a node's code a search has reached, and what it has left out. */
  import type { CodeCoverage } from "../wire";
  import { codeCounts, gapKind, gapPlace } from "./gapWords";

  let { code }: { code: CodeCoverage } = $props();
</script>

{#if code.gaps.length}
  <details class="small">
    <summary>{codeCounts(code)}</summary>
    <ul aria-label="What the search has left out">
      {#each code.gaps as gap, i (i)}
        <li class="wrap"><span class="quiet">{gapPlace(gap)}, {gapKind(gap)}:</span> <code>{gap.text}</code></li>
      {/each}
    </ul>
  </details>
{:else if code.lines}
  <p class="quiet small">{codeCounts(code)}</p>
{/if}
