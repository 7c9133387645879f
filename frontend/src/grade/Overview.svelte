<script lang="ts">
  /** A class's statistics for one assignment and rubric: a histogram of points, and the checks failed most often. */
  import { ASSIGNMENTS, type Assignment, type Rubric, sectionOf, type Submission } from "../run/submissions";
  import Table, { type Column } from "../ui/Table.svelte";
  import { formatCount, plural } from "../run/phrasing";
  import { type Bin, distribution, type FailingCheck, failingChecks } from "./classStats";

  let {
    submissions,
    all,
    kind,
    rubric,
    onpick,
  }: {
    /** The submissions that match the filter. The statistics cover only these. */
    submissions: readonly Submission[];
    all: readonly Submission[];
    kind: Assignment;
    rubric: Rubric;
    /** Called with the id of a clicked check, to show only the submissions that lost points in it. */
    onpick: (id: string) => void;
  } = $props();

  /** The number of checks listed until the user expands the list. */
  const COLLAPSED_CHECKS = 5;
  let asTable = $state(false);
  let isExpanded = $state(false);

  const name = $derived(`${ASSIGNMENTS[kind]}, ${rubric}`);
  const totals = $derived(
    submissions.flatMap((submission) => sectionOf(submission, kind, rubric)?.total ?? []).sort((a, b) => a - b),
  );
  const max = $derived(Math.max(...all.map((submission) => sectionOf(submission, kind, rubric)?.max ?? 0)));
  const bins = $derived(distribution(totals, max));
  const median = $derived(Math.round(50 * (totals[(totals.length - 1) >> 1]! + totals[totals.length >> 1]!)) / 100);
  const highest = $derived(Math.max(1, ...bins.map((bin) => bin.count)));
  const range = ({ from, to }: Bin) => (from === to ? String(from) : `${from}–${to}`);
  const checks = $derived(failingChecks(submissions, kind, rubric));

  const POINTS: Column<Bin>[] = [
    { title: "Points", text: range },
    { title: "Submissions", kind: "number", text: ({ count }) => count },
  ];
</script>

{#snippet check({ id, title }: FailingCheck)}
  <button class="link" title="Show only the submissions that lost points in this check" onclick={() => onpick(id)}>
    {title}
  </button>
  <span class="quiet mono small wrap">{id}</span>
{/snippet}
{#snippet by({ lost, of }: FailingCheck)}
  <span class="by" style:--share="{(100 * lost) / of}%">{lost} of {of}</span>
{/snippet}

<div class="overview">
  <h3>{ASSIGNMENTS[kind]}</h3>
  <div class="stack">
    <div class="apart">
      <p class="small">
        {#if totals.length}
          <strong>{formatCount(bins.at(-1)!.count)} of {plural(totals.length, "submission")}</strong> with full marks,
          median {median}
          of {max}
        {:else}
          No submission has a grade for this assignment.
        {/if}
      </p>
      <button
        class="small"
        aria-pressed={asTable}
        aria-label="Points as a table: {name}"
        onclick={() => (asTable = !asTable)}
      >
        Table
      </button>
    </div>
    {#if asTable}
      <Table caption="Points, {name}" quiet columns={POINTS} rows={bins} />
    {:else}
      <ol class="bars" aria-label="Points, {name}">
        {#each bins as bin (bin.from)}
          <li class="small" title="{range(bin)} points: {plural(bin.count, 'submission')}">
            <span aria-hidden="true">{bin.count || ""}</span>
            <i
              class={{ full: bin.from === max, some: bin.count }}
              style:height="{(bin.count / highest) * 5.5}rem"
              aria-hidden="true"
            ></i>
            <span class="from quiet" aria-hidden="true">{bin.from}</span>
            <span class="visually-hidden">{range(bin)} points: {bin.count}</span>
          </li>
        {/each}
      </ol>
    {/if}
  </div>
  <div class="checks">
    {#if checks.length}
      <Table
        caption="Checks in which points were lost: {name}"
        quiet
        columns={[
          { title: "Most often failed", draw: check },
          { title: "Lost by", draw: by, kind: "number" },
          { title: "Points each", kind: "number", text: ({ mean }) => Number(mean.toFixed(1)) },
        ]}
        rows={isExpanded ? checks : checks.slice(0, COLLAPSED_CHECKS)}
      />
      {#if checks.length > COLLAPSED_CHECKS}
        <button class="link small" aria-expanded={isExpanded} onclick={() => (isExpanded = !isExpanded)}>
          {isExpanded ? "Fewer" : plural(checks.length - COLLAPSED_CHECKS, "more check")}
        </button>
      {/if}
    {:else}
      <p class="quiet small">No points were lost.</p>
    {/if}
  </div>
</div>

<style>
  .overview {
    display: grid;
    grid-template-columns: minmax(0, 2fr) minmax(0, 3fr);
    gap: 0.5rem 2rem;
  }
  h3 {
    grid-column: 1 / -1;
  }
  .bars {
    display: flex;
    gap: 2px;
    align-items: end;
    min-height: 8rem;
  }
  li {
    display: grid;
    flex: 1;
    justify-items: center;
  }
  i {
    width: 100%;
    border-radius: 2px 2px 0 0;
    background: var(--suspect);
  }
  i.some {
    min-height: 2px;
  }
  i.full {
    background: var(--alive);
  }
  .from {
    width: 100%;
    padding-top: 0.125rem;
    border-top: 1px solid var(--line-strong);
    text-align: center;
  }
  .by {
    display: block;
    min-width: 5.5rem;
    border-radius: 2px;
    background: linear-gradient(90deg, var(--failed-soft) var(--share), transparent var(--share));
    white-space: nowrap;
  }
  @media (max-width: 820px) {
    .overview {
      grid-template-columns: minmax(0, 1fr);
    }
  }
</style>
