<script lang="ts">
  /** Lists the problems with a class's upload that staff must resolve, and notes on what the grader assumed. */
  import { chooseForClass, settleOmitted } from "../run/api";
  import { plural } from "../run/phrasing";
  import { showToast } from "../ui/toasts.svelte";
  import { confirmed, pointsOf } from "./corrections";
  import type { Correction, LogGrading } from "../wire";

  let { grading, onchange }: { grading: LogGrading; onchange: (grading: LogGrading) => void } = $props();

  const corrections = $derived(grading.sheet?.choices.corrections ?? []);
  const unconfirmed = $derived(corrections.filter((_, index) => grading.corrected_work?.[index]?.is_unconfirmed));

  const showFailure = (error: Error) => showToast(error.message, "Not changed", "bad");
  const settle = (decision: "apply" | "decline") => settleOmitted(grading.id, decision).then(onchange, showFailure);

  /** Put the `replacements` in the place of the correction `old`. */
  function replace(old: Correction, ...replacements: Correction[]) {
    const rows = corrections.flatMap((row) => (row === old ? replacements : [row]));
    chooseForClass(grading, { corrections: rows }).then(onchange, showFailure);
  }
</script>

{#if grading.problems?.length || grading.remarks?.length}
  <section class="stack" aria-label="Files and students">
    {#each grading.problems ?? [] as problem, index (index)}<p class="notice bad wrap" role="alert">{problem}</p>{/each}
    {#if grading.omitted?.length}
      <div class="row">
        <button class="primary" onclick={() => settle("apply")}>
          Apply {plural(grading.omitted.length, "earlier correction")}
        </button>
        <button onclick={() => settle("decline")}>Decline</button>
      </div>
    {/if}
    {#each unconfirmed as correction, index (index)}
      <div class="row" role="group" aria-label="Correction for {correction.student}">
        <span class="wrap">{correction.student}: <b>{pointsOf(correction)}</b>. {correction.reason}</span>
        <button onclick={() => replace(correction, confirmed(correction))}>Confirm for the current work</button>
        <button onclick={() => replace(correction)}>Delete the correction</button>
      </div>
    {/each}
    {#each grading.remarks ?? [] as remark, index (index)}
      <p class={["wrap", remark.startsWith("Warning:") ? "notice doubtful" : "quiet"]}>{remark}</p>
    {/each}
  </section>
{/if}

<style>
  section {
    --gap: 0.5rem;
  }
</style>
