<script lang="ts">
  /** Shows the current step of an exercise: its text, its hint, and whether the learner's file passes its tests. */
  import { onMount } from "svelte";
  import { link } from "../routing/router.svelte";
  import { lastTickOf, LESSONS } from "../routing/routes";
  import { nodeOnPage } from "../run/nodeOnPage.svelte";
  import { plural } from "../run/phrasing";
  import Verdict, { type VerdictState } from "../ui/Verdict.svelte";
  import type { ExercisePlayer } from "./exercisePlayer.svelte";
  import Prose from "../ui/Prose.svelte";

  let { player }: { player: ExercisePlayer } = $props();

  const { exercise, step, index, view } = $derived(player);
  const result = $derived(player.results[index]);
  const error = $derived(player.file?.error ?? player.error);
  const isLast = $derived(index === exercise.steps.length - 1);
  let heading: HTMLElement;
  let body: HTMLElement;

  function stateOf(number: number): VerdictState {
    const found = player.results[number];
    return !found ? "pending" : found.passed ? "passed" : "failed";
  }

  onMount(() => {
    body.scrollTop = view.scroll;
    if (document.activeElement === document.body) heading.focus({ preventScroll: true });
  });
</script>

<section class="exercise" aria-label="Lesson">
  <div class="stack">
    <div class="apart">
      <h2 tabindex="-1" bind:this={heading}>{exercise.title}</h2>
      <a class="small" {...link(LESSONS)}>All lessons</a>
    </div>
    <nav class="row" aria-label="Steps">
      {#each exercise.steps as { title }, number (number)}
        <button
          class="bare"
          {title}
          aria-current={number === index ? "step" : undefined}
          onclick={() => player.go(number)}
        >
          <Verdict state={stateOf(number)} />{number + 1}
        </button>
      {/each}
    </nav>
  </div>
  <div class="stack body" bind:this={body} onscroll={({ currentTarget }) => (view.scroll = currentTarget.scrollTop)}>
    <h3>{step.title}</h3>
    <Prose text={player.done && isLast ? exercise.outlook : step.text} />
    <p><strong>Goal:</strong> {step.goal}</p>
    {#if nodeOnPage.run?.info}<p class="quiet small">
        This step runs its own scenario with {plural(nodeOnPage.run.info.peers, "peer")}, not the scenario in your file.
      </p>{/if}
    <details bind:open={view.hint}><summary>Hint</summary><Prose text={step.hint} /></details>
    {#if step.solution}
      <details bind:open={view.solution}>
        <summary>A solution</summary>
        <p class="quiet small">
          Add these methods to the code from the earlier steps. If a method already exists there, replace it.
        </p>
        <!-- svelte-ignore a11y_no_noninteractive_tabindex -->
        <pre tabindex="0">{step.solution.replace(/^(?=.)/gm, "    ")}</pre>
      </details>
    {/if}
  </div>
  <div class="row foot">
    <p
      class={["notice small", { good: !error && result?.passed, bad: error || result?.passed === false }]}
      role="status"
    >
      {#if error}
        <strong>Not checked.</strong>
        {nodeOnPage.editing && player.file?.error ? "The editor shows what is wrong." : error}
        {#if player.error}<button class="link" onclick={() => player.check()}>Try again</button>{/if}
      {:else if !result}
        Checking {exercise.node}.py…
      {:else if result.passed}
        <strong>Passed.</strong> {result.reason}
      {:else}
        <strong>Not yet.</strong>
        {(nodeOnPage.editing && result.brief) || result.reason}
        <button class="link" onclick={() => player.check()}>Go to tick {lastTickOf(result.tick)}</button>
      {/if}
    </p>
    {#if result?.passed && !isLast}<button class="primary" onclick={() => player.go(index + 1)}>Next</button>{/if}
  </div>
</section>

<style>
  .exercise {
    display: grid;
    grid-template: auto minmax(6rem, 1fr) auto / minmax(0, 1fr);
    height: 100%;
    overflow: auto;
    overflow-wrap: anywhere;
  }
  .exercise > div {
    padding: 0.5rem 1rem;
  }
  h2,
  h3 {
    font-size: 1rem;
  }
  nav {
    --gap: 0.125rem;
  }
  nav button {
    gap: 0.25rem;
    padding: 0 0.375rem;
  }
  nav [aria-current] {
    border-color: var(--accent);
    font-weight: 600;
  }
  .body {
    border-block: 1px solid var(--line);
    overflow: auto;
    line-height: 1.5;
  }
  summary {
    cursor: pointer;
  }
  pre {
    padding-block: 0.5rem;
    overflow: auto;
    background: var(--sunk);
  }
  .foot p {
    flex: 1;
  }
</style>
