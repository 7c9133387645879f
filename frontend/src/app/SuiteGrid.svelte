<script lang="ts">
  /** The table of a graded suite, with a row for each test and a column for each store. Each cell opens its run. */
  import { MediaQuery } from "svelte/reactivity";
  import { link } from "../routing/router.svelte";
  import type { Route } from "../routing/routes";
  import { encodeLink } from "../routing/shareLink";
  import { OUTCOMES } from "../run/runResult";
  import Sentence from "../ui/Sentence.svelte";
  import Verdict from "../ui/Verdict.svelte";
  import type { SuiteCell, SuiteTable } from "../wire";

  let { table }: { table: SuiteTable } = $props();

  const SIGNS = { passed: "passed", failed: "failed", undecided: "doubtful" } as const;
  /** A tick after the end of every run. A link with this tick opens the end. */
  const END = 999_999_999;
  const isPhone = new MediaQuery("max-width: 760px");

  const cellOf = (test: string, store: string) =>
    table.cells.find((cell) => cell.test === test && cell.store === store);

  /** Return the route that opens the run of `cell` at its failed check, or else at its end. */
  async function routeOf({ test, conf, outcome, tick }: SuiteCell): Promise<Route> {
    let view = `?tick=${outcome === "passed" ? END : (tick ?? END)}`;
    if (isPhone.current) view += "&tab=grade"; // Otherwise the checks would be below the ring, out of sight.
    return { name: "play", packed: await encodeLink({ name: test, conf, view }) };
  }
</script>

<!-- svelte-ignore a11y_no_noninteractive_tabindex (it scrolls) -->
<div class="box scroller" role="region" aria-label="Tests by stores" tabindex="0">
  <table style:--stores={table.stores.length}>
    <thead>
      <tr>
        <th scope="col">Test</th>
        {#each table.stores as { name } (name)}<th scope="col" class="wrap">{name}</th>{/each}
      </tr>
    </thead>
    <tbody>
      {#each table.tests as test (test.name)}
        <tr>
          <th scope="row" class="wrap">{test.name}</th>
          {#each table.stores as store (store.name)}
            {const cell = $derived(cellOf(test.name, store.name))}
            <td data-test={test.name} data-store={store.name} data-outcome={cell?.outcome}>
              {#if cell}
                {#await routeOf(cell)}
                  <span class="cell">{@render result(cell)}</span>
                {:then route}
                  <a class="cell" {...link(route)}>{@render result(cell)}</a>
                {/await}
              {:else}
                <span class="cell quiet">Not run</span>
              {/if}
            </td>
          {/each}
        </tr>
      {/each}
    </tbody>
    <tfoot>
      <tr>
        <th scope="row">Total</th>
        {#each table.stores as { name, outcome, points, max } (name)}
          {const { word, tone } = $derived(OUTCOMES[outcome])}
          <td data-total-of={name}><strong>{points} of {max}</strong> <strong class={tone}>{word}</strong></td>
        {/each}
      </tr>
    </tfoot>
  </table>
</div>

{#snippet result({ outcome, points, max, check, summary, seed, seeds, passed_seeds }: SuiteCell)}
  <span class="row points">
    <Verdict state={SIGNS[outcome]} word={OUTCOMES[outcome].word} />
    {#if max}
      <span><strong>{points}</strong><span class="quiet">/{max}</span></span>
    {:else}
      <span class="quiet small">no points</span>
    {/if}
    {#if seeds > 1}<span class="quiet small">{passed_seeds} of {seeds} seeds pass</span>{/if}
  </span>
  {#if outcome !== "passed"}
    <span class="small wrap reason">
      {#if seeds > 1}Seed {seed}:{/if}
      <Sentence text={check?.reason || summary} />
    </span>
  {/if}
{/snippet}

<style>
  .scroller {
    position: relative;
    overflow-x: auto;
  }
  table {
    --names: min(14rem, 28vw);
    min-width: calc(var(--names) + var(--stores) * 7rem);
    table-layout: fixed;
    font-size: var(--body);
  }
  th,
  tfoot td {
    padding: 0.5rem 0.75rem;
    color: var(--text);
  }
  th,
  td {
    vertical-align: top;
  }
  th:first-child {
    position: sticky;
    left: 0;
    z-index: 1;
    width: var(--names);
    background: var(--surface);
  }
  tbody th {
    font-weight: 400;
  }
  tbody td {
    padding: 0;
  }
  tfoot :is(th, td) {
    border-bottom: 0;
  }
  [data-outcome="failed"] {
    background: var(--failed-soft);
  }
  [data-outcome="undecided"] {
    background: var(--suspect-soft);
  }
  .cell {
    display: grid;
    gap: 0.25rem;
    padding: 0.5rem 0.75rem;
    color: var(--text);
    text-decoration: none;
    outline-offset: -2px;
  }
  a:hover .points {
    text-decoration: underline;
  }
  /* The reasons would push the other stores out of sight. A tap on the cell shows its reason. */
  @media (max-width: 760px) {
    table {
      --names: 24vw;
      min-width: calc(var(--names) + var(--stores) * 3.625rem);
      font-size: var(--small);
    }
    th,
    tfoot td,
    .cell {
      padding-inline: 0.25rem;
    }
    .points {
      flex-wrap: wrap;
      gap: 0.125rem;
    }
    .reason {
      display: none;
    }
  }
</style>
