<script lang="ts">
  /** Shows the code coverage of a failure search: the lines that never ran, and the conditions that never varied. */
  import type { CodeCoverage } from "../wire";
  import { codeCounts, gapKind, gapLocation } from "./gapWords";

  let { code }: { code: CodeCoverage } = $props();
</script>

{#if code.gaps.length}
  <details class="small">
    <summary>{codeCounts(code)}</summary>
    <ul aria-label="Code that the search did not cover">
      {#each code.gaps as gap, i (i)}
        <li class="wrap"><span class="quiet">{gapLocation(gap)}, {gapKind(gap)}:</span> <code>{gap.text}</code></li>
      {/each}
    </ul>
  </details>
{:else if code.lines}
  <p class="quiet small">{codeCounts(code)}</p>
{/if}
