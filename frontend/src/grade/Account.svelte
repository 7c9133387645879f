<script lang="ts">
  /** Lists the problems with a class's upload that staff must resolve, and notes on what the grader assumed. */
  import { saveChoices } from "./classChanges";
  import { confirmed, pointsOf } from "./corrections";
  import type { Correction, LogGrading } from "../wire";

  let { grading, onchange }: { grading: LogGrading; onchange: (grading: LogGrading) => void } = $props();

  const corrections = $derived(grading.sheet?.choices.corrections ?? []);
  const unconfirmed = $derived(corrections.filter((_, index) => grading.corrected_work?.[index]?.is_unconfirmed));

  // The list of hand-ins shows the facts of the server's remark about the last of them.
  const remarks = $derived((grading.remarks ?? []).filter((remark) => !/^Hand-in \d+ /.test(remark)));

  /** Put the `replacements` in the place of the correction `old`. */
  function replace(old: Correction, ...replacements: Correction[]) {
    const rows = corrections.flatMap((row) => (row === old ? replacements : [row]));
    void saveChoices(grading, { corrections: rows }, onchange);
  }
</script>

{#if grading.problems?.length || remarks.length}
  <section class="stack" aria-label="Files and students">
    {#each grading.problems ?? [] as problem, index (index)}<p class="notice bad wrap" role="alert">{problem}</p>{/each}
    {#each unconfirmed as correction (correction)}
      <div class="row" role="group" aria-label="Correction for {correction.student}">
        <span class="wrap">{correction.student}: <b>{pointsOf(correction)}</b>. {correction.reason}</span>
        <button onclick={() => replace(correction, confirmed(correction))}>Confirm for the current work</button>
        <button onclick={() => replace(correction)}>Delete the correction</button>
      </div>
    {/each}
    {#each remarks as remark, index (index)}
      <p class={["wrap", remark.startsWith("Warning:") ? "notice doubtful" : "quiet"]}>{remark}</p>
    {/each}
  </section>
{/if}

<style>
  section {
    --gap: 0.5rem;
  }
</style>
