<script lang="ts">
  /**
   * Buttons for the suggested fixes (`cures`) of a store that is blocked and waits for the user.
   *
   * A fix that can lose data first shows its risk, and needs a second click as confirmation.
   */
  import type { Run } from "../run/run.svelte";
  import type { Cure } from "../wire";
  import { isRepeatedClick } from "./shortcuts";

  let { run, cures }: { run: Run; cures: readonly Cure[] } = $props();
  /** The `line` of the risky fix that waits for confirmation, or null. */
  let lineToConfirm: string | null = $state(null);
  const risky = $derived(cures.find(({ line }) => line === lineToConfirm));

  function choose({ line, lines, risk }: Cure) {
    lineToConfirm = risk && lineToConfirm !== line ? line : null;
    if (lineToConfirm !== null) return;
    // A story may suggest the same actions one at a time. Remove those suggestions, since they are no longer needed.
    run.focus.suggestions = run.focus.suggestions.filter((suggestion) => !cures[0]!.lines.includes(suggestion.line));
    void run.act(lines);
  }
</script>

<div class="row cures" data-cures>
  {#if risky}<span role="alert">{risky.risk}</span>{/if}
  {#each risky ? [risky] : cures as cure (cure.line)}
    <button
      class="small"
      class:primary={!cure.risk}
      title={cure.lines.map((line) => `AT ${run.cursor} ${line}`).join("\n")}
      onclick={(event) => !isRepeatedClick(event) && choose(cure)}
    >
      {risky ? "Continue anyway" : cure.title}
    </button>
  {/each}
  {#if risky}<button class="small" onclick={() => (lineToConfirm = null)}>Cancel</button>{/if}
</div>

<style>
  .cures {
    --gap: 0.25rem 0.5rem;
  }
  /* Stacked buttons leave more width for the headline. */
  @media (min-width: 761px) and (max-width: 1200px) {
    .cures:not(:has([role="alert"])) {
      display: grid;
      gap: 0.125rem;
    }
    button {
      min-height: 1.5rem;
      padding-block: 0;
    }
    button:only-child {
      max-width: 11rem;
      line-height: 1.2;
      white-space: normal;
    }
  }
</style>
