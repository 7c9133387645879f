<script lang="ts">
  /** Shows the grade of the built-in store or a user's node in the course's scenarios. Each check links to its run. */
  import { onDestroy } from "svelte";
  import { link } from "../routing/router.svelte";
  import { runRoute, snapshotAfter } from "../routing/routes";
  import OutcomeLink from "../run/OutcomeLink.svelte";
  import OutcomeWord from "../run/OutcomeWord.svelte";
  import { joinWords, verdict } from "../run/phrasing";
  import { whyCheck } from "../run/results";
  import { findResult, OUTCOMES, type RunResult } from "../run/runResult";
  import { checksOf, shortTitleOf, stateOf } from "../run/score";
  import { servedFiles } from "../run/servedFiles.svelte";
  import { standings } from "../run/standings.svelte";
  import { ASSIGNMENTS } from "../run/submissions";
  import ErrorPanel from "../ui/ErrorPanel.svelte";
  import Header from "../ui/Header.svelte";
  import Verdict from "../ui/Verdict.svelte";
  import NextStep from "../workbench/NextStep.svelte";
  import ResultText from "../workbench/ResultText.svelte";
  import type { Check, RunGrade } from "../wire";
  import { CourseGrading } from "./courseGrading.svelte";
  import {
    byAssignment,
    courseResultOf,
    type CppStatus,
    findOfficialPoints,
    type GradedScenario,
  } from "./courseResult";

  /** `node` is the reference of the node to grade, or undefined for the built-in store. Each node gets a new page. */
  let { node }: { node?: string | undefined } = $props();

  // svelte-ignore state_referenced_locally
  const grading = new CourseGrading(node);
  const { scenarios, replacedFiles, problem, refusal } = $derived(grading);
  const tested = $derived(grading.findings.subject);

  const nodeName = $derived(node?.split("@")[0]);
  const served = $derived(nodeName ? servedFiles.ofNode(nodeName) : undefined);
  /** Whether the node is C++ that Ringscope cannot simulate. Only the course's driver grades it. */
  const hasNoRuns = $derived(served?.node === node && Boolean(served?.refusal));
  /** The best name that is known for the node's file or folder. It is undefined for the built-in store. */
  const file = $derived.by(() => {
    if (!nodeName) return undefined;
    return served?.source || grading.findings.source || served?.file || nodeName;
  });
  const subject = $derived.by(() => {
    if (tested?.kind === "example") return `The example ${file}`;
    return file ?? "The built-in store";
  });
  const cpp = $derived.by((): CppStatus | null => {
    const isCpp = grading.findings.isCpp || hasNoRuns;
    if (!node || !isCpp) return null;
    // The banner `NextStep` fetches the standing.
    return { standing: standings.of(node), hasRequestFailed: Boolean(standings.failure), hasLiveRuns: !hasNoRuns };
  });

  const gradedCount = $derived(scenarios.filter(({ grade }) => grade).length);
  const areAllGraded = $derived(gradedCount > 0 && gradedCount === scenarios.length);
  const isDone = $derived(hasNoRuns || areAllGraded);
  const result = $derived(isDone ? courseResultOf(subject, scenarios, cpp) : null);
  const officialPoints = $derived(findOfficialPoints(scenarios, cpp));

  /** Return the result of a run if the rows of its checks do not show the cause, and otherwise null. */
  function findHiddenResult(grade: RunGrade): RunResult | null {
    const cause = grade.verdict?.cause;
    return cause === "course" || cause === "points" ? null : findResult(grade, [], []);
  }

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

  /** Return the link to the tick that decides `check`. If the check has failed, the link also opens the reason. */
  function routeOf(grade: RunGrade, check: Check) {
    const why = check.passed === false ? whyCheck(check) : null;
    return runRoute(grade.run, { tick: findResultSnapshot(grade, check), why });
  }

  /** Start the grading, or continue it after a problem. If there is nothing to run, only dismiss the problem. */
  function gradeAll() {
    if (hasNoRuns) grading.problem = null;
    else void grading.gradeAll();
  }

  document.title = "The course's grade · Ringscope";
  gradeAll();
  onDestroy(() => grading.cancel());
</script>

<Header keys={[]} />
<main class="stack">
  <div class="stack" aria-live="polite">
    <h1 class="headline" data-outcome={result?.outcome}>
      {#if node && (problem || refusal)}{file} is not graded
      {:else if !result}Grading {file ?? "the course's scenarios"}…
      {:else}
        {const { outcome, text } = $derived(result)}
        <span class={OUTCOMES[outcome].tone}><OutcomeLink {outcome}>{OUTCOMES[outcome].word}.</OutcomeLink></span>
        {text}
      {/if}
    </h1>
    {#if !hasNoRuns && !officialPoints}
      <p class="quiet">
        {node
          ? `Every peer runs ${tested?.text ?? "this node"} in the course's scenarios`
          : "The built-in store runs each of the seven scenarios"}, and the course's own rules grade its log. Click a
        row to open its run. If the check failed, the run also shows why.
        {#if cpp}These runs use Ringscope's main program and only one seed. Your final points come from runs with the
          course's own main program.{/if}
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
    {:else if served?.node && served.node !== node}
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
  {:else if !isDone}
    <progress aria-label="Scenarios graded" max={scenarios.length || 1} value={gradedCount}></progress>
  {/if}
  {#if node && isDone && !refusal}<NextStep {node} withPoints={false} />{/if}
  <div class="assignments">
    {#if officialPoints}
      <section class="box" aria-label="Official points">
        <h2>With the course's driver</h2>
        {#each officialPoints as { name, points, max } (name)}
          {const grade = $derived(scenarios.find((scenario) => scenario.name === name)?.grade)}
          <div class="scenario small" data-points-of={name}>
            <h3 class="small">
              {name}
              {#if grade}<a {...link(runRoute(grade.run))}>Open the live run</a>{/if}
            </h3>
            <span><strong>{points}</strong><span class="quiet">/{max}</span></span>
          </div>
        {/each}
      </section>
    {:else if !refusal}
      {#each byAssignment(scenarios) as group (group.assignment)}
        <section class="box" aria-label={ASSIGNMENTS[group.assignment]}>
          <h2 class="apart">
            {ASSIGNMENTS[group.assignment]}
            {#if group.scenarios.every(({ grade }) => grade)}<span>{group.won} of {group.max}</span>{/if}
          </h2>
          {#each group.scenarios as scenario (scenario.name)}
            {@render liveRun(scenario)}
          {/each}
        </section>
      {/each}
    {/if}
  </div>
</main>

{#snippet liveRun({ name, words, grade }: GradedScenario)}
  <div class="scenario small" data-run-of={name}>
    <h3 class="small">{name} <span class="quiet">{words}</span></h3>
    <OutcomeWord {grade} />
  </div>
  {#if grade}
    {const hiddenResult = $derived(findHiddenResult(grade))}
    {#if hiddenResult}
      <a
        class="notice {hiddenResult.tone} result"
        data-scenario={name}
        data-cause={grade.verdict!.cause}
        {...link(runRoute(grade.run))}
      >
        <ResultText result={hiddenResult} />
      </a>
    {/if}
    <ul>
      {#each checksOf(grade) as check (check.id)}
        <li>{@render checkRow(grade, check)}</li>
      {/each}
    </ul>
  {:else}
    <div class="skeleton" aria-hidden="true"></div>
  {/if}
{/snippet}

{#snippet checkRow(grade: RunGrade, check: Check)}
  <a data-check={check.id} title={check.reason} {...link(routeOf(grade, check))}>
    <Verdict state={check.applies ? verdict(check) : "inapplicable"} /><span>
      {shortTitleOf(check)}
    </span><span class="small">
      {#if stateOf(check) === "inapplicable"}<span class="quiet">does not apply</span>
      {:else}<strong>{check.points}</strong><span class="quiet">/{check.max}</span>{/if}
    </span>
    {#if check.passed === false}<span class="quiet small wrap reason">{check.reason}</span>{/if}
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
  li a:hover {
    background: var(--sunk);
  }
  .skeleton {
    height: 3.5rem;
  }
</style>
