<script lang="ts">
  /** The page of a suite: the form that starts a grading, its progress, and then the table of tests by stores. */
  import { ROOT } from "../routing/routes";
  import { ApiError, cancelSuiteGrading, readSuiteGrading } from "../run/api";
  import { OUTCOMES } from "../run/runResult";
  import { servedFiles } from "../run/servedFiles.svelte";
  import ErrorPanel from "../ui/ErrorPanel.svelte";
  import Header from "../ui/Header.svelte";
  import ManualLink from "../ui/ManualLink.svelte";
  import Sentence from "../ui/Sentence.svelte";
  import { showToast } from "../ui/toasts.svelte";
  import type { Grading, Problem } from "../wire";
  import { suite } from "./suite.svelte";
  import SuiteForm from "./SuiteForm.svelte";
  import SuiteGrid from "./SuiteGrid.svelte";

  /** `job` is the id of the grading to show, or null for the form alone. */
  let { job }: { job: string | null } = $props();

  const POLL_INTERVAL_MS = 300;

  let grading = $state.raw<Grading | null>(null);
  let problem = $state.raw<Problem | null>(null);
  /** Counts the clicks on "Try again", each of which restarts the polling. */
  let attempts = $state(0);

  const isRunning = $derived(job !== null && !problem && (grading?.state ?? "running") === "running");

  /** Poll the grading `id` until it ends, or until `signal` is aborted. */
  async function follow(id: string, signal: AbortSignal) {
    try {
      let latest = await readSuiteGrading(id, signal);
      suite.adopt(latest);
      while (latest.state === "running") {
        grading = latest;
        await new Promise((resolve) => setTimeout(resolve, POLL_INTERVAL_MS));
        latest = await readSuiteGrading(id, signal);
      }
      grading = latest;
    } catch (error) {
      if (signal.aborted) return;
      if (!(error instanceof ApiError)) throw error;
      problem = error.problem;
    }
  }

  function cancel(id: string) {
    cancelSuiteGrading(id).catch((error: Error) => showToast(error.message, "The grading continues", "bad"));
  }

  $effect(() => {
    void attempts;
    grading = null;
    problem = null;
    const stop = new AbortController();
    if (job !== null) void follow(job, stop.signal);
    return () => stop.abort();
  });
  document.title = "A suite of tests · Ringscope";
  void servedFiles.followIfAny();
</script>

<Header keys={[]} />
<main class="stack">
  <div class="stack" aria-live="polite">
    {#if problem}
      <section class="notice bad"><ErrorPanel {problem} again={() => attempts++} home={false} /></section>
    {:else if isRunning || suite.isStarting}
      <h1 class="headline">Grading the tests…</h1>
    {:else if grading?.verdict}
      {const { word, tone } = $derived(OUTCOMES[grading.verdict])}
      <h1 class="headline" data-outcome={grading.verdict}>Suite: <span class={tone}>{word}</span></h1>
      <p class="wrap"><Sentence text={grading.summary.replace(`${word}. `, "")} /></p>
    {:else if grading}
      <h1 class="headline">The tests were not graded</h1>
      <p class="notice bad wrap">{grading.error ?? "The grading was cancelled."}</p>
    {:else if suite.refusal}
      <h1 class="headline">The tests were not graded</h1>
      <pre class="notice bad wrap" role="alert">{suite.refusal.detail || suite.refusal.title}</pre>
    {:else}
      <h1 class="headline">Grade a suite of tests</h1>
      <p class="quiet">
        A test is a .conf with <ManualLink page="reference/expectations.html">expectations</ManualLink>. Each test runs
        on each store. Choose your tests, or drop the files, their folder or a zip on this page.
      </p>
    {/if}
  </div>
  {#if grading?.state === "running"}
    {const { done, total, job: id } = $derived(grading)}
    <progress aria-label="Runs graded" max={total} value={done}></progress>
    <p class="apart">
      <span class="quiet">{done} of {total} runs are done.</span>
      <button onclick={() => cancel(id)}>Cancel</button>
    </p>
  {:else if isRunning || suite.isStarting}
    <progress aria-label="Runs graded"></progress>
  {:else}
    {#if grading?.table}
      <SuiteGrid table={grading.table} />
      <p class="apart small">
        <span class="quiet">Click a result to open its run. If a check has failed, the run opens at that check.</span>
        <a href="{ROOT}/api/grade/{grading.job}/junit.xml" download="junit.xml">JUnit report</a>
      </p>
    {:else if grading?.verdict}
      <p class="notice">There is no table, because no scenario has an expectation and only one store was graded.</p>
    {/if}
    <SuiteForm />
  {/if}
</main>

<style>
  main {
    --gap: 1rem;
    max-width: 72rem;
    margin: 0 auto;
    padding: 1.5rem 1rem 3rem;
  }
  progress {
    width: 100%;
    accent-color: var(--accent);
  }
  pre {
    white-space: pre-wrap;
  }
</style>
