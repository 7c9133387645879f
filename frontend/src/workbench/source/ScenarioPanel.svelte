<script lang="ts">
  /** The scenario panel of a run: an editor, the main settings, a link to experiments, and a form for a new run. */
  import { onMount, untrack } from "svelte";
  import type { Draft } from "../../editor/draft.svelte";
  import ScenarioEditor from "../../editor/ScenarioEditor.svelte";
  import { link } from "../../routing/router.svelte";
  import { experimentRoute } from "../../routing/routes";
  import { fileOf, readScenarios, ApiError } from "../../run/api";
  import { namesNode } from "../../run/confSettings";
  import { scenarioLoader } from "../../run/scenarioLoader.svelte";
  import { nodeOnPage } from "../../run/nodeOnPage.svelte";
  import type { Run } from "../../run/run.svelte";
  import { servedFiles } from "../../run/servedFiles.svelte";
  import { fileOpener } from "../../run/userFiles";
  import ChooseFiles from "../../ui/ChooseFiles.svelte";
  import { showToast } from "../../ui/toasts.svelte";
  import type { ScenarioInfo } from "../../wire";
  import GradeNode from "../GradeNode.svelte";

  let { run, draft }: { run: Run; draft: Draft } = $props();

  /** The value of the drop-down option for this run's scenario, used if the server does not list that scenario. */
  const THIS_RUN = "";
  let scenarios: readonly ScenarioInfo[] = $state.raw([]);
  let chosen = $state(THIS_RUN);
  let keepsNode = $state(true);
  let seed: number | null = $state(null);

  const info = $derived(run.info!);
  const listed = $derived(scenarios.find(({ name, text }) => name === info.name && text === info.scenario));
  const current = $derived(scenarios.find((scenario) => scenario.name === chosen));

  /** Whether the user can choose between this run's node and the built-in store, as the scenario names no node. */
  const canChooseNode = $derived(run.node !== null && current !== undefined && !namesNode(current.text));

  onMount(async () => {
    seed = untrack(() => info.seed);
    try {
      scenarios = await readScenarios();
      chosen = listed?.name ?? THIS_RUN;
    } catch (error) {
      if (error instanceof ApiError) showToast(error.problem.detail, "The scenarios could not be loaded", "bad");
    }
  });

  function start(event: SubmitEvent) {
    event.preventDefault();
    if (canChooseNode && keepsNode)
      return void scenarioLoader.withNode(current!, run.node!.reference, seed ?? undefined);
    void (chosen === THIS_RUN
      ? scenarioLoader.again(info, seed ?? undefined)
      : scenarioLoader.scenario(chosen, seed ?? undefined));
  }
</script>

<ScenarioEditor {run} {draft} title="{draft.name} as text" button="Edit in a wide window" />
<dl class="facts small">
  <dt>Peers</dt>
  <dd>{info.peers}</dd>
  {#if run.node}<dt>Node</dt>
    <dd class="wrap">{run.node.reference}</dd>{/if}
  {#if run.has.gossip}
    <dt>Gossip to</dt>
    <dd>{info.fanout} per tick</dd>
    <dt>T_fail, T_cleanup</dt>
    <dd>{info.t_fail}, {info.t_cleanup}</dd>
  {/if}
  {#if !run.node}<dt>Read, write quorum</dt>
    <dd>{info.read_quorum}, {info.write_quorum} of {info.replicas}</dd>{/if}
</dl>
{#if servedFiles.isOwn(info) && info.node?.can_be_graded && !nodeOnPage.editing}<p><GradeNode {run} /></p>{/if}
<p><a {...link(experimentRoute(info.id))}>Experiment</a>: compare different settings, using many seeds.</p>
<form class="stack" onsubmit={start}>
  <h3>Another run</h3>
  <label>
    Scenario
    <select aria-label="Scenario" bind:value={chosen}>
      {#if !listed}<option value={THIS_RUN}>{info.name}, as in this run</option>{/if}
      {#each scenarios as scenario (scenario.name)}<option value={scenario.name}>{scenario.name}</option>{/each}
    </select>
  </label>
  {#if canChooseNode}
    <label>
      The peers run
      <select bind:value={keepsNode}>
        <option value={true}>{run.node!.source}</option>
        <option value={false}>the built-in store</option>
      </select>
    </label>
  {/if}
  {#if current}<p class="quiet small summary">{current.summary}</p>{/if}
  <div class="start">
    <label>
      Seed<input
        type="number"
        min="0"
        max={Number.MAX_SAFE_INTEGER}
        step="1"
        placeholder="from the scenario"
        bind:value={seed}
      />
    </label>
    <button class="primary" type="submit" disabled={scenarioLoader.busy}>Start</button>
  </div>
  <ChooseFiles text="Load a .conf" label="Choose a file to start another run" many onchoose={fileOpener.open} />
</form>
<p class="small"><a href={fileOf(info.id, "dbg.log")} target="_blank">dbg.log</a> of this run</p>

<style>
  h3 {
    padding-top: 0.75rem;
    border-top: 1px solid var(--line);
  }
  .summary {
    max-height: 6.5rem;
    overflow: auto;
  }
  .start {
    display: grid;
    grid-template-columns: 1fr auto;
    gap: 0.5rem;
    align-items: end;
  }
</style>
