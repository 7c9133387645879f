<script lang="ts">
  /** Numbers of messages, members and copies per tick, as plots or as a table. */
  import { onDestroy, untrack } from "svelte";
  import { LatestQuery } from "../../run/latestQuery.svelte";
  import type { Run } from "../../run/run.svelte";
  import type { PlotName } from "../../run/source";
  import Table, { type Column } from "../../ui/Table.svelte";
  import Plot from "./Plot.svelte";

  let { run }: { run: Run } = $props();

  /** Maximum number of rows in the table. */
  const MAX_ROWS = 200;
  const PLOTS: readonly (readonly [PlotName, string])[] = [
    ["traffic", "Messages per tick"],
    ["members", "Members and suspicions"],
    ["copies", "Copies of keys"],
  ];
  const COUNTS = [
    ["Sent", "sent", "traffic"],
    ["Received", "received", "traffic"],
    ["Lost", "lost", "traffic"],
    ["Members", "live", "members"],
    ["Listed", "listed", "members"],
    ["Suspected", "suspected", "members"],
    ["Copies", "copies", "copies"],
    ["Missing", "missing", "copies"],
  ] as const;

  /** Milliseconds between updates of a running run. */
  const POLL_INTERVAL = 1_500;
  const drawn = $derived(!run.focus.table && run.canAnswer("plots/members"));
  const fits = $derived({ traffic: !run.unknown.has("messages"), members: run.has.lists, copies: run.has.ring });
  const plots = untrack(() =>
    PLOTS.filter(([name]) => fits[name]).map(([name, title]) => ({
      title,
      figure: new LatestQuery((_, signal) => run.source.fetch(`plots/${name}`, "", signal), { interval: POLL_INTERVAL }),
    })),
  );
  $effect(() => {
    const upTo = `up to ${run.end}`;
    if (drawn && !document.hidden) for (const { figure } of plots) figure.request(upTo);
  });
  onDestroy(() => plots.forEach(({ figure }) => figure.close()));

  const lacksMessages = $derived(run.unknown.has("messages"));
  const series = $derived(run.model.series);
  const ticks = $derived(Array.from({ length: Math.min(MAX_ROWS, run.cursor - series.start) }, (_, i) => run.cursor - 1 - i));
  const columns = $derived<Column<number>[]>([
    { title: "Tick", kind: "head", text: (tick) => tick, open: (tick) => run.goToMark(tick) },
    ...COUNTS.filter(([, , plot]) => fits[plot]).map(
      ([title, name]): Column<number> => ({ title, kind: "number", text: (tick) => series[name][tick - series.start] ?? "" }),
    ),
  ]);
</script>

{#if !drawn}
  <!-- svelte-ignore a11y_no_noninteractive_tabindex -->
  <div class="tables" role="region" aria-label="Counts as a table" tabindex="0">
    <Table caption="Counts of each tick, the last {MAX_ROWS} up to the cursor" {columns} rows={ticks} empty="No ticks yet." />
  </div>
{:else}
  <!-- svelte-ignore a11y_no_noninteractive_tabindex (it scrolls) -->
  <div class="plots" data-picture="counts" role="region" aria-label="Plots" tabindex="0">
    {#if lacksMessages}<p class="quiet">A log does not contain messages, so there is no plot of them.</p>{/if}
    {#each plots as { title, figure } (title)}
      <Plot {title} figure={figure.answer} tick={run.tick} ticks={run.info!.ticks} problem={figure.problem?.detail} />
    {/each}
  </div>
{/if}

<style>
  .plots {
    display: grid;
    grid-auto-rows: minmax(10rem, 1fr);
    gap: 1rem;
    height: 100%;
    padding: 1rem;
    overflow: auto;
  }
</style>
