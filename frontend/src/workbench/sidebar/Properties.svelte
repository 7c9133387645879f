<script lang="ts">
  /** The properties, with their verdicts at the cursor. */
  import { type PropertyRow, STATUS_TEXTS } from "../../run/history";
  import type { Run } from "../../run/run.svelte";
  import VerdictRow from "../../ui/VerdictRow.svelte";

  let { run }: { run: Run } = $props();

  const STYLES = { holds: ["passed", "good"], open: ["pending", "quiet"], violated: ["failed", "bad"] } as const;

  /** Show the tick of a verdict, and its key. */
  function show({ name, changedAt, key }: PropertyRow) {
    run.goTo(changedAt);
    if (key === null) return;
    run.selectKey(key);
    if (name === "consistency" && run.canAnswer(name)) run.focus.tab = "history";
  }

  const where = (row: PropertyRow) =>
    row.standing === "violated" || row.before
      ? `Go to its first violation, tick ${row.changedAt}`
      : `Go to its last change, tick ${row.changedAt}`;
</script>

  <section class="properties stack" aria-label="Properties" data-panel="properties">
  <ul>
    {#each run.verdicts as row (row.name)}
      {@const [ruling, tone] = STYLES[row.standing]}
      <VerdictRow
        state={ruling}
        word={STATUS_TEXTS[row.standing]}
        name={row.title}
        text="{row.text}{row.before ? ` It was violated before, first at tick ${row.changedAt}.` : ''}"
        lines={row.standing === "holds" ? 1 : 9}
        title="{row.rule} {where(row)}."
        row={{ "data-property": row.name }}
        onclick={() => show(row)}
      >
        {#snippet side()}<span class="small {tone}" aria-hidden="true">{STATUS_TEXTS[row.standing]}</span>{/snippet}
      </VerdictRow>
    {:else}
      <li class="empty">Verdicts appear after the first tick.</li>
    {/each}
  </ul>
</section>
