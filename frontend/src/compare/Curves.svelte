<script lang="ts">
  /** Charts of the compared runs over time, such as messages per tick. Each chart has one curve per run. */
  import { runRoute } from "../routing/routes";
  import { link } from "../routing/router.svelte";
  import Chart from "../ui/Chart.svelte";
  import { countPoints } from "../ui/chartShapes";
  import type { RunInfo } from "../wire";
  import { branchName, branchTitle } from "../run/family";
  import OutcomeWord from "../run/OutcomeWord.svelte";
  import { letterOf, type RunPair } from "./runPair.svelte";
  import { distinctTitles } from "./titles";

  let { pair }: { pair: RunPair } = $props();

  const PLOTS = [
    ["Suspicions", "suspected"],
    ["Entries in member lists", "listed"],
    ["Messages per tick", "sent"],
    ["Missing copies", "missing"],
  ] as const;

  const describeRules = ({ rules }: RunInfo) =>
    pair.runs.some((run) => run.info!.rules !== rules) ? `, rules ${rules}` : "";

  const titlesBy = (titleOf: (run: RunInfo) => string) =>
    distinctTitles(
      pair.runs.map(({ info }) => info!),
      (run) => titleOf(run) + describeRules(run),
      pair.settings,
    );
  const names = $derived(titlesBy(branchName));
  const titles = $derived(titlesBy(branchTitle));

  const plots = $derived.by(() => {
    const nonEmptyPlots = PLOTS.filter(([, column]) =>
      pair.runs.some((run) => (column !== "missing" || run.has.ring) && run.model.series[column].some(Boolean)),
    );
    return nonEmptyPlots.map(([title, column]) => ({
      title,
      curves: pair.runs.map(({ model: { series } }, index) => ({
        name: `${letterOf(index)}: ${names[index]}`,
        points: countPoints(series.start, series[column]),
      })),
    }));
  });
</script>

<!-- svelte-ignore a11y_no_noninteractive_tabindex (it scrolls) -->
<div class="curves" role="region" aria-label="Curves" tabindex="0">
  <p class="row">
    {#each pair.runs as { info, lastGrade }, index (index)}
      <span>
        <strong>{letterOf(index)}</strong>
        <a {...link(runRoute(info!.id))}>{titles[index]}</a>
        <OutcomeWord grade={lastGrade} />
      </span>
    {/each}
  </p>
  {#each plots as { title, curves } (title)}<Chart {title} {curves} time={pair} />{/each}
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
