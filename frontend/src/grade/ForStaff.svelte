<script lang="ts">
  /** Tools for course staff: report downloads, a link for each student, grade corrections, and similar solutions. */
  import { formatUrl, type GradeRoute, IS_SITE } from "../routing/routes";
  import { readProgramGrading, readReport } from "../run/api";
  import type { Submission } from "../run/submissions";
  import { csvFile, download } from "../ui/download";
  import { showToast } from "../ui/toasts.svelte";
  import type { LogGrading } from "../wire";
  import { type Choose, saveChoices } from "./classChanges";
  import Corrections from "./Corrections.svelte";
  import PlatformExport from "./PlatformExport.svelte";
  import { pageOf, submissionRoute } from "./staff.svelte";

  interface Props {
    submissions: readonly Submission[];
    route: GradeRoute;
    grading: LogGrading;
    onchange: (grading: LogGrading) => void;
  }
  let { submissions, route, grading, onchange }: Props = $props();

  const REPORTS = { "grades.csv": "CSV", "report.html": "HTML", "junit.xml": "JUnit" };
  const TABLES: Record<string, string> = {
    "excel.csv": "For Excel",
    "canvas.csv": "For Canvas",
    "moodle.csv": "For Moodle",
  };
  const isProgramGrading = $derived(!!grading.rules);
  const { sheet, exports = [] } = $derived(grading);
  const tables = $derived((grading.tables ?? []).filter((file) => !exports.some(({ form }) => file === `${form}.csv`)));
  const id = $derived(route.grading!);
  const jobId = $derived(grading.uploads?.at(-1) ?? id);
  const job = $derived(isProgramGrading ? readProgramGrading(jobId) : null);

  const read = (file: string) => readReport(isProgramGrading ? "grade-program" : "grade-log", id, file);
  const save = (file: string) =>
    read(file).then(
      (content) => download(file, content),
      (error: Error) => showToast(error.message, "Not downloaded", "bad"),
    );

  const choose: Choose = (changes) => saveChoices(grading, changes, onchange);

  function saveLinks() {
    const rows = submissions.map((submission) => [
      submission.name,
      new URL(formatUrl(submissionRoute(submission, route)), location.href).href,
    ]);
    download("links.csv", csvFile([["student", "link"], ...rows]));
  }
</script>

<div class="row" role="group" aria-label="Download">
  <span class="quiet">Download</span>
  {#each Object.entries(REPORTS) as [file, title] (file)}<button onclick={() => save(file)}>{title}</button>{/each}
  {#each tables as file (file)}<button onclick={() => save(file)}>{TABLES[file] ?? file}</button>{/each}
  {#if !IS_SITE && submissions.every(pageOf)}<button onclick={saveLinks}>A link for each student</button>{/if}
</div>
{#if sheet}
  {#each exports as table (table.form)}
    <PlatformExport
      {table}
      {sheet}
      {choose}
      read={() => read(`${table.form}.csv`)}
      save={() => save(`${table.form}.csv`)}
    />
  {/each}
  <Corrections {sheet} work={grading.corrected_work ?? []} {choose} />
{/if}
{#await job then programGrading}
  {#if programGrading?.book?.similar.length}
    <details>
      <summary>Similar solutions ({programGrading.book.similar.length})</summary>
      <p class="quiet small">
        The percentage shows how much of the shorter solution is also in the other solution, not counting the template.
        A high percentage does not prove copying, so read both solutions.
      </p>
      <ul>
        {#each programGrading.book.similar as pair (pair)}<li class="wrap">
            {Math.round(100 * pair.share)} %: {pair.first} and {pair.second}
          </li>{/each}
      </ul>
    </details>
  {/if}
{:catch}
  <p class="quiet">Similar solutions could not be loaded. Reload the page.</p>
{/await}
