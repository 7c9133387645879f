<script lang="ts">
  /** The results of a whole class: a histogram of points, the checks failed most often, and a table of submissions. */
  import type { GradeRoute } from "../routing/routes";
  import { router } from "../routing/router.svelte";
  import {
    assignmentsIn,
    countSubmitted,
    type Rubric,
    describeRubric,
    sectionOf,
    type Submission,
  } from "../run/submissions";
  import { formatCount, plural } from "../run/phrasing";
  import type { LogGrading } from "../wire";
  import Account from "./Account.svelte";
  import AddWork from "./AddWork.svelte";
  import Assignment from "./Assignment.svelte";
  import ChooseLogs from "./ChooseLogs.svelte";
  import { filterSubmissions } from "./classStats";
  import ClassTable from "./ClassTable.svelte";
  import ForStaff from "./ForStaff.svelte";
  import HandIns from "./HandIns.svelte";
  import Overview from "./Overview.svelte";
  import StrictCanGiveMore from "./StrictCanGiveMore.svelte";
  import SubmittedFiles from "./SubmittedFiles.svelte";

  interface Props {
    submissions: readonly Submission[];
    route: GradeRoute;
    grading: LogGrading;
    /** Called with the updated grading after staff correct a grade, withdraw a hand-in or change the export. */
    onchange: (grading: LogGrading) => void;
  }
  let { submissions, route, grading, onchange }: Props = $props();

  const rules = $derived(grading.rules);
  const kinds = $derived(assignmentsIn(submissions));
  const rubrics = $derived(
    (["official", "strict"] as const).filter((rubric) =>
      submissions.some((submission) => kinds.some((kind) => sectionOf(submission, kind, rubric))),
    ),
  );
  const rubric: Rubric = $derived(rubrics.find((name) => name === route.rubric) ?? rubrics[0] ?? "official");
  const found = $derived(filterSubmissions(submissions, route.words));
  const ungradedCount = $derived(submissions.filter((submission) => submission.error).length);
</script>

<div class="apart top">
  <div>
    <h1 class="headline">{plural(countSubmitted(submissions), "submission")}</h1>
    {#if rules}<p class="quiet">{rules}</p>{/if}
    {#if ungradedCount}<p class="quiet">
        {formatCount(ungradedCount)} of them could not be graded. Their rows say why.
      </p>{/if}
  </div>
  {#if grading.sheet}<AddWork {grading} />{:else}<ChooseLogs />{/if}
</div>

<Assignment {grading} />
<HandIns {grading} {onchange} />
<Account {grading} {onchange} />
<ForStaff {submissions} {route} {grading} {onchange} />
<SubmittedFiles sets={grading.sets} />

{#if rubrics.length}
  <section class="stack box" aria-labelledby="overview-title">
    <div class="apart">
      <div>
        <h2 id="overview-title">Class, {rubric} rubric{route.words ? `, ${found.length} filtered rows` : ""}</h2>
        <p class="quiet small">{describeRubric(rubric, submissions).words}</p>
        {#if rubrics.length > 1}<StrictCanGiveMore />{/if}
      </div>
      {#if rubrics.length > 1}
        <div class="row" role="group" aria-label="Rubric">
          {#each rubrics as name (name)}
            <button aria-pressed={rubric === name} onclick={() => router.replaceOptions({ rubric: name })}>
              {describeRubric(name, submissions).title}
            </button>
          {/each}
        </div>
      {/if}
    </div>
    {#each kinds as kind (kind)}
      <Overview
        submissions={found}
        all={submissions}
        {kind}
        {rubric}
        onpick={(words) => router.replaceOptions({ words })}
      />
    {/each}
  </section>
{/if}

<ClassTable {submissions} {found} {kinds} {rubrics} {route} />

<style>
  .top {
    align-items: end;
  }
  h1 {
    font-size: clamp(1.25rem, 4vw, 1.75rem);
  }
  h2 {
    font-size: 1rem;
  }
  section {
    --gap: 1.25rem;
    padding: 1rem 1.25rem 1.25rem;
  }
  section > :global(.overview + .overview) {
    padding-top: 1.25rem;
    border-top: 1px solid var(--line);
  }
</style>
