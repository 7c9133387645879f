<script lang="ts">
  /** The scenario of a run: its text, its settings, and other runs. */
  import { untrack } from "svelte";
  import { draftOf } from "../../editor/draft.svelte";
  import ScenarioEditor from "../../editor/ScenarioEditor.svelte";
  import { plural } from "../../run/phrasing";
  import type { Run } from "../../run/run.svelte";
  import Collapsible from "../../ui/Collapsible.svelte";
  import ScenarioPanel from "./ScenarioPanel.svelte";

  let { run }: { run: Run } = $props();

  // The draft follows the run even while it is hidden, so that new lines can be highlighted.
  const draft = untrack(() => draftOf(run.info!));
  $effect(() => draft.follow(run.info!.conf));
  const added = $derived(run.info!.actions.length);
</script>

<Collapsible name="scenario" title="Scenario" summary={added ? `+${plural(added, "line")}` : "edit, search, experiment"} folded>
  <ScenarioEditor {run} {draft} title="{draft.name} as text" button="Edit in a wide window" />
  <ScenarioPanel {run} />
</Collapsible>
