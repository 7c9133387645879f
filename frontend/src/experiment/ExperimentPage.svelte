<script lang="ts">
  /**
   * The experiment page, which runs a scenario with several values of a setting and many seeds.
   *
   * A name in the scenario's text, such as `$loss`, is varied like a setting, or else needs one value.
   * If the URL includes the number of seeds, the experiment starts as soon as the page opens.
   */
  import { onDestroy, onMount, untrack } from "svelte";
  import { Checker } from "../editor/checker.svelte";
  import { Draft } from "../editor/draft.svelte";
  import { router } from "../routing/router.svelte";
  import type { ExperimentRoute } from "../routing/routes";
  import { ApiError, readRun, readScenarios, readWords } from "../run/api";
  import ErrorPanel from "../ui/ErrorPanel.svelte";
  import Header from "../ui/Header.svelte";
  import type { ConfWord, Problem, RunInfo, ScenarioInfo } from "../wire";
  import { type Design, Experiment } from "./experiment.svelte";
  import ExperimentResults from "./ExperimentResults.svelte";
  import { READY_QUESTIONS, READY_SEEDS, type ReadyQuestion } from "./questions";
  import ScenarioLines from "./ScenarioLines.svelte";
  import { isName, settingTitle } from "./settingNames";
  import { MAX_VALUES, parseValues, suggestedValues } from "./values";

  let { route }: { route: ExperimentRoute } = $props();

  const DEFAULT_SEEDS = 20;
  /** An experiment cannot vary these settings. */
  const FIXED_SETTINGS = ["SEED", "NODE", "POINTS"];
  const initialRoute = untrack(() => route);
  /** The value of `scenario` for the text in the URL. No stored scenario can have this name. */
  const OWN_TEXT = "#";
  const ownText = initialRoute.conf ? { name: initialRoute.scenario || "my-scenario", text: initialRoute.conf } : null;
  /** The name of the chosen scenario. An empty string stands for the scenario of the run given in the URL. */
  let scenario = $state(ownText ? OWN_TEXT : initialRoute.scenario || (initialRoute.run ? "" : "msgdropsinglefailure"));
  const fields = $state([
    { setting: initialRoute.x || "T_FAIL", text: initialRoute.xValues || suggestedValues(initialRoute.x || "T_FAIL") },
    { setting: initialRoute.by, text: initialRoute.byValues },
  ] as [{ setting: string; text: string }, { setting: string; text: string }]);
  let seeds = $state(initialRoute.seeds ?? DEFAULT_SEEDS);
  let since = $state(initialRoute.since ?? 0);
  /** The typed values of the names that are not varied. */
  const numbers: Record<string, string> = $state(Object.fromEntries(new URLSearchParams(initialRoute.numbers)));

  let scenarios: readonly ScenarioInfo[] = $state.raw([]);
  let words: readonly ConfWord[] = $state.raw([]);
  let run = $state.raw<RunInfo | null>(null);
  let problem: Problem | null = $state.raw(null);
  /** Whether the first text has been checked. Until then, the fields must stay as the URL has them. */
  let isLoaded = $state(false);
  let formError = $state("");
  let experiment = $state.raw<Experiment | null>(null);
  const base = $derived.by(() => {
    if (scenario === OWN_TEXT) return ownText;
    return scenario ? scenarios.find(({ name }) => name === scenario) : run && { name: run.name, text: run.conf };
  });
  const draft = $derived(base && new Draft(base.name, base.text));
  const checker = new Checker();
  onDestroy(() => checker.close());
  const names = $derived(checker.names.map((name) => `$${name}`));
  /** A name such as `$keys` hides the setting `KEYS`. */
  const isHidden = (setting: string) => checker.names.includes(setting.toLowerCase());
  const constants = $derived(checker.constants.filter(({ name }) => !isHidden(name)));
  const fixedNames = $derived(names.filter((name) => !fields.some(({ setting }) => setting === name)));
  const constantOf = (setting: string) => constants.find(({ name }) => name === setting);
  const settings = $derived(
    words.filter(
      ({ kind, word }) => kind === "key" && !FIXED_SETTINGS.includes(word) && !constantOf(word) && !isHidden(word),
    ),
  );
  const answeredQuestion = $derived(
    READY_QUESTIONS.find(
      ({ scenario, setting }) =>
        scenario === experiment?.design.name &&
        setting === experiment.design.factors[0]!.setting &&
        scenarios.some(({ text }) => text === experiment!.design.text),
    ),
  );

  onMount(async () => {
    document.title = "Experiment · Ringscope";
    try {
      [scenarios, words, run] = await Promise.all([
        readScenarios(),
        readWords(),
        initialRoute.run ? readRun(initialRoute.run) : null,
      ]);
      await checkText();
      const first = names[0] ?? constants[0]?.name;
      if (!initialRoute.x && first) choose(fields[0], first);
      isLoaded = true;
    } catch (error) {
      if (!(error instanceof ApiError)) throw error;
      problem = error.problem;
    }
    const design = initialRoute.seeds && !problem && readForm();
    if (design)
      experiment =
        JSON.stringify(design) === JSON.stringify(Experiment.latest?.design)
          ? Experiment.latest
          : new Experiment(design);
  });

  async function checkText() {
    if (draft) await checker.checkNow(draft.name, draft.text);
  }

  /** Load the names and constants of the current text, and reset each field whose setting is no longer offered. */
  async function followText() {
    const hadNames = names.length > 0;
    await checkText();
    for (const [i, field] of fields.entries()) {
      const { setting } = field;
      if (names.includes(setting) || constantOf(setting) || settings.some(({ word }) => word === setting)) continue;
      // The user has probably renamed the name, so its values stay.
      if (isName(setting) && fixedNames[0]) field.setting = fixedNames[0];
      else choose(field, i ? "" : (constants[0]?.name ?? "T_FAIL"));
    }
    // Whoever writes a first name wants to vary it.
    if (!hadNames && fixedNames[0] && fixedNames.length === names.length) choose(fields[0], fixedNames[0]);
  }

  function choose(field: { setting: string; text: string }, setting: string) {
    [field.setting, field.text] = [setting, suggestedValues(setting, constantOf(setting))];
  }

  /** Return the experiment that the form describes. If the form is invalid, show the error and return null. */
  function readForm(): Design | null {
    try {
      if (!draft) throw new RangeError(`There is no scenario ${scenario}. Choose another scenario.`);
      if (fields[0].setting === fields[1].setting) throw new RangeError("Choose two different settings.");
      const factors = fields
        .filter(({ setting }) => setting)
        .map(({ setting, text }, i) => ({ setting, values: parseValues(text, MAX_VALUES[i]!, !!constantOf(setting)) }));
      const missing = fixedNames.find((name) => !numbers[name]?.trim());
      if (missing) throw new RangeError(`Enter a value for ${missing}, or vary it.`);
      formError = "";
      const fixed = Object.fromEntries(fixedNames.map((name) => [name, numbers[name]!]));
      return { name: draft.name, text: draft.text, factors, numbers: fixed, seeds, since };
    } catch (error) {
      if (!(error instanceof RangeError)) throw error;
      formError = error.message;
      return null;
    }
  }

  function runQuestion(question: ReadyQuestion) {
    [scenario, seeds, since] = [question.scenario, READY_SEEDS, 0];
    draft?.revert();
    [checker.constants, checker.names] = [[], []];
    fields[0] = { setting: question.setting, text: question.values };
    fields[1] = { setting: "", text: "" };
    start();
    void checkText();
  }

  async function submit(event: SubmitEvent) {
    event.preventDefault();
    if (checker.checkedText !== draft?.text) await followText();
    start();
  }

  function start() {
    const design = readForm();
    if (!design) return;
    experiment = new Experiment(design);
    const [x, by] = fields;
    const isOwnText = scenario === OWN_TEXT || draft!.isEdited;
    router.syncUrl({
      ...initialRoute,
      scenario: isOwnText ? design.name : scenario,
      conf: isOwnText ? design.text : "",
      numbers: new URLSearchParams(design.numbers).toString(),
      seeds,
      since: since || null,
      x: x.setting,
      xValues: x.text,
      by: by.setting,
      byValues: by.text,
    });
  }
</script>

<Header
  keys={[
    ["←  →", "in a chart: previous, next point"],
    ["Enter", "watch the run of this point"],
  ]}
/>
{#if problem}
  <main class="message"><ErrorPanel {problem} /></main>
{:else}
  <main class="page">
    <div class="stack intro">
      <h1>Experiment</h1>
      <p class="quiet">
        The result of one run may be due to randomness. An experiment runs a scenario many times for each value of a
        setting, and shows what the setting changes.
      </p>
      <div class="questions" role="group" aria-label="Example questions">
        {#each READY_QUESTIONS as question (question.ask)}
          <button
            class="box"
            disabled={!words.length}
            aria-pressed={question === answeredQuestion}
            onclick={() => runQuestion(question)}
          >
            <strong>{question.ask}</strong>
            <span class="quiet">{question.how}</span>
          </button>
        {/each}
      </div>
    </div>
    <form class="stack box" aria-busy={!words.length} onsubmit={submit}>
      <h2>Your own question</h2>
      <label>
        Scenario
        <select bind:value={scenario} onchange={followText}>
          {#if ownText}<option value={OWN_TEXT}>{ownText.name}, your text</option>{/if}
          {#if run}<option value="">{run.name}, as in your run</option>{/if}
          {#each scenarios as { name }, i (i)}<option>{name}</option>{/each}
        </select>
      </label>
      {#if draft && isLoaded}
        {#key draft}<ScenarioLines {draft} {checker} isOpen={scenario === OWN_TEXT} onedit={followText} />{/key}
      {/if}
      {#each fields as field, i (i)}
        {const word = $derived(settings.find(({ word }) => word === field.setting))}
        {const constant = $derived(constantOf(field.setting))}
        <fieldset class="stack" aria-label={i ? "Second setting" : "First setting"}>
          <label>
            {i ? "A curve for each value of" : "Vary"}
            <select bind:value={field.setting} onchange={(event) => choose(field, event.currentTarget.value)}>
              {#if i}<option value="">no second setting</option>{/if}
              {#if names.length}
                <optgroup label="Names in the scenario">
                  {#each names as name (name)}<option>{name}</option>{/each}
                </optgroup>
              {/if}
              {#if constants.length}
                <optgroup label="Settings of the node">
                  {#each constants as { name } (name)}<option>{name}</option>{/each}
                </optgroup>
              {/if}
              {#each settings as { word } (word)}<option value={word}>{settingTitle(word)}</option>{/each}
            </select>
          </label>
          {#if word || constant || isName(field.setting)}
            <p class="quiet small">
              {(constant ?? word)?.meaning ?? `Each number replaces ${field.setting} in the scenario.`}
            </p>
            <label>
              Values<input
                required
                autocomplete="off"
                placeholder="{constant?.value ?? word?.example.split(': ')[1] ?? '1, 2'}, …"
                bind:value={field.text}
              />
            </label>
          {/if}
        </fieldset>
      {/each}
      {#each fixedNames as name (name)}
        <label>Value of {name}<input required autocomplete="off" maxlength="40" bind:value={numbers[name]} /></label>
      {/each}
      <label>Seeds for each point<input type="number" required min="1" step="1" bind:value={seeds} /></label>
      <label>
        Measure the availability from tick<input type="number" required min="0" step="1" bind:value={since} />
      </label>
      <button class="primary" disabled={!words.length}>Run the experiment</button>
      {#if formError}<p class="notice bad" role="alert">{formError}</p>{/if}
    </form>
    {#if experiment}
      {#key experiment}
        <div {@attach (results) => results.scrollIntoView({ block: "nearest" })}>
          <ExperimentResults {experiment} question={answeredQuestion} />
        </div>
      {/key}
    {:else}
      <p class="message quiet">
        Choose a question, or ask your own. The answer and its charts appear here. Click a point in a chart to open its
        run.
      </p>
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
  h2 {
    font-size: 1rem;
  }
  .intro {
    grid-column: 1 / -1;
  }
  .questions {
    display: grid;
    grid-template-columns: repeat(auto-fit, minmax(14rem, 1fr));
    gap: 0.5rem 1rem;
  }
  .questions button {
    display: grid;
    gap: 0.25rem;
    place-content: start;
    padding: 0.75rem 1rem;
    text-align: left;
    white-space: normal;
  }
  .questions strong {
    color: var(--accent);
    font-size: 1rem;
  }
  /* In a single column, the results come directly after the predefined questions, and the form comes last. */
  @media (max-width: 799px) {
    .page {
      grid-template-columns: minmax(0, 1fr);
    }
    form {
      order: 1;
    }
    .message {
      display: none;
    }
  }
  @media (min-width: 800px) {
    .page {
      grid-template-columns: 22rem minmax(0, 1fr);
    }
  }
</style>
