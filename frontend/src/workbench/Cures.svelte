<script lang="ts">
  /** Buttons that end a wait of the store. One that can lose data says so, and asks again. */
  import type { Run } from "../run/run.svelte";
  import type { Cure } from "../wire";

  let { run, cures }: { run: Run; cures: readonly Cure[] } = $props();
  let asked: string | null = $state(null);
  const risky = $derived(cures.find(({ line }) => line === asked));

  function choose({ line, lines, risk }: Cure) {
    asked = risk && asked !== line ? line : null;
    if (asked !== null) return;
    // A story suggests the same lines, one by one.
    run.focus.suggestions = run.focus.suggestions.filter((one) => !cures[0]!.lines.includes(one.line));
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
      onclick={(event) => event.detail < 2 && choose(cure)}
    >
      {risky ? "Go on anyway" : cure.title}
    </button>
  {/each}
  {#if risky}<button class="small" onclick={() => (asked = null)}>Cancel</button>{/if}
</div>

<style>
  .cures {
    --gap: 0.25rem 0.5rem;
  }
</style>
