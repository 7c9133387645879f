<script lang="ts">
  /** Lists the grades that staff have corrected by hand, with a form to add another correction. */
  import { csvFile, download } from "../ui/download";
  import type { CorrectedWork, Correction, MarkSheet } from "../wire";
  import type { Choose } from "./classChanges";
  import { confirmed, explainExcess, pointsCell, pointsOf } from "./corrections";

  interface Props {
    sheet: MarkSheet;
    /** The work that each of the sheet's corrections is for. */
    work: readonly CorrectedWork[];
    choose: Choose;
  }
  let { sheet, work, choose }: Props = $props();

  const POINTS_PATTERN = String.raw`\s*\d{1,4}([.,]\d{1,2})?(\s+of\s+\d{1,4})?\s*`;
  /** The maximum points that the form shows if the mark sheet has none for the assignment. */
  const DEFAULT_FULL_MARKS = 90;
  const id = $props.id();
  const corrections = $derived(sheet.choices.corrections);
  const kinds = $derived((["mp1", "mp2"] as const).filter((kind) => kind in sheet.maxima));
  const people = $derived([
    ...new Set(
      [...sheet.marks, ...(sheet.roster?.students ?? [])].map(({ name, id }) =>
        id && id !== name ? `${name} (${id})` : name,
      ),
    ),
  ]);
  let student = $state("");
  let assignment = $state<Correction["assignment"]>(null);
  let decision = $state<"points" | "excused" | "dropped">("points");
  // The points are entered as text, because in some browsers a number field drops a decimal comma.
  let points = $state("");
  let reason = $state("");
  const maximum = $derived(sheet.maxima[assignment ?? kinds[0] ?? "mp2"]);
  const [given = 0, outOf = null] = $derived(points.replace(",", ".").split("of").map(Number));
  /** Whether the user has tried to send the form. Until then, it shows no errors. */
  let isChecked = $state(false);
  const pointsError = $derived(isChecked && decision === "points" ? explainExcess(given || 0, maximum) : "");
  const reasonError = $derived(isChecked && !reason.trim() ? "Write a reason for the student." : "");
  let pointsField: HTMLElement | undefined = $state();
  let reasonField: HTMLElement;
  let summary: HTMLElement;

  async function add(event: SubmitEvent) {
    event.preventDefault();
    isChecked = true;
    if (pointsError) return pointsField!.focus();
    if (reasonError) return reasonField.focus();
    // Store the assignment, so that the correction is not applied to a later assignment by mistake. Only dropping the
    // course applies to all assignments.
    const targetAssignment = decision === "dropped" ? null : (assignment ?? kinds[0] ?? null);
    const newPoints = decision === "points" ? given : decision;
    const max = decision === "points" ? outOf : null;
    const added = confirmed({ student, assignment: targetAssignment, points: newPoints, reason, max, work: [] });
    const others = corrections.filter(
      (correction) => correction.student !== student || correction.assignment !== targetAssignment,
    );
    if (!(await choose({ corrections: [...others, added] }))) return;
    [student, points, reason] = ["", "", ""];
    isChecked = false;
  }

  async function undo(correction: Correction) {
    if (await choose({ corrections: corrections.filter((other) => other !== correction) })) summary?.focus();
  }

  async function save() {
    // A class of a release up to 0.13 lacks `work`. The server adds it when it stores the class again.
    if (work.length < corrections.length && !(await choose({}))) return;
    const rows = corrections.map((correction, index) => [
      correction.student,
      correction.assignment,
      pointsCell(correction, work[index]),
      correction.reason,
    ]);
    download("corrections.csv", csvFile([["student", "assignment", "points", "reason"], ...rows]));
  }
</script>

<details open={corrections.length > 0}>
  <summary bind:this={summary}>Correct a grade{corrections.length ? ` (${corrections.length})` : ""}</summary>
  <div class="stack">
    {#if corrections.length}
      <ul aria-label="Corrections">
        {#each corrections as correction, index (correction)}
          <li class="apart">
            <span class="wrap">
              {correction.student}{correction.assignment ? `, ${correction.assignment.toUpperCase()}` : ""}:
              <b>{pointsOf(correction)}</b>. {correction.reason}
              {#if work[index]?.is_unconfirmed}<span class="doubtful">
                  Not applied: it is for other work or points.
                </span>{:else if work[index]?.is_replaced}<span class="quiet">
                  Not applied: a later correction replaces it.
                </span>{/if}
            </span>
            <button aria-label="Undo the correction for {correction.student}" onclick={() => undo(correction)}>
              Undo
            </button>
          </li>
        {/each}
      </ul>
    {/if}
    <form class="row" onsubmit={add}>
      <label>
        Student
        <select bind:value={student} required>
          {#each people as person (person)}<option>{person}</option>{/each}
        </select>
      </label>
      {#if kinds.length > 1}
        <label>
          Assignment
          <select bind:value={assignment} required={decision !== "dropped"}>
            {#each kinds as kind (kind)}<option value={kind}>{kind.toUpperCase()}</option>{/each}
          </select>
        </label>
      {/if}
      <label>
        Decision
        <select bind:value={decision}>
          <option value="points">Change the points</option>
          <option value="excused">Excused</option>
          <option value="dropped">Dropped the course</option>
        </select>
      </label>
      {#if decision === "points"}
        <label>
          Points out of {maximum ?? DEFAULT_FULL_MARKS}
          <input
            class="points"
            inputmode="decimal"
            pattern={POINTS_PATTERN}
            title="A number, such as 67.5"
            bind:value={points}
            bind:this={pointsField}
            aria-invalid={!!pointsError}
            aria-describedby={pointsError ? `${id}-points` : undefined}
            required
          />
        </label>
        {#if pointsError}<p class="bad small error" id="{id}-points" role="alert">{pointsError}</p>{/if}
      {/if}
      <label class="reason">
        Reason, which the student sees <input
          bind:value={reason}
          bind:this={reasonField}
          maxlength="1000"
          aria-required="true"
          aria-invalid={!!reasonError}
          aria-describedby={reasonError ? `${id}-reason` : undefined}
        />
      </label>
      {#if reasonError}<p class="bad small error" id="{id}-reason" role="alert">{reasonError}</p>{/if}
      <button>Correct</button>
    </form>
    {#if corrections.length}
      <p class="quiet small">
        <button onclick={save}>Download corrections.csv</button> Use this file to apply the same corrections in a shell or
        on another server.
      </p>
    {/if}
  </div>
</details>

<style>
  .stack {
    --gap: 0.75rem;
    margin-top: 0.75rem;
  }
  form {
    align-items: end;
  }
  label,
  select {
    max-width: 100%;
  }
  li + li {
    margin-top: 0.25rem;
  }
  .points {
    width: 5rem;
  }
  .reason {
    flex: 1 1 16rem;
  }
  [aria-invalid="true"] {
    border-color: var(--failed);
    box-shadow: 0 0 0 1px var(--failed);
  }
  .error {
    flex-basis: 100%;
  }
  /* If the fields fit in one row, their errors stand below it. */
  @media (min-width: 821px) {
    .error {
      order: 1;
    }
  }
</style>
