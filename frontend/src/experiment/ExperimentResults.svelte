<script lang="ts">
  /**
   * Shows an experiment's progress and conclusions, a chart for each measure that varies, and a scatter plot of runs.
   */
  import { measureTitle } from "../run/measures";
  import Chart from "../ui/Chart.svelte";
  import Table, { type Column } from "../ui/Table.svelte";
  import { conclusions } from "./conclusion";
  import { hasNoEffect, meanCurves, type RunPoint, scatter, valuesText } from "./curves";
  import { type Experiment, runCount } from "./experiment.svelte";
  import type { ReadyQuestion } from "./questions";
  import { settingTitle } from "./settingNames";
  import { areNumbers, MAX_CURVES } from "./values";

  let {
    experiment,
    question,
  }: {
    experiment: Experiment;
    /** The predefined question that the experiment answers, if any. */
    question: ReadyQuestion | undefined;
  } = $props();

  let asTables = $state(false);
  const { runs, design, isRunning, error, axes } = $derived(experiment);
  /** What clients notice comes first. These two measures have no value in a run without operations. */
  const MAIN_MEASURES = ["availability", "recovery"];
  const leading = $derived(question?.measures ?? MAIN_MEASURES.filter((name) => experiment.measures.includes(name)));
  const measures = $derived(runs.length ? [...new Set([...leading, ...experiment.measures])] : []);
  const first = $derived(design.factors[0]!);
  /** The setting that decides the colours in the scatter plot. It is the last one that has few enough values. */
  const colorFactor = $derived(design.factors.findLast(({ values }) => values.length <= MAX_CURVES));
  const total = $derived(runCount(design));
  const varying = $derived(
    measures.filter((name) => runs.some(({ numbers }) => numbers[name] !== runs[0]!.numbers[name])),
  );
  const CLIENT_MEASURES = ["success", "failure", "timeout", "unanswered", "reads", "stale", "undecided"];
  const hasClients = $derived(runs.some(({ numbers }) => CLIENT_MEASURES.some((name) => numbers[name])));
  const constant = $derived(
    measures.filter(
      (name) =>
        (hasClients || !CLIENT_MEASURES.includes(name)) && !varying.includes(name) && runs[0]!.numbers[name] !== null,
    ),
  );
  const ineffectiveFactors = $derived(
    runs.length === total ? design.factors.filter((factor) => hasNoEffect(runs, factor)) : [],
  );
  const concluded = $derived(runs.length === total ? conclusions(runs, design.factors, measures) : []);
  const x = $derived(axes.x || varying[0]!);
  const y = $derived(
    axes.y || (["false_suspicions", "latency"].find((name) => varying.indexOf(name) > 0) ?? varying[1]!),
  );

  const formatNumber = (value: number | null | undefined) =>
    value?.toLocaleString("en", { maximumFractionDigits: 2 }) ?? "–";
  const onpick = (_: number, { run }: RunPoint) => experiment.open(run);
  const COLUMNS: Column<RunPoint>[] = [
    { title: "Values", kind: "head", text: ({ run }) => valuesText(run), open: ({ run }) => experiment.open(run) },
    { title: "Mean", kind: "number", text: ({ y }) => formatNumber(y) },
    { title: "From", kind: "number", text: ({ low }) => formatNumber(low) },
    { title: "To", kind: "number", text: ({ high }) => formatNumber(high) },
  ];
</script>

{#snippet axis(label: string, name: "x" | "y", value: string)}
  <label>
    {label}
    <select {value} onchange={(event) => (axes[name] = event.currentTarget.value)}>
      {#each varying as measure (measure)}<option value={measure}>{measureTitle(measure)}</option>{/each}
    </select>
  </label>
{/snippet}

<section class="stack" aria-label="Results">
  {#if error}<p class="notice bad wrap" role="alert">{error}</p>{/if}
  {#each experiment.notes as note (note)}<p class="notice doubtful wrap">{note}.</p>{/each}
  {#if runs.length || !error}
    <div class="apart">
      <h2 aria-live="polite" aria-busy={isRunning}>
        {runs.length === total
          ? ""
          : `${isRunning ? "" : "Stopped after "}${formatNumber(runs.length)} of `}{formatNumber(total)} runs of {design.name}
      </h2>
      <div class="row">
        {#if isRunning}<progress aria-label="Runs" max={total} value={runs.length}></progress><button
            onclick={() => experiment.stop()}
          >
            Stop
          </button>{/if}
        <button aria-pressed={asTables} onclick={() => (asTables = !asTables)}>Tables</button>
        <button
          disabled={!runs.length}
          title="Download a CSV file with one row for each run"
          onclick={() => experiment.download()}
        >
          Download
        </button>
      </div>
    </div>
    {#if concluded.length}
      <div class="box conclusion" role="status">
        {#if question}<h3>{question.ask}</h3>{/if}
        {#each concluded as sentence (sentence)}<p class="wrap">{sentence}</p>{/each}
        <p class="quiet small">
          These numbers are averages for this scenario. For each measure, the largest clear change between two values is
          named. A change is clear if the two confidence intervals do not overlap.
        </p>
      </div>
    {/if}
    <p class="quiet">
      Each point is the average over the seeds, with a 95 % confidence interval. Click a point to watch the run that is
      closest to this average.
    </p>
  {/if}
  {#each ineffectiveFactors as { setting } (setting)}<p class="notice doubtful">
      In this scenario, these values of “{settingTitle(setting)}” do not change any measure.
    </p>{/each}
  <div class="charts">
    {#each varying as name (name)}
      {const curves = $derived(meanCurves(runs, design.factors, name))}
      {const missingCount = $derived(runs.filter(({ numbers }) => numbers[name] === null).length)}
      <div class="box chart">
        {#if asTables}
          <Table caption={measureTitle(name)} columns={COLUMNS} rows={curves.flatMap(({ points }) => points)} />
        {:else}
          <Chart
            title={measureTitle(name)}
            {curves}
            legendTitle={design.factors[1] && settingTitle(design.factors[1].setting)}
            xTitle={settingTitle(first.setting)}
            categories={areNumbers(first.values) ? undefined : first.values}
            {onpick}
          />
        {/if}
        {#if missingCount}<p class="doubtful small">
            The chart leaves out {formatNumber(missingCount)} of the runs, because the measured event never happened in them.
          </p>{/if}
      </div>
    {/each}
    {#if varying.length > 1 && !asTables}
      <div class="box chart every">
        <Chart
          title="Every run: {measureTitle(y).toLowerCase()}"
          curves={scatter(runs, colorFactor, x, y)}
          legendTitle={colorFactor && settingTitle(colorFactor.setting)}
          xTitle={measureTitle(x)}
          {onpick}
        />
        <div class="row">{@render axis("Y axis", "y", y)}{@render axis("X axis", "x", x)}</div>
      </div>
    {/if}
  </div>
  {#if constant.length}
    <p class="quiet">
      The same in every run: {constant
        .map((name) => `${measureTitle(name).toLowerCase()} ${formatNumber(runs[0]!.numbers[name])}`)
        .join(", ")}.
    </p>
  {/if}
  {#if runs.length && !hasClients}<p class="quiet">
      To measure latency and outcomes, choose a scenario with operations, such as “read”.
    </p>{/if}
</section>

<style>
  h2 {
    font-size: 1.125rem;
  }
  .conclusion {
    display: grid;
    gap: 0.5rem;
    padding: 1rem;
    border-color: var(--accent);
  }
  .conclusion :is(h3, .wrap) {
    font-size: 1.125rem;
  }
  progress {
    accent-color: var(--accent);
  }
  .charts {
    display: grid;
    grid-template-columns: repeat(auto-fit, minmax(min(100%, max(24rem, 30%)), 1fr));
    gap: 1rem;
  }
  .chart {
    display: grid;
    grid-template-rows: 1fr;
    gap: 0.5rem;
    min-height: 18rem;
    padding: 0.75rem 1rem;
  }
  .every {
    grid-column: 1 / -1;
    min-height: 28rem;
  }
  /* Here the dots are the subject. */
  .every :global(path.dots) {
    stroke-width: 8;
    opacity: 0.75;
  }
</style>
