<script lang="ts">
  /** Curves of several runs, overlaid. */
  import { runRoute } from "../routing/routes";
  import { link } from "../routing/router.svelte";
  import type { Run } from "../run/run.svelte";
  import { colours } from "../ui/theme.svelte";
  import Plot from "../views/counts/Plot.svelte";
  import type { RunInfo } from "../wire";
  import { branchName } from "../run/family";
  import { letterOf, type RunPair } from "./runPair.svelte";

  let { pair }: { pair: RunPair } = $props();

  const PLOTS = [
    ["Suspicions", "suspected"],
    ["Entries in member lists", "listed"],
    ["Messages per tick", "sent"],
    ["Missing copies", "missing"],
  ] as const;

  /** Colour and dash pattern of each run. */
  const LINES = [
    ["accent", "solid"],
    ["suspect", "dash"],
    ["reply", "dot"],
    ["write", "dashdot"],
    ["alive", "longdash"],
  ] as const;

  const nameOf = (info: RunInfo) => branchName(info) + (pair.runs.some((run) => run.info!.rules !== info.rules) ? `, rules ${info.rules}` : "");

  function curve(run: Run, at: number, column: (typeof PLOTS)[number][1]) {
    const { start, [column]: y } = run.model.series;
    const [token, dash] = LINES[at % LINES.length]!;
    const line = { color: colours.token(token), dash, width: 2, shape: "hv" };
    return { type: "scatter", mode: "lines", name: `${letterOf(at)}: ${nameOf(run.info!)}`, x0: start, y, line };
  }
  const plots = $derived.by(() => {
    void colours.dark;
    const some = PLOTS.filter(([, column]) => pair.runs.some((run) => (column !== "missing" || run.has.ring) && run.model.series[column].some(Boolean)));
    return some.map(([title, column]) => ({
      title,
      figure: { data: pair.runs.map((run, at) => curve(run, at, column)), layout: { hovermode: "x unified", xaxis: {}, yaxis: { rangemode: "tozero" } } },
    }));
  });
</script>

<!-- svelte-ignore a11y_no_noninteractive_tabindex (it scrolls) -->
<div class="curves" role="region" aria-label="Curves" tabindex="0">
  <p class="row">
    {#each pair.runs as { info }, at (at)}
      <span><strong>{letterOf(at)}</strong> <a {...link(runRoute(info!.id))}>{nameOf(info!)}</a></span>
    {/each}
  </p>
  {#each plots as { title, figure } (title)}<Plot {title} {figure} tick={pair.tick} ticks={pair.ticks} />{/each}
</div>

<style>
  p {
    --gap: 0.25rem 1.5rem;
  }
  .curves {
    display: grid;
    grid-column: 1 / 3;
    grid-template-rows: auto;
    grid-auto-rows: minmax(10rem, 1fr);
    gap: 0.5rem;
    min-width: 0;
    padding: 0.5rem 1rem;
    overflow: auto;
  }
</style>
