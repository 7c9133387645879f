<script lang="ts">
  /** Lists all runs, newest first, with their results. The user can find, compare, label and delete them. */
  import { tick } from "svelte";
  import { SvelteSet } from "svelte/reactivity";
  import { link } from "../routing/router.svelte";
  import { IS_SITE, lastTickOf, runRoute } from "../routing/routes";
  import { runTitle } from "../run/family";
  import { followFinalGrades } from "../run/finalGrades.svelte";
  import OutcomeWord from "../run/OutcomeWord.svelte";
  import { plural } from "../run/phrasing";
  import { scoreOf } from "../run/score";
  import { servedFiles } from "../run/servedFiles.svelte";
  import Icon from "../ui/Icon.svelte";
  import type { RunInfo } from "../wire";
  import RunDialog from "./RunDialog.svelte";
  import { filterRuns, listRows, type RunRow } from "./runList";

  let {
    runs,
    error,
    reload,
  }: {
    /** All runs, or null until they have been loaded. */
    runs: readonly RunInfo[] | null;
    /** Why the last loading of the runs has failed, or "". */
    error: string;
    reload: () => Promise<void>;
  } = $props();

  const FIRST_ROWS = 30;
  const MORE_ROWS = 100;
  let query = $state("");
  let maxRows = $state(FIRST_ROWS);
  const unfolded = new SvelteSet<string>();
  let dialog = $state.raw<{ run: RunInfo; task: "label" | "delete" } | null>(null);
  let heading: HTMLElement;
  let list: HTMLElement | undefined = $state();

  const isFiltered = $derived(query.trim() !== "");
  const rows: readonly RunRow[] = $derived(
    isFiltered
      ? filterRuns(runs ?? [], query).map((run) => ({ run, isIndented: false }))
      : listRows(runs ?? [], unfolded),
  );
  const shown = $derived(rows.slice(0, maxRows));
  const grades = followFinalGrades(() => shown.map(({ run }) => run));

  /** The ids of up to two runs that are selected for comparison. */
  let selected: readonly string[] = $state.raw([]);
  const toggle = (id: string) =>
    (selected = selected.includes(id) ? selected.filter((otherId) => otherId !== id) : [...selected.slice(-1), id]);

  /** Describe what distinguishes a run from others of the same scenario: its code, and its actions or its fork. */
  function describeVariant({ injected, parent, forked_at, node }: RunInfo): string {
    const actions = injected.map(({ words }) => words);
    const branch = parent === null ? "" : `branch at tick ${forked_at}`;
    const codeName = node?.source ?? (servedFiles.named.length ? "built-in store" : "");
    return [codeName, actions.length ? `you ${actions.join(", ")}` : branch].filter(Boolean).join(", ");
  }

  function started({ created }: RunInfo): string {
    const date = new Date(created);
    return Number.isNaN(date.valueOf())
      ? created
      : date.toLocaleString("en-GB", { dateStyle: "medium", timeStyle: "short" });
  }

  /** Focus the link of the row `index`, or of the last row, because the button that had the focus may be gone. */
  async function focusRow(index: number) {
    await tick();
    const links = list?.querySelectorAll("a") ?? [];
    (links[Math.min(index, links.length - 1)] ?? heading).focus();
  }

  function showMore() {
    void focusRow(maxRows);
    maxRows += MORE_ROWS;
  }

  function toggleFold({ family, count }: NonNullable<RunRow["fold"]>) {
    // The other rows stay on the page, and so does the button.
    if (unfolded.delete(family)) maxRows = Math.max(FIRST_ROWS, maxRows - count);
    else {
      unfolded.add(family);
      maxRows += count;
    }
  }

  async function afterChange() {
    const { run, task } = dialog!;
    const index = rows.findIndex((row) => row.run.id === run.id);
    dialog = null;
    if (task === "delete") selected = selected.filter((id) => id !== run.id);
    await reload();
    await focusRow(index);
  }
</script>

<section aria-labelledby="recent">
  <div class="apart">
    <h2 id="recent" tabindex="-1" bind:this={heading}>Recent runs</h2>
    {#if selected.length === 2}
      <a {...link({ name: "compare", a: selected[0]!, b: selected[1]!, tick: null })}>Compare the two</a>
    {:else if shown.length > 1}
      <span class="quiet small">{selected.length ? "Select one more run" : "Select two runs"} to compare them</span>
    {/if}
  </div>
  {#if error}
    <p class="notice bad" role="alert">
      The runs could not be loaded. {error}
      <button class="link" onclick={() => reload().then(() => focusRow(0))}>Try again</button>
    </p>
  {:else if runs === null}
    <p class="empty" aria-busy="true">Loading…</p>
  {:else if !runs.length}
    <p class="empty">
      No runs yet. Start a scenario above. Runs are kept {IS_SITE
        ? "in this browser"
        : "here, even after the server restarts"}.
    </p>
  {:else}
    <div class="row filter">
      <input
        type="search"
        aria-label="Find a run"
        placeholder="Find a run by name, label or action"
        bind:value={query}
        oninput={() => (maxRows = FIRST_ROWS)}
      />
      <span class="quiet small" role="status">
        {isFiltered ? `${rows.length} of ` : ""}{plural(runs.length, "run")}
      </span>
    </div>
    {#if !rows.length}<p class="empty wrap">No run matches “{query.trim()}”.</p>{/if}
    <ul bind:this={list} hidden={!rows.length}>
      {#each shown as { run, isIndented, fold } (run.id)}
        {const grade = $derived(grades.get(run.id) ?? null)}
        {const outcome = $derived(grade?.verdict?.outcome)}
        {const score = $derived(scoreOf(grade))}
        <li class={{ indented: isIndented }}>
          <input
            type="checkbox"
            aria-label="Compare {runTitle(run)}"
            checked={selected.includes(run.id)}
            onchange={() => toggle(run.id)}
          />
          <a title="Run id {run.run_id}" {...link(runRoute(run.id))}>
            <span class="one-line">
              <strong>{runTitle(run)}</strong> <span class="quiet">{describeVariant(run)}</span>
            </span>
            {#if outcome}
              <span data-outcome={outcome}>
                <OutcomeWord {grade} />
                {#if score?.max}<span class="quiet">{score.won} of {score.max} points</span>{/if}
              </span>
            {:else}
              <span class="quiet">
                {run.state === "finished" ? "finished" : `${run.state} at tick ${lastTickOf(run.tick)}`}
              </span>
            {/if}
            <span class="quiet">{plural(run.peers, "peer")}, seed {run.seed}</span>
            <span class="quiet when">{started(run)}</span>
          </a>
          <button
            class="bare"
            aria-label="Label {runTitle(run)}"
            title="Label this run"
            onclick={() => (dialog = { run, task: "label" })}
          >
            <Icon name="pencil" size={0.875} />
          </button>
          <button
            class="bare"
            aria-label="Delete {runTitle(run)}"
            title="Delete this run"
            onclick={() => (dialog = { run, task: "delete" })}
          >
            <Icon name="cross" size={0.875} />
          </button>
          {#if fold}
            {const isOpen = $derived(unfolded.has(fold.family))}
            <button class="link small fold" aria-expanded={isOpen} onclick={() => toggleFold(fold)}>
              {isOpen ? "Hide" : "Show"}
              {fold.count} older {fold.count === 1 ? "branch" : "branches"}
            </button>
          {/if}
        </li>
      {/each}
    </ul>
    {#if rows.length > maxRows}<button class="more" onclick={showMore}>Show older runs</button>{/if}
  {/if}
</section>

{#if dialog}
  <RunDialog
    {...dialog}
    details={[describeVariant(dialog.run), started(dialog.run)].filter(Boolean).join(" · ")}
    onclose={() => (dialog = null)}
    ondone={afterChange}
  />
{/if}

<style>
  h2 {
    font-size: 1.125rem;
  }
  ul {
    margin-top: 0.5rem;
    border-top: 1px solid var(--line);
  }
  li {
    display: grid;
    grid-template-columns: auto minmax(0, 1fr) auto auto;
    gap: 0 0.25rem;
    align-items: center;
    border-bottom: 1px solid var(--line);
  }
  .filter,
  .more,
  .notice {
    margin-top: 0.5rem;
  }
  .filter input {
    flex: 0 1 20rem;
    width: auto;
    min-width: 0;
  }
  .indented .one-line {
    padding-left: 1rem;
  }
  li .bare {
    min-width: 2rem;
    padding: 0.25rem;
    color: var(--quiet);
  }
  .fold {
    grid-column: 2 / -1;
    justify-self: start;
    min-height: 1.5rem;
    margin: 0 0 0.25rem 1.25rem;
  }
  li input {
    width: auto;
    accent-color: var(--accent);
  }
  li a {
    display: grid;
    grid-template-columns: minmax(0, 2.2fr) 1.3fr 1fr auto;
    gap: 1rem;
    padding: 0.5rem 0.25rem;
    color: var(--text);
    text-decoration: none;
  }
  li a:hover {
    background: var(--sunk);
  }
  @media (max-width: 760px) {
    li a {
      grid-template-columns: minmax(0, 1fr) auto;
      gap: 0.125rem 1rem;
    }
    .when {
      display: none;
    }
  }
  @media (max-width: 520px) {
    li a {
      grid-template-columns: minmax(0, 1fr);
    }
    .indented a {
      padding-left: 1.25rem;
    }
    .indented .one-line {
      padding-left: 0;
    }
  }
</style>
