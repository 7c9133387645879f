<script lang="ts">
  /** Tools of a run: inject faults and operations, or edit the scenario. */
  import { untrack } from "svelte";
  import { draftOf } from "../../editor/draft.svelte";
  import ScenarioEditor from "../../editor/ScenarioEditor.svelte";
  import Tabs from "../../ui/Tabs.svelte";
  import type { Run } from "../../run/run.svelte";
  import OperationForm from "./OperationForm.svelte";
  import FaultPalette from "../../faults/FaultPalette.svelte";
  import { palette } from "../../faults/palette.svelte";
  import ScenarioPanel from "./ScenarioPanel.svelte";

  let { run }: { run: Run } = $props();

  const STORAGE_KEY = "tools";
  let wanted = $state(localStorage.getItem(STORAGE_KEY) ?? "faults");
  const tool = $derived(wanted === "store" && !run.has.clients ? "faults" : wanted);

  // The draft follows the run even while it is hidden, so that new lines can be highlighted.
  const draft = untrack(() => draftOf(run.info!));
  $effect(() => draft.follow(run.info!.conf));

  const injected = $derived(run.info!.actions.length);
  const tabs = $derived([
    ["faults", "Faults"],
    ...(run.has.clients ? [["store", "Operations"] as const] : []),
    ["scenario", injected ? `Scenario +${injected}` : "Scenario"],
  ] as const);

  // Another part of the page has opened a fault.
  $effect(() => {
    if (palette.revealRequested) untrack(() => choose("faults"));
  });

  function choose(name: string) {
    if (name !== tool) run.release();
    wanted = name;
    localStorage.setItem(STORAGE_KEY, name);
  }
</script>

<div class="tools stack">
  <Tabs label="Tools" panel="tools" {tabs} chosen={tool} onchoose={choose} />
  <div class="stack" id="tools" role="tabpanel" aria-labelledby="tools-{tool}">
    {#if tool === "store"}
      <OperationForm {run} />
    {:else if tool === "scenario"}
      <ScenarioEditor {run} {draft} title="{draft.name} as text" button="Edit in a wide window" />
      <ScenarioPanel {run} />
    {:else}
      <FaultPalette {run} />
    {/if}
  </div>
</div>

<style>
  .tools {
    --gap: 0.75rem;
    padding-top: 0.75rem;
    border-top: 1px solid var(--line);
  }
</style>
