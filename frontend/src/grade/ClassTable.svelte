<script lang="ts">
  /** A sortable, filterable table of a class's submissions. Each check that lost points links to its replay, if any. */
  import { type GradeRoute, snapshotAfter, runRoute } from "../routing/routes";
  import { link, router } from "../routing/router.svelte";
  import {
    type Assignment,
    lostChecks,
    type Rubric,
    describeRubric,
    scenarioOf,
    sectionOf,
    type Submission,
  } from "../run/submissions";
  import type { Check } from "../wire";
  import { type SortColumn, readOrder, sorted, writeOrder } from "./classStats";
  import { submissionRoute } from "./staff.svelte";

  let {
    submissions,
    found,
    kinds,
    rubrics,
    route,
  }: {
    submissions: readonly Submission[];
    /** The submissions that match the filter. */
    found: readonly Submission[];
    kinds: readonly Assignment[];
    rubrics: readonly Rubric[];
    route: GradeRoute;
  } = $props();

  /** Maximum number of lost checks listed in a row. */
  const MAX_LISTED = 4;
  const sections = $derived(kinds.flatMap((kind) => rubrics.map((rubric) => ({ kind, rubric }))));
  const order = $derived(readOrder(route.order));
  const rows = $derived(sorted(found, order, route.rubric));
  const sorting = (column: SortColumn) => (order.column !== column ? "none" : order.down ? "descending" : "ascending");
  const isCorrected = ({ sets }: Submission) => sets.some((set) => set.verdict?.id === "correction");

  function replayOf(submission: Submission, check: Check): string | null {
    const logs = submission.sets.flatMap((set) => set.logs);
    return check.tick === null ? null : (logs.find((log) => log.test === scenarioOf(check))?.replay ?? null);
  }
</script>

{#snippet heading(column: SortColumn, title: string, number = false)}
  {const down = $derived(order.column === column && !order.down)}
  <th scope="col" class={{ number }} aria-sort={sorting(column)}>
    <button class="bare small" onclick={() => router.replaceOptions({ order: writeOrder({ column, down }) })}>
      {title}{#if order.column === column}<span aria-hidden="true">{order.down ? "↓" : "↑"}</span>{/if}
    </button>
  </th>
{/snippet}

{#snippet lost(submission: Submission)}
  {const checks = $derived(lostChecks(submission, route.rubric))}
  {#each checks.slice(0, MAX_LISTED) as check (check.id)}
    {const replay = $derived(replayOf(submission, check))}
    {const name = $derived(check.id.replace("strict.", ""))}
    {#if replay}
      <a
        class="check mono small"
        title="{check.title}: show tick {check.tick}"
        {...link(runRoute(replay, { tick: snapshotAfter(check.tick!) }))}
      >
        {name}
      </a>
    {:else}
      <span class="check mono small" title={check.title}>{name}</span>
    {/if}
  {:else}
    <span class="quiet">
      {isCorrected(submission) ? "–" : "none"}
    </span>
  {/each}
  {#if checks.length > MAX_LISTED}<span class="quiet">+{checks.length - MAX_LISTED}</span>{/if}
{/snippet}

<section class="stack" aria-labelledby="rows-title">
  <div class="apart">
    <h2 id="rows-title">
      Submissions <span class="quiet" aria-live="polite">
        {found.length === submissions.length ? submissions.length : `${found.length} of ${submissions.length}`}
      </span>
    </h2>
    <input
      type="search"
      placeholder="Filter: a name, or a check such as read.3.1"
      aria-label="Filter submissions"
      value={route.words}
      oninput={(event) => router.replaceOptions({ words: event.currentTarget.value })}
    />
  </div>
  <!-- svelte-ignore a11y_no_noninteractive_tabindex -->
  <div class="box scroll" role="region" aria-label="Submissions" tabindex="0">
    <table>
      <thead>
        {#if kinds.length > 1}
          <tr class="group">
            <td></td>{#each kinds as kind (kind)}<th colspan={rubrics.length} scope="colgroup">
                {kind === "mp1" ? "Assignment 1" : "Assignment 2"}
              </th>{/each}<td></td>
          </tr>
        {/if}
        <tr>
          {@render heading("name", "Submission")}
          {#each sections as { kind, rubric } (kind + rubric)}{@render heading(
              `${kind}.${rubric}`,
              describeRubric(rubric, submissions).title,
              true,
            )}{/each}
          {@render heading("lost", `Lost checks, ${route.rubric}`)}
        </tr>
      </thead>
      <tbody>
        {#each rows as submission (submission.number)}
          <tr>
            <th scope="row" class="wrap">
              <a {...link(submissionRoute(submission, route))}>{submission.name}</a>
              {#if isCorrected(submission)}<span class="pill small corrected">corrected by staff</span>{/if}
            </th>
            {#each sections as { kind, rubric } (kind + rubric)}
              {const section = $derived(sectionOf(submission, kind, rubric))}
              <td
                class="number {rubric === 'strict' ? 'quiet' : ''} {section && section.total >= section.max
                  ? 'good'
                  : ''}"
              >
                {#if section}{section.total} <span class="quiet small">/ {section.max}</span>{:else}<span class="quiet">
                    –
                  </span>{/if}
              </td>
            {/each}
            <td class="lost">
              {#if submission.error}<span class="bad small wrap">
                  {submission.error}
                </span>{:else if !sections.some(({ kind, rubric }) => sectionOf(submission, kind, rubric))}<span
                  class="quiet small wrap"
                >
                  {submission.sets[0]?.notes[0]}
                </span>{:else}{@render lost(submission)}{/if}
            </td>
          </tr>
        {:else}
          <tr><td colspan={sections.length + 2} class="quiet">No submission matches “{route.words}”.</td></tr>
        {/each}
      </tbody>
    </table>
  </div>
</section>

<style>
  section {
    --gap: 0.75rem;
  }
  h2 {
    font-size: 1rem;
  }
  input {
    max-width: 24rem;
  }
  .scroll {
    overflow-x: auto;
  }
  table {
    font-size: var(--body);
  }
  th,
  td {
    padding: 0.375rem 0.75rem;
  }
  thead th {
    padding: 0.125rem 0.25rem;
    white-space: nowrap;
  }
  .group th {
    border-left: 1px solid var(--line);
    font-size: var(--small);
    text-align: center;
  }
  .group td {
    padding: 0;
  }
  thead button {
    color: inherit;
    font-weight: 600;
  }
  tbody tr:hover {
    background: var(--sunk);
  }
  tbody th {
    max-width: 20rem;
  }
  .number {
    white-space: nowrap;
  }
  .corrected {
    background: var(--accent-soft);
    color: var(--text);
    font-weight: 400;
  }
  .lost {
    min-width: 12rem;
  }
  .check {
    display: inline-block;
    padding: 0 0.375rem;
    border-radius: 0.25rem;
    background: var(--failed-soft);
    color: var(--text);
    text-decoration: none;
    white-space: nowrap;
  }
  a.check:hover {
    text-decoration: underline;
  }
</style>
