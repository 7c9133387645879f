<script lang="ts">
  /** The grade of one submission. It lists the checks by rubric and log, and explains the lost points. */
  import { type GradeRoute, gradeRoute, runRoute } from "../routing/routes";
  import { link, router } from "../routing/router.svelte";
  import {
    ASSIGNMENTS,
    byLog,
    ASSIGNMENT_IDS,
    countSubmitted,
    type LogChecks,
    lostChecks,
    pointsOf,
    type Rubric,
    describeRubric,
    SCENARIOS,
    type Submission,
  } from "../run/submissions";
  import Tabs from "../ui/Tabs.svelte";
  import { plural } from "../run/phrasing";
  import CheckRow from "./CheckRow.svelte";
  import ScenarioChoice from "./ScenarioChoice.svelte";
  import StrictCanGiveMore from "./StrictCanGiveMore.svelte";
  import SubmittedFiles from "./SubmittedFiles.svelte";
  import { pageOf, staff, submissionRoute } from "./staff.svelte";
  import { upload } from "./upload.svelte";
  import WhatToMend from "./WhatToMend.svelte";

  let {
    submission,
    all,
    route,
    rules,
  }: { submission: Submission; all: readonly Submission[]; route: GradeRoute; rules: string | null } = $props();

  const FIRST_SCENE = 1;
  const gradedRubrics = $derived(
    (["official", "strict"] as const).filter((name) => pointsOf(submission, name) !== null),
  );
  const shown: Rubric = $derived(gradedRubrics.find((name) => name === route.rubric) ?? gradedRubrics[0] ?? "official");
  const sets = $derived(
    ASSIGNMENT_IDS.flatMap((kind) => submission.sets.filter((set) => set.kind === kind && set[shown] && !set.error)),
  );
  /** The causes of lost points. Gradings stored by older releases do not have them. */
  const causes = $derived(sets.flatMap((set) => set.to_mend?.[shown] ?? []));
  const notes = $derived(submission.sets.flatMap((set) => (rules && set.error ? [] : set.notes)));
  const compilerOutput = $derived(submission.sets.flatMap((set) => (rules && set.error ? set.notes : [])));
  const isCorrected = $derived(submission.sets.some((set) => set.verdict?.id === "correction"));
  const logs = $derived(submission.sets.flatMap((set) => set.logs));
  const onlyLog = $derived(!rules && all.length === 1 && logs.length === 1 ? logs[0]! : null);
  /** The only uploaded log, as a file or a replay id, if the user can grade it again as another scenario. */
  const regradableLog = $derived(upload.unclear?.grading === route.grading ? upload.unclear.file : onlyLog?.replay);
  const classmates = $derived(staff.opened?.submissions ?? []);
  /** The index of this submission in the class that this browser tab has opened, or -1 if it is not in that class. */
  const index = $derived(
    classmates.findIndex((classmate) => classmate === submission || pageOf(classmate) === route.grading),
  );
  const neighbours = $derived([
    ["Previous", classmates[index - 1]],
    ["Next", classmates[index + 1]],
  ] as const);
</script>

{#snippet rubric(name: Rubric)}
  {const points = $derived(pointsOf(submission, name)!)}
  {const lost = $derived(lostChecks(submission, name).length)}
  <span class="rubric">
    <strong>{describeRubric(name, [submission]).title}</strong>
    <span class="points"><strong>{points.total}</strong> <span class="quiet">/ {points.max}</span></span>
    <span class="small quiet">
      {isCorrected && name === gradedRubrics[0]
        ? "corrected by staff"
        : lost
          ? `${plural(lost, "check")} ${points.total < points.max ? "lost points" : "failed"}`
          : "no points lost"}
    </span>
  </span>
{/snippet}

{#snippet remarks()}
  {#each new Set(notes) as note (note)}<p class="quiet small wrap sentence">{note}</p>{/each}
{/snippet}

{#snippet section({ scenario, log, checks, total, max }: LogChecks)}
  <section aria-label="Log of {scenario}">
    <div class="apart">
      <h3>
        <span class="mono">{scenario}</span>
        <span class="quiet">{SCENARIOS.find(({ name }) => name === scenario)?.words}</span>
      </h3>
      <p><strong>{total}</strong> <span class="quiet">/ {max}</span></p>
    </div>
    <p class="small quiet wrap facts-of-log">
      {#if log?.lines}
        {plural(log.lines, "line")}{log.unread
          ? `, ${log.unread.toLocaleString("en")} of them unknown or not needed`
          : ""}
      {:else if log || !rules}
        no log
      {/if}
      {#if log?.replay}
        · <a {...link(runRoute(log.replay, { tick: 0, story: FIRST_SCENE }))}>Replay</a>
      {:else if log?.why}
        · no replay: {log.why}
      {/if}
    </p>
    <ul>
      {#each checks as check (check.id)}<CheckRow {check} replay={log?.replay ?? null} />{/each}
    </ul>
  </section>
{/snippet}

<div class="stack">
  <nav class="row small" aria-label="Submissions">
    {#if staff.opened && index >= 0}
      {const classRoute = $derived({ ...staff.opened.route, rubric: route.rubric })}
      <a {...link(classRoute)}>All {countSubmitted(classmates)} submissions</a>
      {#each neighbours as [word, other] (word)}
        {#if other}<a {...link(submissionRoute(other, classRoute))}>{word}: {other.name}</a>{/if}
      {/each}
      {#if all.length === 1}<span class="quiet">
          Someone who opens this page's address sees only this student's results.
        </span>{/if}
    {:else}
      <a {...link(gradeRoute(null))}>Grade other logs</a>
    {/if}
  </nav>
  <h1 class="headline wrap">{submission.name}</h1>
  {#if rules}<p class="quiet small">{rules}</p>{/if}
  {#if !causes.length}{@render remarks()}{/if}
  <SubmittedFiles sets={submission.sets} />
</div>

{#if submission.error}
  <p class="notice bad wrap" role="alert"><strong>Not graded:</strong> {submission.error}</p>
  {#if compilerOutput.length}<pre class="box mono small wrap">{compilerOutput.join("\n")}</pre>{/if}
{/if}
{#if regradableLog}
  <details class="box guess" open={submission.error !== null}>
    <summary>
      {onlyLog ? `Graded as a log of ${onlyLog.test}. Choose another scenario` : "Which scenario produced this log?"}
    </summary>
    <ScenarioChoice
      current={onlyLog?.test ?? null}
      onchoose={(scenario) => void upload.retryAs(scenario, submission.path, regradableLog)}
    />
  </details>
{/if}

{#if sets.length}
  <div class="rubrics">
    <Tabs
      label="Rubric"
      panel="checks"
      tabs={gradedRubrics.map((name) => [name, describeRubric(name, [submission]).title] as const)}
      chosen={shown}
      cards={rubric}
      onchoose={(name) => router.replaceOptions({ rubric: name })}
    />
    <div class="stack box checks" role="tabpanel" id="checks" aria-labelledby="checks-{shown}">
      <p class="quiet">{describeRubric(shown, [submission]).words}</p>
      {#if !isCorrected && gradedRubrics.length > 1 && pointsOf(submission, "strict")!.total > pointsOf(submission, "official")!.total}<StrictCanGiveMore
        />{/if}
      {#if !lostChecks(submission, shown).length && sets.every((set) => set[shown]!.total >= set[shown]!.max)}
        <p class="good"><strong>Full marks.</strong> No points were lost in the {shown} rubric.</p>
      {/if}
      {#if causes.length}
        <WhatToMend {causes} />
        {#if notes.length}<div class="stack">{@render remarks()}</div>{/if}
      {/if}
      {#each sets as set (set.kind)}
        {#if sets.length > 1}
          <h2>{ASSIGNMENTS[set.kind!]} <span class="quiet">{set[shown]!.total} / {set[shown]!.max}</span></h2>
        {:else}
          <h2 class="visually-hidden">Checks</h2>
        {/if}
        {#each byLog(set, shown) as logChecks (shown + logChecks.scenario)}{@render section(logChecks)}{/each}
      {/each}
    </div>
  </div>
{/if}

<style>
  nav {
    --gap: 0.25rem 1.5rem;
  }
  h1 {
    font-size: clamp(1.25rem, 4vw, 1.75rem);
  }
  h2 {
    font-size: 1rem;
  }
  h3 .quiet {
    font-weight: 400;
  }
  pre {
    margin: 0;
    padding: 0.75rem 1rem;
    white-space: pre-wrap;
  }
  .guess {
    padding: 0.625rem 1rem;
  }
  .guess[open] summary {
    margin-bottom: 0.75rem;
  }
  .rubric {
    display: grid;
    grid-template-columns: auto auto;
    gap: 0 1.5rem;
    align-items: baseline;
    color: var(--text);
    text-align: left;
  }
  .rubric .small {
    grid-column: 1 / -1;
  }
  .points strong {
    font-size: 1.5rem;
    font-weight: 650;
    letter-spacing: -0.02em;
    line-height: 1.1;
  }
  .checks {
    --gap: 1.25rem;
    padding: 1rem 1.25rem 1.5rem;
    border-top-left-radius: 0;
  }
  .facts-of-log {
    padding-bottom: 0.5rem;
  }
  @media (max-width: 640px) {
    .rubric {
      grid-template-columns: minmax(0, 1fr);
    }
    .checks {
      padding: 0.75rem 0.75rem 1rem;
    }
  }
</style>
