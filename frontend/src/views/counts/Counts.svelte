<script lang="ts">
  /** Shows the number of messages, members and copies in each tick, as plots or as a table. */
  import type { Run } from "../../run/run.svelte";
  import Chart from "../../ui/Chart.svelte";
  import { countPoints } from "../../ui/chartShapes";
  import Table, { type Column } from "../../ui/Table.svelte";

  let { run }: { run: Run } = $props();

  /** Maximum number of rows in the table. */
  const MAX_ROWS = 200;
  const PLOTS = [
    ["traffic", "Messages per tick"],
    ["members", "Members and suspicions"],
    ["copies", "Copies of keys"],
  ] as const;
  /** Each row has the title of a count, its field in `run.model.series`, the plot that shows it, and its colour. */
  const COUNTS = [
    ["Sent", "sent", "traffic", "reply"],
    ["Received", "received", "traffic", "alive"],
    ["Lost", "lost", "traffic", "failed"],
    ["Members", "live", "members", "alive"],
    ["Listed", "listed", "members", "reply"],
    ["Suspected", "suspected", "members", "suspect"],
    ["Copies", "copies", "copies", "alive"],
    ["Missing", "missing", "copies", "suspect"],
  ] as const;

  const hasPlot = $derived({ traffic: !run.unknown.has("messages"), members: run.has.lists, copies: run.has.ring });
  const lacksMessages = $derived(run.unknown.has("messages"));
  const series = $derived(run.model.series);
  const curvesOf = (wanted: string) =>
    COUNTS.filter(([, , plot]) => plot === wanted).map(([title, name, , color]) => ({
      name: title.toLowerCase(),
      color,
      points: countPoints(series.start, series[name]),
    }));
  const ticks = $derived(
    Array.from({ length: Math.min(MAX_ROWS, run.cursor - series.start) }, (_, i) => run.cursor - 1 - i),
  );
  const columns = $derived<Column<number>[]>([
    { title: "Tick", kind: "head", text: (tick) => tick, open: (tick) => run.goToMark(tick) },
    ...COUNTS.filter(([, , plot]) => hasPlot[plot]).map(([title, name]): Column<number> => ({
      title,
      kind: "number",
      text: (tick) => series[name][tick - series.start] ?? "",
    })),
  ]);
</script>

{#if run.focus.table}
  <!-- svelte-ignore a11y_no_noninteractive_tabindex -->
  <div class="tables" role="region" aria-label="Counts as a table" tabindex="0">
    <Table
      caption="Counts per tick, for the last {MAX_ROWS} ticks up to the cursor"
      {columns}
      rows={ticks}
      empty="No ticks yet."
    />
  </div>
{:else}
  <div class="plots" data-picture="counts" role="region" aria-label="Plots">
    {#if lacksMessages}<p class="quiet">A log does not contain messages, so there is no plot of them.</p>{/if}
    {#each PLOTS.filter(([name]) => hasPlot[name]) as [name, title] (name)}<Chart
        {title}
        curves={curvesOf(name)}
        time={run}
      />{/each}
  </div>
{/if}

<style>
  .plots {
    display: grid;
    grid-auto-rows: minmax(min-content, 1fr);
    gap: 0.5rem;
    height: 100%;
    padding: 0.5rem 1rem;
    overflow: auto;
  }
</style>
