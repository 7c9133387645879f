<script lang="ts">
  /** The card of the selection, and sections that tell their state while they are folded. */
  import type { Snippet } from "svelte";
  import ActiveFaults from "../../faults/ActiveFaults.svelte";
  import FaultPalette from "../../faults/FaultPalette.svelte";
  import type { Headline } from "../../run/headline";
  import { operationsResult, propertiesResult, scoreOf } from "../../run/results";
  import type { Run } from "../../run/run.svelte";
  import Collapsible from "../../ui/Collapsible.svelte";
  import Grade from "./Grade.svelte";
  import OperationForm from "./OperationForm.svelte";
  import Operations from "./Operations.svelte";
  import Properties from "./Properties.svelte";
  import SelectionPanel from "./SelectionPanel.svelte";

  /** `source`: the section about the scenario or log. */
  let { run, source }: { run: Run; source: Snippet } = $props();

  /** A lower window has no room for the list of operations. */
  const isTall = innerHeight >= 800;
  const score = $derived(scoreOf(run.grade));
  const told = (result: Headline | null) => ({ summary: result?.text ?? "none yet", tone: result?.tone === "bad" ? "bad" : "quiet" });
</script>

{#snippet grade()}
  <Collapsible name={run.isReplay ? "log-grade" : "grade"} title="Grade" summary={score ? `${score.won} of ${score.max} points${run.inPast && score.open ? " by this tick" : ""}` : "not graded"} tone={score?.lost ? "bad" : "quiet"} folded={!run.isReplay}>
    <Grade {run} />
  </Collapsible>
{/snippet}

<div class="selected" data-fold="selected"><SelectionPanel {run} /></div>
<div class="sections">
  {#if run.isReplay}{@render grade()}{/if}
  {#if run.isSimulated}
    <ActiveFaults {run} />
    <Collapsible name="faults" title="Faults" summary="crash, slow down, split …" folded><FaultPalette {run} /></Collapsible>
  {/if}
  {#if !run.isReplay}
    <Collapsible name={run.node ? "node-properties" : "properties"} title="Properties" {...told(propertiesResult(run.verdicts))} folded={!run.node}>
      <Properties {run} />
    </Collapsible>
    {#if score || /^\s*(CRUD_TEST|SINGLE_FAILURE)/m.test(run.info!.scenario)}{@render grade()}{/if}
  {/if}
  {@render source()}
  {#if run.has.clients}
    <Collapsible name="operations" title="Operations" {...told(operationsResult(run.operations, run))} folded={!isTall}>
      {#if run.isSimulated}<OperationForm {run} />{/if}
      <Operations {run} />
    </Collapsible>
  {/if}
</div>

<style>
  div {
    position: relative;
    padding-inline: 1rem;
  }
  .selected {
    padding-block: 0.75rem;
    border-bottom: 1px solid var(--line);
  }
  .sections > :global(section:first-child) {
    border-top: 0;
  }
  /* They scroll separately, so that both stay visible. */
  @media (min-width: 761px) {
    div {
      overflow: auto;
    }
  }
</style>
