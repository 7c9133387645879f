<script lang="ts">
  /** Lists the most recent runs with their result and points, and lets the user select two of them to compare. */
  import { link } from "../routing/router.svelte";
  import { IS_SITE, lastTickOf, runRoute } from "../routing/routes";
  import { runTitle } from "../run/family";
  import { followFinalGrades } from "../run/finalGrades.svelte";
  import OutcomeWord from "../run/OutcomeWord.svelte";
  import { plural } from "../run/phrasing";
  import { scoreOf } from "../run/score";
  import { servedFiles } from "../run/servedFiles.svelte";
  import type { RunInfo } from "../wire";

  /** `runs` is null while the list is loading. */
  let { runs }: { runs: readonly RunInfo[] | null } = $props();

  const MAX_SHOWN = 30;
  const shown = $derived(runs?.slice(0, MAX_SHOWN) ?? []);
  const grades = followFinalGrades(() => shown);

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
</script>

<section aria-labelledby="recent">
  <div class="apart">
    <h2 id="recent">Recent runs</h2>
    {#if selected.length === 2}
      <a {...link({ name: "compare", a: selected[0]!, b: selected[1]!, tick: null })}>Compare the two</a>
    {:else if shown.length > 1}
      <span class="quiet small">{selected.length ? "Select one more run" : "Select two runs"} to compare them</span>
    {/if}
  </div>
  {#if runs === null}
    <p class="empty" aria-busy="true">Loading…</p>
  {:else if !runs.length}
    <p class="empty">
      No runs yet. Start a scenario above. Runs are kept {IS_SITE
        ? "in this browser"
        : "here, even after the server restarts"}.
    </p>
  {:else}
    <ul>
      {#each shown as run (run.id)}
        {const grade = $derived(grades.get(run.id) ?? null)}
        {const outcome = $derived(grade?.verdict?.outcome)}
        {const score = $derived(scoreOf(grade))}
        <li>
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
        </li>
      {/each}
    </ul>
  {/if}
</section>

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
    grid-template-columns: auto minmax(0, 1fr);
    gap: 0.5rem;
    align-items: center;
    border-bottom: 1px solid var(--line);
  }
  input {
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
</style>
