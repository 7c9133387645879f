<script lang="ts">
  /** Page of an experiment: its form and its results. An address with a number of seeds runs it. */
  import { onMount, untrack } from "svelte";
  import { router } from "../routing/router.svelte";
  import type { ExperimentRoute } from "../routing/routes";
  import { ApiError, readRun, readScenarios, readWords } from "../run/api";
  import ErrorPanel from "../ui/ErrorPanel.svelte";
  import Header from "../ui/Header.svelte";
  import type { ConfWord, Problem, RunInfo, ScenarioInfo } from "../wire";
  import { type Design, Experiment } from "./experiment.svelte";
  import ExperimentResults from "./ExperimentResults.svelte";
  import { MAX_VALUES, parseValues, suggestedValues } from "./values";

  let { route }: { route: ExperimentRoute } = $props();

  const given = untrack(() => route);
  /** Empty: that of the run. */
  let scenario = $state(given.scenario || (given.run ? "" : "msgdropsinglefailure"));
  const fields = $state([
    { setting: given.x || "T_FAIL", text: given.xValues || suggestedValues(given.x || "T_FAIL") },
    { setting: given.by, text: given.byValues },
  ] as [{ setting: string; text: string }, { setting: string; text: string }]);
  let seeds = $state(given.seeds ?? 20);

  let scenarios: readonly ScenarioInfo[] = $state.raw([]);
  let words: readonly ConfWord[] = $state.raw([]);
  let run = $state.raw<RunInfo | null>(null);
  let problem: Problem | null = $state.raw(null);
  let mistake = $state("");
  let experiment = $state.raw<Experiment | null>(null);
  const settings = $derived(words.filter(({ kind, word }) => kind === "key" && word !== "SEED" && word !== "NODE"));

  onMount(async () => {
    document.title = "Experiment · Ringscope";
    try {
      [scenarios, words, run] = await Promise.all([readScenarios(), readWords(), given.run ? readRun(given.run) : null]);
    } catch (error) {
      if (!(error instanceof ApiError)) throw error;
      problem = error.problem;
    }
    const design = given.seeds && !problem && readForm();
    if (design) experiment = JSON.stringify(design) === JSON.stringify(Experiment.latest?.design) ? Experiment.latest : new Experiment(design);
  });

  /** Return what the form describes, or show its mistake. */
  function readForm(): Design | null {
    try {
      const base = scenario ? scenarios.find(({ name }) => name === scenario) : { name: run!.name, text: run!.conf };
      if (!base) throw new RangeError(`There is no scenario ${scenario}; choose another.`);
      if (fields[0].setting === fields[1].setting) throw new RangeError("Choose two different settings.");
      const factors = fields.filter(({ setting }) => setting).map(({ setting, text }, i) => ({ setting, values: parseValues(text, MAX_VALUES[i]!) }));
      mistake = "";
      return { name: base.name, text: base.text, factors, seeds };
    } catch (error) {
      if (!(error instanceof RangeError)) throw error;
      mistake = error.message;
      return null;
    }
  }

  function submit(event: SubmitEvent) {
    event.preventDefault();
    const design = readForm();
    if (!design) return;
    experiment = new Experiment(design);
    const [x, by] = fields;
    router.syncUrl({ ...given, scenario, seeds, x: x.setting, xValues: x.text, by: by.setting, byValues: by.text });
  }
</script>

<Header keys={[["←  →", "in a chart: previous, next point"], ["Enter", "watch its run"]]} />
{#if problem}
  <main class="message"><ErrorPanel {problem} /></main>
{:else}
  <main class="page">
    <form class="stack box" aria-busy={!words.length} onsubmit={submit}>
      <h1>Experiment</h1>
      <label>
        Scenario
        <select bind:value={scenario}>
          {#if run}<option value="">{run.name}, as in your run</option>{/if}
          {#each scenarios as { name }, i (i)}<option>{name}</option>{/each}
        </select>
      </label>
      {#each fields as field, i (i)}
        {@const word = settings.find(({ word }) => word === field.setting)}
        <fieldset class="stack" aria-label={i ? "Second setting" : "First setting"}>
          <label>
            {i ? "A curve for each value of" : "Vary"}
            <select bind:value={field.setting} onchange={(event) => (field.text = suggestedValues(event.currentTarget.value))}>
              {#if i}<option value="">no second setting</option>{/if}
              {#each settings as { word } (word)}<option>{word}</option>{/each}
            </select>
          </label>
          {#if word}
            <p class="quiet small">{word.meaning}</p>
            <label>Values<input required autocomplete="off" placeholder="{word.example.split(': ')[1]}, …" bind:value={field.text} /></label>
          {/if}
        </fieldset>
      {/each}
      <label>Seeds for each point<input type="number" required min="1" step="1" bind:value={seeds} /></label>
      <button class="primary" disabled={!words.length}>Run the experiment</button>
      {#if mistake}<p class="notice bad" role="alert">{mistake}</p>{/if}
    </form>
    {#if experiment}
      <ExperimentResults {experiment} />
    {:else}
      <div class="message">
        <h2 class="headline">What does a setting change?</h2>
        <p class="quiet">
          One run may be luck. An experiment plays the scenario with each value and many seeds, and draws detection time, false alarms, messages,
          latency and outcomes. Click any point to watch its run.
        </p>
      </div>
    {/if}
  </main>
{/if}

<style>
  .page {
    display: grid;
    gap: 1rem;
    align-items: start;
    padding: 1rem;
  }
  form {
    --gap: 1rem;
    padding: 1rem;
  }
  h1 {
    font-size: 1.25rem;
  }
  @media (min-width: 800px) {
    .page {
      grid-template-columns: 18rem minmax(0, 1fr);
    }
  }
</style>
