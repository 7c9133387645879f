<script lang="ts">
  /** The start page. It offers scenarios to run, links to lessons and grading, and lists the recent runs. */
  import { onMount } from "svelte";
  import { COURSE, IS_SITE, ROOT, runRoute, SUITE } from "../routing/routes";
  import { link } from "../routing/router.svelte";
  import { readRuns, readScenarios, ApiError } from "../run/api";
  import { runTitle } from "../run/family";
  import { scenarioLoader } from "../run/scenarioLoader.svelte";
  import { servedFiles } from "../run/servedFiles.svelte";
  import { fileOpener } from "../run/userFiles";
  import ChooseFiles from "../ui/ChooseFiles.svelte";
  import Icon from "../ui/Icon.svelte";
  import Header from "../ui/Header.svelte";
  import ManualLink from "../ui/ManualLink.svelte";
  import NeedsServer from "../ui/NeedsServer.svelte";
  import ErrorPanel from "../ui/ErrorPanel.svelte";
  import type { Problem, RunInfo, ScenarioInfo } from "../wire";
  import CourseScenarios from "./CourseScenarios.svelte";
  import EntryCards from "./EntryCards.svelte";
  import HeroRing from "./HeroRing.svelte";
  import OwnCode from "./OwnCode.svelte";
  import RecentRuns from "./RecentRuns.svelte";
  import ScenarioList from "./ScenarioList.svelte";

  let scenarios = $state.raw<ScenarioInfo[] | null>(null);
  let runs = $state.raw<RunInfo[] | null>(null);
  let runsError = $state("");
  let problem = $state.raw<Problem | null>(null);

  const servedNode = $derived(servedFiles.own);
  const playing = $derived(
    runs?.find(
      ({ state, of_lesson, node }) =>
        state === "running" && !of_lesson && (!servedNode || node?.source === servedNode.source),
    ) ?? null,
  );

  async function loadScenarios() {
    problem = null;
    try {
      scenarios = await readScenarios();
    } catch (error) {
      if (error instanceof ApiError) problem = error.problem;
    }
  }

  async function loadRuns() {
    try {
      runs = await readRuns();
      runsError = "";
    } catch (error) {
      if (error instanceof ApiError) runsError = error.message;
    }
  }

  const load = () => Promise.all([loadScenarios(), loadRuns()]);

  onMount(() => {
    document.title = "Ringscope";
    void load();
    void servedFiles.followIfAny();
  });
</script>

<Header>
  {#snippet tools()}
    {#if !IS_SITE}<a class="api" href="{ROOT}/openapi/swagger">REST API</a>{/if}
  {/snippet}
</Header>
<!-- Hidden until the served files are known, so that an early click does not run the built-in store by mistake. -->
<main class={["stack", { waiting: !IS_SITE && !servedFiles.isKnown }]}>
  <section class="stack hero">
    {#if servedNode}
      <h1 class="headline wrap">Watch {servedNode.source} run</h1>
      <p class="quiet">
        Every peer runs your code. When you save the code, the scenario runs again. Load a scenario, watch it live,
        crash peers with a click, and see which checks pass.
      </p>
      {#if servedNode.error}
        <div class="notice bad" role="alert">
          <strong>The version that you saved last cannot be loaded, so the peers run the previous version.</strong>
          <pre class="small">{servedNode.error}</pre>
        </div>
      {/if}
    {:else}
      <h1 class="headline">Watch a key-value store survive</h1>
      <p class="quiet">
        Peers on an emulated network gossip about who is alive and keep three copies of every key. Load a scenario,
        watch it live, crash peers with a click, and see which checks pass.
      </p>
    {/if}
    {#if IS_SITE}
      <p>
        Everything runs in your browser. <a {...link({ name: "write", node: null })}>Write your own node</a>, or read
        the <ManualLink page="index.html">manual</ManualLink>.
      </p>
    {/if}
    <div class="row ways">
      <ChooseFiles text="Load a .conf" label="Choose a file" many primary onchoose={fileOpener.open} />
      {#if !servedNode || servedNode.tests.length}
        <a {...link(COURSE)}><Icon name="check" /> Grade {servedNode?.source ?? "all seven"}</a>
      {:else}
        <button
          disabled={scenarioLoader.busy}
          onclick={() => scenarioLoader.scenario(servedNode.name, undefined, servedNode.node)}
        >
          <Icon name="play" size={0.875} /> Run {servedNode.source}
        </button>
      {/if}
      <a {...link(SUITE)}><Icon name="check" /> Test with a suite</a>
      {#if playing}<a class="watch" {...link(runRoute(playing.id))}>
          <Icon name="play" size={0.875} /> Watch {runTitle(playing)}
        </a>{/if}
    </div>
    <p class="quiet small hint">
      Or drop the file on this page. You can also drop a folder of tests, logs, lessons and zip files.
    </p>
    {#if !IS_SITE}<OwnCode />{/if}
    <div class="picture"><HeroRing /></div>
  </section>

  <CourseScenarios {scenarios} />

  <EntryCards {scenarios} />

  {#if problem}
    <section class="notice bad"><ErrorPanel {problem} again={load} home={false} /></section>
  {:else}
    <ScenarioList {scenarios} />
  {/if}

  <RecentRuns {runs} error={runsError} reload={loadRuns} />
  {#if IS_SITE}
    <NeedsServer what="Seeing other people's runs" />
  {:else}
    <p class="quiet small">
      You can also use Ringscope through its <a href="{ROOT}/openapi/swagger">REST interface</a>, in
      <ManualLink page="how-to/jupyter.html">Jupyter</ManualLink>, or on the
      <ManualLink page="reference/cli.html">command line</ManualLink>.
    </p>
  {/if}
</main>

<style>
  main {
    --gap: 2rem;
    max-width: 64rem;
    margin: 0 auto;
    padding: 2rem 1rem 4rem;
  }
  .api {
    align-self: center;
    padding-inline: 0.5rem;
  }
  .waiting {
    visibility: hidden;
  }
  pre {
    max-height: 10rem;
    margin: 0.25rem 0 0;
    overflow: auto;
    white-space: pre-wrap;
  }
  .notice,
  h1 {
    max-width: 42rem;
  }
  .hero {
    --gap: 0.75rem;
    position: relative;
  }
  .ways {
    --gap: 0.5rem 0.75rem;
    max-width: 42rem;
    margin-top: 0.25rem;
  }
  .ways > :global(:is(a, button)) {
    display: inline-flex;
    gap: 0.5rem;
    align-items: center;
    min-height: 2.75rem;
    padding: 0.25rem 1.25rem;
    border: 1px solid var(--accent);
    border-radius: 1.5rem;
    font-size: 1rem;
    font-weight: 600;
    text-decoration: none;
  }
  .ways a:hover {
    background: var(--accent-soft);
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
  .hero p:not(.hint) {
    max-width: 42rem;
    font-size: 1rem;
  }
</style>
