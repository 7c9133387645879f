<script lang="ts">
  /** Shows the rows of resultRows.ts. A click on a row of the compact panel enlarges the panel. */
  import { whyDamaged } from "../../run/damage";
  import { whyKey } from "../../run/questions";
  import type { Run } from "../../run/run.svelte";
  import { reportIn } from "../../run/survival";
  import VerdictRow from "../../ui/VerdictRow.svelte";
  import WhyButton from "../../why/WhyButton.svelte";
  import type { RunGrade } from "../../wire";
  import { decidingRows, guaranteesRow, keysRow } from "./resultRows";

  let {
    run,
    grade,
    compact,
    sumsUpGuarantees,
  }: {
    run: Run;
    grade: RunGrade;
    compact: boolean;
    /** Whether to add one row for all guarantees, because they are not listed. */
    sumsUpGuarantees: boolean;
  } = $props();

  const TONES = { passed: "good", failed: "bad", doubtful: "doubtful", pending: "quiet", inapplicable: "quiet" };
  /** The row is there from the start of a store's test, so that the panels below it do not move. */
  const hasKeys = $derived(
    run.info!.tested_key !== null ||
      run.shown!.key_count > 0 ||
      run.damage.total > 0 ||
      Object.values(reportIn(grade)?.keys ?? {}).some(Boolean),
  );
  const rows = $derived.by(() => {
    const keys = hasKeys ? [keysRow(grade, run.damage, run.model.faultPeriods)] : [];
    const guarantees = guaranteesRow(run.guarantees, run.exempt, grade, run.damage);
    const deciding = decidingRows(grade, [...keys, guarantees]);
    return [...deciding, ...keys, ...(sumsUpGuarantees ? [guarantees] : [])];
  });

  /** The *Why?* question about a harmed key, or "" if there is none. */
  const keyQuestion = $derived.by(() => {
    const harm = grade.verdict?.tolerance?.ending?.harms.find(({ kind }) => kind === "data" || kind === "unreadable");
    if (harm?.key) return whyKey(harm.key);
    const [damaged] = run.damage.keys.values();
    return damaged ? whyDamaged(damaged) : "";
  });

  function follow(name: string) {
    const [damagedKey] = run.damage.keys.keys();
    if (name === "Keys" && damagedKey !== undefined) run.selectKey(damagedKey);
    else if (compact) run.focus.tab = "guarantees";
  }
</script>

<ul>
  {#each rows as { name, state, summary, note } (name)}
    <VerdictRow
      {state}
      {name}
      {compact}
      text={note ?? ""}
      row={{ "data-result-row": name, "data-state": state }}
      onclick={() => follow(name)}
    >
      {#snippet side()}<span class="small {TONES[state]}">{summary}</span>{/snippet}
      {#if name === "Keys" && keyQuestion}
        <div class="ask"><WhyButton {run} question={keyQuestion} about="Keys" /></div>
      {/if}
    </VerdictRow>
  {/each}
</ul>

<style>
  .ask:has(> :global(*)) {
    padding: 0 0 0.25rem 1.75rem;
  }
  .ask :global(button) {
    min-height: 1.5rem;
    padding-block: 0;
  }
</style>
