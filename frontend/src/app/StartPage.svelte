<script lang="ts">
  /** The start page: entry cards, scenarios and recent runs. */
  import { onMount } from "svelte";
  import { IS_SITE, ROOT, runRoute } from "../routing/routes";
  import { link } from "../routing/router.svelte";
  import { readRuns, readScenarios, ApiError } from "../run/api";
  import { scenarioLoader } from "../run/scenarioLoader.svelte";
  import Icon from "../ui/Icon.svelte";
  import Header from "../ui/Header.svelte";
  import NeedsServer from "../ui/NeedsServer.svelte";
  import ErrorPanel from "../ui/ErrorPanel.svelte";
  import type { Problem, RunInfo, ScenarioInfo } from "../wire";
  import EntryCards from "./EntryCards.svelte";
  import HeroRing from "./HeroRing.svelte";
  import ScenarioList from "./ScenarioList.svelte";

  /** The scenario for a start: a read that must fail. */
  const FIRST = "two-crashes";
  /** Maximum number of recent runs shown. */
  const MAX_RECENT = 30;
  let scenarios = $state.raw<ScenarioInfo[] | null>(null);
  let runs = $state.raw<RunInfo[] | null>(null);
  let problem = $state.raw<Problem | null>(null);

  /** Ids of the runs to compare, at most two. */
  let selected: readonly string[] = $state.raw([]);
  const toggle = (id: string) => (selected = selected.includes(id) ? selected.filter((one) => one !== id) : [...selected.slice(-1), id]);

  const explored = $derived((runs ?? []).filter((run) => !run.label.startsWith("Lesson: ")));
  const playing = $derived(explored.find((run) => run.state === "running") ?? null);

  async function load() {
    problem = null;
    try {
      await Promise.all([readScenarios().then((all) => (scenarios = all)), readRuns().then((all) => (runs = all))]);
    } catch (error) {
      if (error instanceof ApiError) problem = error.problem;
    }
  }

  function started({ created }: RunInfo): string {
    const date = new Date(created);
    return Number.isNaN(date.valueOf()) ? created : date.toLocaleString("en-GB", { dateStyle: "medium", timeStyle: "short" });
  }

  onMount(() => {
    document.title = "Ringscope";
    void load();
  });
</script>

<Header />
<main class="stack">
  <section class="stack hero">
    <h1 class="headline">Watch a key-value store survive</h1>
    <p class="quiet">
      Peers on an emulated network gossip about who is alive and keep three copies of every key.
      See how it works, break it, rewind it, and see how it is graded.
    </p>
    {#if IS_SITE}
      <p>All of it runs in your browser. <a {...link({ name: "write", node: null })}>Write your own node</a>, or read the <a href="{ROOT}/manual/index.html">manual</a>.</p>
    {/if}
    {#if playing}
      <a class="watch" {...link(runRoute(playing.id, { story: 1 }))}><Icon name="play" size={0.875} /> Watch {playing.label || playing.name}</a>
    {:else}
      <button class="watch primary" disabled={scenarioLoader.busy} onclick={() => scenarioLoader.scenario(FIRST)}>
        <Icon name="play" size={0.875} /> Play “{FIRST}”
      </button>
    {/if}
    <div class="picture"><HeroRing /></div>
  </section>

  <EntryCards />

  {#if problem}
    <section class="notice bad"><ErrorPanel {problem} again={load} home={false} /></section>
  {:else}
    <ScenarioList {scenarios} />
  {/if}

  <section aria-labelledby="recent">
    <div class="apart">
      <h2 id="recent">Recent runs</h2>
      {#if selected.length === 2}
        <a {...link({ name: "compare", a: selected[0]!, b: selected[1]!, tick: null })}>Compare the two</a>
      {:else if runs && runs.length > 1}
        <span class="quiet small">{selected.length ? "Tick another one" : "Tick two"} to compare them</span>
      {/if}
    </div>
    {#if runs === null}
      <p class="empty" aria-busy="true">Loading…</p>
    {:else if !runs.length}
      <p class="empty">No run yet. Start a scenario above. Runs are kept {IS_SITE ? "in this browser" : "here, also after a restart of the server"}.</p>
    {:else}
      <ul>
        {#each runs.slice(0, MAX_RECENT) as run (run.id)}
          <li>
            <input type="checkbox" aria-label="Compare {run.label || run.name}" checked={selected.includes(run.id)} onchange={() => toggle(run.id)} />
            <a class="run" {...link(runRoute(run.id))}>
              <strong class="wrap">{run.label || run.name}</strong>
              <span class="quiet mono small one-line" title="Run id: hash of scenario, seed and injected actions">{run.run_id}</span>
              <span class="quiet">seed {run.seed}</span>
              <span class="quiet">{run.peers} peers</span>
              <span class="quiet">{run.state}, {run.tick} / {run.ticks}</span>
              <span class="quiet when">{started(run)}</span>
            </a>
          </li>
        {/each}
      </ul>
    {/if}
  </section>
  {#if IS_SITE}
    <NeedsServer what="Seeing other people's runs" />
  {:else}
    <p class="quiet small">For programs: the <a href="{ROOT}/openapi/swagger">REST interface</a>.</p>
  {/if}
</main>

<style>
  main {
    --gap: 2.5rem;
    max-width: 64rem;
    margin: 0 auto;
    padding: 3rem 1rem 4rem;
  }
  .hero {
    --gap: 0.75rem;
    position: relative;
  }
  .watch {
    display: inline-flex;
    gap: 0.5rem;
    align-items: center;
    justify-self: start;
    min-height: 2.75rem;
    margin-top: 0.5rem;
    padding: 0.25rem 1.5rem;
    border-radius: 1.5rem;
    background: var(--accent);
    color: var(--on-accent);
    font-size: 1rem;
    font-weight: 600;
    text-decoration: none;
  }
  .picture {
    position: absolute;
    top: 50%;
    right: 2.5rem;
    translate: 0 -50%;
  }
  @media (max-width: 999px) {
    .picture {
      display: none;
    }
  }
  .hero p {
    max-width: 40rem;
    font-size: 1rem;
  }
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
  .run {
    display: grid;
    grid-template-columns: minmax(8rem, 2fr) minmax(0, 1.25fr) 1fr 0.75fr 1.5fr auto;
    gap: 1rem;
    padding: 0.5rem 0.25rem;
    color: var(--text);
    text-decoration: none;
  }
  .run:hover {
    background: var(--sunk);
  }
  @media (max-width: 640px) {
    .run {
      grid-template-columns: 1fr auto;
      gap: 0.125rem 1rem;
    }
    .when {
      display: none;
    }
  }
</style>
