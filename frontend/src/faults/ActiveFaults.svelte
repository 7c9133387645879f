<script lang="ts">
  /** Lists the faults that are active at the time cursor, with buttons to end them. */
  import type { Run } from "../run/run.svelte";
  import FaultIcon from "../ui/FaultIcon.svelte";
  import type { FaultView } from "../wire";

  let { run }: { run: Run } = $props();

  const HEAL = "HEAL";
  /**
   * `HEAL` ends all faults at once. With several faults, it therefore gets one shared button instead of one per fault.
   */
  const hasSeveral = $derived(run.faults.length > 1);
  const duration = ({ since, until }: FaultView) => `since tick ${since}${until === null ? "" : `, until ${until}`}`;
</script>

{#snippet end(line: string, name: string, text: string)}
  <button
    disabled={run.disabledReason !== null}
    title={run.disabledReason ?? `AT ${run.cursor} ${line}`}
    aria-label={name}
    onclick={() => run.act(line)}
  >
    {text}
  </button>
{/snippet}

{#if run.faults.length}
  <section aria-label="Active faults">
    <h2>Active faults</h2>
    <ul>
      {#each run.faults as fault, i (i)}
        <li title={fault.line}>
          <FaultIcon does={fault.does} />
          <span class="sentence small">{fault.says}, <span class="quiet">{duration(fault)}</span></span>
          {#if fault.ends !== HEAL || !hasSeveral}{@render end(fault.ends, `End: ${fault.says}`, "End")}{/if}
        </li>
      {/each}
    </ul>
    {#if hasSeveral}{@render end(HEAL, "Heal: end all", "Heal: end all")}{/if}
  </section>
{/if}

<style>
  section {
    display: grid;
    gap: 0.375rem;
    flex: none;
    max-height: 9rem;
    margin: 0.5rem 0.75rem 0;
    overflow: auto;
    padding: 0.5rem;
    border-left: 3px solid var(--suspect);
    border-radius: 0.25rem;
    background: var(--sunk);
  }
  /* If all panels share one column, the others need the space. */
  :global(.left) > section {
    max-height: max(9rem, 33vh);
  }
  h2 {
    font-size: var(--small);
  }
  ul {
    display: grid;
    gap: 0.25rem;
  }
  li {
    display: grid;
    grid-template-columns: auto minmax(0, 1fr) auto;
    gap: 0.5rem;
    align-items: center;
    line-height: 1.3;
  }
  button {
    min-height: 1.5rem;
    padding: 0 0.5rem;
    font-size: var(--small);
  }
</style>
