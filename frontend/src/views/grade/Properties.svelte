<script lang="ts">
  /** Lists the guarantees (called properties in the code), and whether each holds at the cursor. */
  import { damageHeadlines } from "../../run/damage";
  import { type PropertyRow, statusOf } from "../../run/history";
  import { plural } from "../../run/phrasing";
  import { PROMISES } from "../../run/promises";
  import type { Run } from "../../run/run.svelte";
  import VerdictRow from "../../ui/VerdictRow.svelte";
  import { whyViolated } from "../../run/questions";
  import WhyButton from "../../why/WhyButton.svelte";
  import { isBlindToDamage } from "./resultRows";

  let { run, compact = false }: { run: Run; compact?: boolean } = $props();

  const STYLES = {
    holds: ["passed", "good"],
    open: ["pending", "quiet"],
    violated: ["failed", "bad"],
    damaged: ["doubtful", "doubtful"],
    exempt: ["inapplicable", "quiet"],
  } as const;

  const isExempt = ({ name }: PropertyRow): boolean => run.exempt.has(name);

  const overlooksDamage = (row: PropertyRow): boolean => isBlindToDamage(row, run.damage);

  function styleOf(row: PropertyRow): keyof typeof STYLES {
    if (isExempt(row)) return "exempt";
    if (overlooksDamage(row)) return "damaged";
    const style = row.before ? "violated" : row.standing;
    return style === "violated" && run.isDamageAllowed && row.name !== "code" ? "damaged" : style;
  }

  function wordOf(row: PropertyRow): string {
    if (isExempt(row)) return "does not apply";
    if (overlooksDamage(row)) return plural(run.damage.keys.size, "damaged key");
    return row.before ? "was violated" : statusOf(row);
  }

  /** The guarantee with the earliest deadline, among those that still have time to recover. */
  const next = $derived(
    run.verdicts.filter(({ deadline }) => deadline !== null).toSorted((a, b) => a.deadline! - b.deadline!)[0],
  );

  /** Return the state of a guarantee, with the tick at which it is due or was violated. */
  function sideText(row: PropertyRow): string {
    if (isExempt(row) || overlooksDamage(row)) return wordOf(row);
    if (row.standing === "violated" || row.before) return `${row.before ? "was " : ""}violated at ${row.changedAt - 1}`;
    if (row.deadline !== null) return `due by ${row.deadline}`;
    return wordOf(row);
  }

  /** Return a guarantee's name. For a bug, that is its technical title, to match the events and "Why?". */
  const nameOf = (row: PropertyRow): string =>
    (compact && styleOf(row) !== "violated" && PROMISES[row.name]) || row.title;

  function textOf(row: PropertyRow): string {
    if (compact && (row.standing !== "violated" || isExempt(row) || isInHeadline(row))) return "";
    if (overlooksDamage(row) && !row.cures.length) return damageHeadlines(run.damage, "bad")[0]!.text;
    const earlier = row.before ? ` It was violated before, first at tick ${row.changedAt - 1}.` : "";
    return `${(compact && row.brief) || row.text}${earlier}`;
  }

  /** Go to the guarantee's deadline if it is recovering. Otherwise go to its change of status, and select its key. */
  function show({ name, changedAt, key, deadline, before }: PropertyRow) {
    if (deadline !== null && !before) return run.goAheadTo(deadline);
    run.goTo(changedAt);
    if (key === null) return;
    run.selectKey(key);
    if (name === "consistency" && run.canAnswer(name)) run.focus.tab = "history";
  }

  const isInHeadline = ({ text, brief }: PropertyRow) => [text, brief].includes(run.status[0]?.text ?? "");

  function describeDestination({ standing, before, changedAt, deadline }: PropertyRow): string {
    if (standing === "violated" || before) return `Go to its violation, tick ${changedAt - 1}`;
    return deadline === null ? `Go to its last change, tick ${changedAt - 1}` : `Go to tick ${deadline}`;
  }
</script>

<div data-panel="properties">
  <ul>
    {#each run.guarantees as row (row.name)}
      {const [ruling, tone] = $derived(STYLES[styleOf(row)])}
      <VerdictRow
        state={ruling}
        word={wordOf(row)}
        name={nameOf(row)}
        text={textOf(row)}
        isNext={row === next}
        title="{row.title}: {row.rule} {compact ? `${row.text} ` : ''}{describeDestination(row)}."
        {compact}
        row={{ "data-property": row.name, "data-state": ruling }}
        onclick={() => show(row)}
      >
        {#snippet side()}<span class="small {tone}" aria-hidden={row.deadline === null}>{sideText(row)}</span>{/snippet}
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
