<script lang="ts">
  /** The grading page. Depending on the route, it shows the upload form, one submission, or a whole class. */
  import { untrack } from "svelte";
  import { type GradeRoute, gradeRoute, IS_SITE } from "../routing/routes";
  import { link } from "../routing/router.svelte";
  import { readGrading, ApiError } from "../run/api";
  import { countSubmitted, submissionsOf } from "../run/submissions";
  import NeedsServer from "../ui/NeedsServer.svelte";
  import Header from "../ui/Header.svelte";
  import ErrorPanel from "../ui/ErrorPanel.svelte";
  import type { LogGrading, Problem } from "../wire";
  import Account from "./Account.svelte";
  import AddWork from "./AddWork.svelte";
  import Assignment from "./Assignment.svelte";
  import ChooseLogs from "./ChooseLogs.svelte";
  import ClassView from "./ClassView.svelte";
  import HandIns from "./HandIns.svelte";
  import { staff } from "./staff.svelte";
  import StoredClasses from "./StoredClasses.svelte";
  import SubmissionView from "./SubmissionView.svelte";
  import { upload } from "./upload.svelte";

  let { route }: { route: GradeRoute } = $props();

  const NOT_FOUND = 404;
  let grading = $state.raw<LogGrading | null>(null);
  let problem = $state.raw<Problem | null>(null);
  const gradingId = $derived(route.grading);

  $effect(() => {
    const id = gradingId;
    problem = null;
    const cached = untrack(() => (upload.newest?.id === id ? upload.newest : null));
    grading = cached;
    if (id === null || cached) return;
    readGrading(id).then(
      (loaded) => id === gradingId && (grading = loaded),
      (error: unknown) => {
        if (!(error instanceof ApiError)) throw error;
        if (id !== gradingId) return;
        const { problem: reason } = error;
        problem = reason.status === NOT_FOUND ? { ...reason, title: "These logs have been deleted" } : reason;
      },
    );
  });

  // An upload that continues the shown class does not change the route.
  $effect(() => {
    if (upload.newest?.id === gradingId) grading = upload.newest;
  });

  const submissions = $derived(grading ? submissionsOf(grading.sets) : []);
  const chosen = $derived(
    submissions.length === 1
      ? submissions[0]!
      : (submissions.find((submission) => submission.number === route.submission) ?? null),
  );
  $effect(() => {
    if (submissions.length > 1 && grading?.id === route.grading)
      staff.opened = { route: { ...route, submission: null }, submissions };
  });
  const onchange = (changed: LogGrading) => (grading = upload.newest = changed);
  const title = $derived(
    chosen?.name ?? (submissions.length ? `${countSubmitted(submissions)} submissions` : "Grade logs"),
  );
</script>

<svelte:head><title>{title} · Ringscope</title></svelte:head>
<Header />
<main class="stack">
  {#if gradingId === null}
    <section class="zone" aria-labelledby="zone-title">
      <h1 class="headline" id="zone-title">Grade a <code>dbg.log</code></h1>
      <p>
        Drop a log, several logs, a folder or a zip anywhere on this page. The logs can come from any program. Ringscope
        explains each lost point with lines from the log, and you can replay the log.
      </p>
      <ChooseLogs primary />
    </section>
    <StoredClasses />
    <section class="stack kinds" aria-labelledby="kinds-title">
      <h2 id="kinds-title">What can be graded</h2>
      <dl>
        <dt>One log</dt>
        <dd>
          A <code>dbg.log</code>, or a log named after its scenario, such as <code>read.log</code>. For other file
          names, Ringscope guesses the scenario from the log's lines. You can then choose another scenario.
        </dd>
        <dt>One submission</dt>
        <dd>
          One or more of these logs: <code>create.log delete.log read.log update.log</code> and
          <code>singlefailure.log multifailure.log msgdropsinglefailure.log</code>. Ringscope treats a missing log in
          the same way as the course's grader does.
        </dd>
        <dt>A program</dt>
        <dd>
          A folder or zip file with C++ source files and their Makefile. This works only if the server is set up to
          build programs.
        </dd>
        <dt>A class</dt>
        <dd>
          A folder or an archive of submissions, or a download from Canvas, Moodle, Blackboard, Brightspace or
          Gradescope. You get a table of all submissions and the checks that failed most often.
        </dd>
      </dl>
      <p class="quiet small">
        Logs stay {IS_SITE ? "in this browser" : "on this server"}. A class stays until you delete it. Of the other
        uploads, the oldest are deleted when space is needed.
      </p>
      {#if IS_SITE}<NeedsServer what="Grading C++ programs" />{/if}
    </section>
  {:else if problem}
    <div class="message">
      <ErrorPanel {problem} home={false} />
      <a {...link(gradeRoute(null))}>Grade logs</a>
    </div>
  {:else if !grading}
    <p class="visually-hidden" role="status">Loading the grade…</p>
    <div class="skeleton" style:height="4rem" aria-hidden="true"></div>
    <div class="skeleton" style:height="24rem" aria-hidden="true"></div>
  {:else if chosen}
    {#if submissions.length === 1}
      {#if grading.sheet}<AddWork {grading} />{/if}
      <Assignment {grading} />
      <HandIns {grading} {onchange} />
      <Account {grading} {onchange} />
    {/if}
    {#key `${grading.id} ${chosen.number}`}<SubmissionView
        submission={chosen}
        all={submissions}
        {route}
        rules={grading.rules}
      />{/key}
  {:else if submissions.length}
    <ClassView {submissions} {route} {grading} {onchange} />
  {:else}
    <p class="empty">The upload contains no logs. <a {...link(gradeRoute(null))}>Grade other logs</a></p>
  {/if}
</main>

<style>
  main {
    --gap: 2rem;
    max-width: 76rem;
    margin: 0 auto;
    padding: 2rem 1rem 4rem;
  }
  .zone {
    display: grid;
    gap: 1rem;
    justify-items: center;
    padding: clamp(2rem, 8vw, 4rem) 1.5rem;
    border: 2px dashed var(--line-strong);
    border-radius: 0.75rem;
    background: var(--surface);
    text-align: center;
  }
  .zone p {
    max-width: 36rem;
    font-size: 1rem;
  }
  .kinds {
    --gap: 0.75rem;
  }
  h2 {
    font-size: 1rem;
  }
  dl {
    display: grid;
    grid-template-columns: max-content minmax(0, 1fr);
    gap: 0.5rem 1.5rem;
    max-width: 48rem;
  }
  dt {
    font-weight: 600;
  }
  dd {
    color: var(--quiet);
  }
  @media (max-width: 560px) {
    dl {
      grid-template-columns: minmax(0, 1fr);
      gap: 0.125rem;
    }
    dd {
      margin-bottom: 0.5rem;
    }
  }
</style>
