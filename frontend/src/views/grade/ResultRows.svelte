<script lang="ts">
  /** Shows the rows of resultRows.ts. A click on a row of the compact panel enlarges the panel. */
  import type { Run } from "../../run/run.svelte";
  import VerdictRow from "../../ui/VerdictRow.svelte";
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
    run.info!.tested_key !== null || run.shown!.key_count > 0 || run.damage.total > 0 || !!grade.tolerance?.keys,
  );
  const rows = $derived.by(() => {
    const keys = hasKeys ? [keysRow(grade, run.damage, run.model.faultPeriods)] : [];
    const guarantees = guaranteesRow(run.verdicts, run.exempt, grade);
    const deciding = decidingRows(grade, [...keys, guarantees]);
    return [...deciding, ...keys, ...(sumsUpGuarantees ? [guarantees] : [])];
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
    </VerdictRow>
  {/each}
</ul>
