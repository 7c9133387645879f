<script lang="ts">
  /** The properties, with their verdicts at the cursor. */
  import { type PropertyRow, statusOf } from "../../run/history";
  import type { Run } from "../../run/run.svelte";
  import VerdictRow from "../../ui/VerdictRow.svelte";
  import { whyViolated } from "../../run/questions";
  import WhyButton from "../../why/WhyButton.svelte";

  let { run, compact = false }: { run: Run; compact?: boolean } = $props();

  const STYLES = { holds: ["passed", "good"], open: ["pending", "quiet"], violated: ["failed", "bad"] } as const;

  /** Show the tick of a verdict, and its key. */
  function show({ name, changedAt, key }: PropertyRow) {
    run.goTo(changedAt);
    if (key === null) return;
    run.selectKey(key);
    if (name === "consistency" && run.canAnswer(name)) run.focus.tab = "history";
  }

  const isInHeadline = ({ text, brief }: PropertyRow) => [text, brief].includes(run.status[0]?.text ?? "");

  const where = (row: PropertyRow) =>
    row.standing === "violated" || row.before
      ? `Go to its first violation, tick ${row.changedAt}`
      : `Go to its last change, tick ${row.changedAt}`;
</script>

<div data-panel="properties">
  <ul>
    {#each run.verdicts as row (row.name)}
      {@const [ruling, tone] = STYLES[row.before ? "violated" : row.standing]}
      {@const status = row.before ? "was violated" : statusOf(row)}
      <VerdictRow
        state={ruling}
        word={status}
        name={row.title}
        text={compact && (row.standing !== "violated" || isInHeadline(row))
          ? ""
          : `${(compact && row.brief) || row.text}${row.before ? ` It was violated before, first at tick ${row.changedAt}.` : ""}`}
        lines={compact ? 4 : 9}
        title="{row.rule} {compact ? `${row.text} ` : ''}{where(row)}."
        {compact}
        row={{ "data-property": row.name }}
        onclick={() => show(row)}
      >
        {#snippet side()}<span class="small {tone}" aria-hidden="true">{status}</span>{/snippet}
        {#if row.standing === "violated" && row.name !== "code"}
          <div class="ask"><WhyButton {run} question={whyViolated(row.name)} about={row.title} /></div>
        {/if}
      </VerdictRow>
    {:else}
      <li class="empty">Verdicts appear after the first tick.</li>
    {/each}
  </ul>
</div>

<style>
  .ask:has(> :global(*)) {
    padding: 0 0 0.25rem 1.75rem;
  }
</style>
