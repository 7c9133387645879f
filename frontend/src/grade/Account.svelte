<script lang="ts">
  /** Lists the problems with a class's upload that staff must resolve, and notes on what the grader assumed. */
  import { settleOmitted } from "../run/api";
  import { plural } from "../run/phrasing";
  import { showToast } from "../ui/toasts.svelte";
  import type { LogGrading } from "../wire";

  let { grading, onchange }: { grading: LogGrading; onchange: (grading: LogGrading) => void } = $props();

  const settle = (decision: "apply" | "decline") =>
    settleOmitted(grading.id, decision).then(onchange, (error: Error) =>
      showToast(error.message, "Not changed", "bad"),
    );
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
    {#if grading.remarks?.length}<p class="quiet wrap">{grading.remarks.join(" ")}</p>{/if}
  </section>
{/if}

<style>
  section {
    --gap: 0.5rem;
  }
</style>
