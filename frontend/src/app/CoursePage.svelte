<script lang="ts">
  /**
   * Shows the grade of the built-in store or a user's node in the course's scenarios. Each check links to its run.
   *
   * The result and all points are the server's. The runs that this page starts only give the rows something to open.
   */
  import { onDestroy } from "svelte";
  import { link } from "../routing/router.svelte";
  import { runRoute, snapshotAfter } from "../routing/routes";
  import { readCourseGrade } from "../run/api";
  import OutcomeLink from "../run/OutcomeLink.svelte";
  import { joinWords, verdict } from "../run/phrasing";
  import { whyCheck } from "../run/results";
  import { OUTCOMES } from "../run/runResult";
  import { checksOf, shortTitleOf } from "../run/score";
  import { servedFiles } from "../run/servedFiles.svelte";
  import { standings } from "../run/standings.svelte";
  import { ASSIGNMENT_IDS, ASSIGNMENTS, SCENARIOS } from "../run/submissions";
  import ErrorPanel from "../ui/ErrorPanel.svelte";
  import Header from "../ui/Header.svelte";
  import Sentence from "../ui/Sentence.svelte";
  import Verdict from "../ui/Verdict.svelte";
  import NextStep from "../workbench/NextStep.svelte";
  import type { Check, GradingResult, RunGrade, ScenarioPoints } from "../wire";
  import { CourseGrading } from "./courseGrading.svelte";

  /** `node` is the reference of the node to grade, or undefined for the built-in store. Each node gets a new page. */
  let { node }: { node?: string | undefined } = $props();

  // svelte-ignore state_referenced_locally
  const grading = new CourseGrading(node);
  const { scenarios, replacedFiles, problem, refusal } = $derived(grading);

  const nodeName = $derived(node?.split("@")[0]);
  const served = $derived(nodeName ? servedFiles.ofNode(nodeName) : undefined);
  /** A name without a version stands for the newest one. */
  const isNewest = $derived(node === nodeName || node === served?.node);
  /** Whether the node is C++ that Ringscope cannot simulate. Only the course's driver grades it. */
  const hasNoRuns = $derived(isNewest && Boolean(served?.refusal));
  /** The best name that is known for the node's file or folder. It is undefined for the built-in store. */
  const file = $derived.by(() => {
    if (!nodeName) return undefined;
    return served?.source || grading.findings.source || served?.file || nodeName;
  });

  const gradedCount = $derived(scenarios.filter(({ grade }) => grade).length);
  const hasAllRuns = $derived(hasNoRuns || (gradedCount > 0 && gradedCount === scenarios.length));
  const standing = $derived(hasAllRuns && !refusal ? standings.of(node ?? "") : null);
  const result = $derived(standing?.result);
  const groups = $derived(
    ASSIGNMENT_IDS.map((assignment) => ({
      title: ASSIGNMENTS[assignment],
      total: result && standing?.report?.[assignment],
      tests: (hasNoRuns ? SCENARIOS.filter(({ name }) => pointsIn(name)) : scenarios).filter(
        ({ kind }) => kind === assignment,
      ),
    })).filter(({ tests }) => tests.length),
  );

  const pointsIn = (test: string) => standing?.scenarios.find(({ name }) => name === test);
  const liveGradeOf = (test: string) => scenarios.find(({ name }) => name === test)?.grade ?? null;
  /** Return whether the rows of a test's checks do not show the cause of its `result`, and the headline may not. */
  const isHidden = ({ cause }: GradingResult) => !["course", "points", "build", "unconfirmed"].includes(cause);

  /** Return the first snapshot that shows the result of `check`, or null if only the end of the run does. */
  function findResultSnapshot(grade: RunGrade, check: Check): number | null {
    // Tests that start together share a line of the banner, which waits for all their results.
    const together = checksOf(grade).filter(({ starts_at }) => starts_at === check.starts_at);
    const ticks = together.map(({ result_at }) => result_at ?? Infinity);
    // A check can pass at first, and fail because of a later event.
    if (check.passed === false) ticks.push(check.tick ?? Infinity);
    const snapshot = snapshotAfter(Math.max(...ticks));
    return snapshot < grade.tick ? snapshot : null;
  }

  /** Return the link to the tick that decides a check in the live run. If it has failed there, also open the reason. */
  function routeOf(grade: RunGrade, id: string) {
    const check = checksOf(grade).find((check) => check.id === id);
    if (!check) return runRoute(grade.run);
    const why = check.passed === false ? whyCheck(check) : null;
    return runRoute(grade.run, { tick: findResultSnapshot(grade, check), why });
  }

  /** Start the grading, or continue it after a problem. If there is nothing to run, only dismiss the problem. */
  function gradeAll() {
    if (hasNoRuns) grading.problem = null;
    else void grading.gradeAll();
  }

  $effect(() => standings.follow(node ?? "", readCourseGrade));
  document.title = "The course's grade · Ringscope";
  gradeAll();
  onDestroy(() => grading.cancel());
</script>

<Header keys={[]} />
<main class="stack">
  <div class="stack" aria-live="polite">
    <h1 class="headline" data-outcome={result?.outcome}>
      {#if node && (problem || refusal || standings.failure)}{file} is not graded
      {:else if !result}Grading {file ?? "the course's scenarios"}…
      {:else}
        {const { outcome, line } = $derived(result)}
        {const { word, tone } = $derived(OUTCOMES[outcome])}
        <span class={tone}><OutcomeLink {outcome}>{word}</OutcomeLink></span>{line.headline.slice(word.length)}
      {/if}
    </h1>
    {#if result}
      {const { detail, advice, parts } = $derived(result.line)}
      <p class="wrap" data-course-result data-cause={result.cause}>
        <Sentence text={[detail, advice, ...parts].filter(Boolean).join(" ")} />
      </p>
    {/if}
    {#if result && !hasNoRuns}
      <p class="quiet">
        {#if standing?.confirmation?.done && !standing.confirmation.limit}
          The points are from runs with the course's driver. A row opens the live run, which uses Ringscope's driver and
          one seed.
        {:else}
          Click a row to open its run. If the check failed, the run also shows why.
        {/if}
      </p>
    {/if}
    {#if replacedFiles.length}
      {const files = $derived(joinWords(replacedFiles))}
      <p class="notice">
        This is not the course's grade, because an upload has replaced the course's version of {files}.
      </p>
    {/if}
    {#if served?.error}
      <p class="notice bad wrap" role="alert">This is the grade of an earlier version. {served.error}</p>
    {:else if served?.node && !isNewest}
      <p class="notice">
        You have saved a newer version of {file}.
        <a {...link({ name: "course", node: served.node })}>Grade the new version</a>
      </p>
    {/if}
  </div>
  {#if problem}
    <section class="notice bad"><ErrorPanel {problem} again={gradeAll} home={false} /></section>
  {:else if refusal}
    <p class="notice bad" role="alert">{refusal}</p>
  {:else if !standing && !standings.failure}
    <progress aria-label="Scenarios graded" max={scenarios.length + 1} value={gradedCount}></progress>
  {/if}
  {#if (hasAllRuns || grading.findings.isCpp) && !refusal}<NextStep node={node ?? ""} isOnCoursePage />{/if}
  <div class="assignments">
    {#each refusal || standings.failure ? [] : groups as { title, total, tests } (title)}
      <section class="box" aria-label={title}>
        <h2 class="apart">
          {title}
          {#if total}<span>{total.total} of {total.max}</span>{/if}
        </h2>
        {#each tests as { name, words } (name)}
          {@render test(name, words, pointsIn(name))}
        {/each}
      </section>
    {/each}
  </div>
</main>

{#snippet test(name: string, words: string, points: ScenarioPoints | undefined)}
  {const grade = $derived(liveGradeOf(name))}
  {const result = $derived(points?.result)}
  <div class="scenario small" data-run-of={name}>
    <h3 class="small">{name} <span class="quiet">{words}</span></h3>
    {#if points && result}
      {const { word, tone } = $derived(OUTCOMES[result.outcome])}
      <span class="outcome">
        <strong class={tone} data-listed-outcome={result.outcome}>{word}</strong>
        <span data-points-of={name}><strong>{points.points}</strong><span class="quiet">/{points.max}</span></span>
      </span>
    {:else if grade && standing}
      <a class="outcome" {...link(runRoute(grade.run))}>Open the live run</a>
    {/if}
  </div>
  {#if points && result}
    {#if isHidden(result)}
      <a
        class="notice {OUTCOMES[result.outcome].tone} result small wrap"
        data-scenario={name}
        data-cause={result.cause}
        {...grade && link(runRoute(grade.run))}
      >
        <Sentence text={result.line.detail} />
      </a>
    {/if}
    <ul>
      {#each points.checks as check (check.id)}
        <li>{@render checkRow(grade, check)}</li>
      {/each}
    </ul>
  {:else}
    <div class="skeleton" aria-hidden="true"></div>
  {/if}
{/snippet}

{#snippet checkRow(grade: RunGrade | null, check: Check)}
  <a data-check={check.id} title={check.reason} {...grade && link(routeOf(grade, check.id))}>
    <Verdict state={check.applies ? verdict(check) : "inapplicable"} /><span>
      {shortTitleOf(check)}
    </span><span class="small"><strong>{check.points}</strong><span class="quiet">/{check.max}</span></span>
    {#if check.passed === false}<span class="quiet small wrap reason"><Sentence text={check.reason} /></span>{/if}
  </a>
{/snippet}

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
  .assignments {
    display: grid;
    grid-template-columns: repeat(auto-fit, minmax(min(26rem, 100%), 1fr));
    gap: 1rem;
    align-items: start;
  }
  .box {
    padding: 1rem;
  }
  h2 {
    font-size: 1rem;
  }
  .scenario {
    display: flex;
    gap: 0.5rem;
    justify-content: space-between;
    margin: 0.75rem 0.25rem 0.25rem 0;
  }
  .outcome {
    white-space: nowrap;
  }
  h3 span {
    font-weight: 400;
  }
  li a {
    display: grid;
    grid-template-columns: auto minmax(0, 1fr) auto;
    gap: 0.5rem;
    align-items: center;
    padding: 0.25rem;
    border-top: 1px solid var(--line);
    color: var(--text);
    text-decoration: none;
  }
  .result {
    display: block;
    margin-bottom: 0.25rem;
    text-decoration: none;
  }
  .reason {
    grid-column: 2 / -1;
    margin-top: -0.5rem;
  }
  li a[href]:hover {
    background: var(--sunk);
  }
  .skeleton {
    height: 3.5rem;
  }
</style>
