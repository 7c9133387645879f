<script lang="ts">
  /**
   * Buttons for the suggested fixes (`cures`) of a store that is blocked and waits for the user.
   *
   * A fix that can lose data first shows its risk, and needs a confirmation.
   */
  import type { Run } from "../run/run.svelte";
  import type { Cure } from "../wire";

  let { run, cures }: { run: Run; cures: readonly Cure[] } = $props();
  /** The `line` of the risky fix that waits for confirmation, or null. */
  let lineToConfirm: string | null = $state(null);
  const risky = $derived(cures.find(({ line }) => line === lineToConfirm));

  function choose(cure: Cure) {
    if (cure.risk) lineToConfirm = cure === risky ? null : cure.line;
    else apply(cure);
  }

  function apply({ lines }: Cure) {
    lineToConfirm = null;
    // A story may suggest the same actions one at a time. Remove those suggestions, since they are no longer needed.
    run.focus.suggestions = run.focus.suggestions.filter((suggestion) => !cures[0]!.lines.includes(suggestion.line));
    void run.act(lines);
  }
</script>

<div class="cures" data-cures>
  {#each cures as cure (cure.line)}
    <button
      class={["small", { primary: !cure.risk }]}
      title={cure.lines.map((line) => `AT ${run.cursor} ${line}`).join("\n")}
      aria-expanded={cure.risk ? cure === risky : undefined}
      onclick={() => choose(cure)}
    >
      {cure.title}
    </button>
  {/each}
  {#if risky}
    <div class="raised row confirmation">
      <p role="alert">{risky.risk}</p>
      <button class="small" onclick={() => apply(risky)}>Continue anyway</button>
      <button class="small" onclick={() => (lineToConfirm = null)}>Cancel</button>
    </div>
  {/if}
</div>

<style>
  .cures {
    display: flex;
    gap: 0.25rem;
  }
  .cures > button {
    min-height: 1.625rem;
    padding-block: 0;
    line-height: 1.1;
    white-space: normal;
  }
  /* The question opens below the banner, which keeps its height. */
  .confirmation {
    position: absolute;
    inset: 100% 0.5rem auto auto;
    max-width: min(28rem, 100% - 1rem);
    padding: 0.75rem;
  }
  p {
    flex-basis: 100%;
  }
</style>
