<script lang="ts">
  /** Lists the differences between the compared runs, both for the whole run and at the tick of the cursor. */
  import { measureTitle } from "../run/measures";
  import { lastTickOf } from "../routing/routes";
  import Table, { type Column } from "../ui/Table.svelte";
  import { joinWords, plural } from "../run/phrasing";
  import type { Run } from "../run/run.svelte";
  import { answerOf, requestOf } from "../run/operations";
  import { checksOf } from "../run/score";
  import { type CheckDifference, type OperationDifference, type OperationView } from "../wire";
  import { eventsOf, type DifferenceGroup, groupDifferences } from "./differences";
  import { type MeasureValues, letterOf, type RunPair } from "./runPair.svelte";

  let { pair }: { pair: RunPair } = $props();

  /** The maximum number of rows in a table, and of peers or keys named in one row. */
  const MAX_ROWS = 60;
  const MAX_NAMES = 12;
  const comparison = $derived(pair.comparison);
  const events = $derived(comparison ? eventsOf(comparison.marks_a, comparison.marks_b) : []);
  const sentence = $derived.by(() => {
    if (pair.a.info && pair.a.info.run_id === pair.b.info?.run_id)
      return "These runs are identical: same scenario, seed and actions.";
    if (!comparison) return "";
    if (comparison.differ_at === null)
      return `Identical up to tick ${lastTickOf(comparison.until)}, where the shorter run ends.`;
    const from = lastTickOf(comparison.differ_at);
    return from === 0
      ? "Different from the start."
      : `Identical up to tick ${from - 1}. The first difference is at tick ${from}.`;
  });
  const settingsText = $derived(pair.settings.map(({ name, values }) => `${name} (${joinWords(values)})`).join(", "));
  const { peers, keys } = $derived(pair.differences);
  const counts = $derived(
    [peers.length ? plural(peers.length, "peer") : "", keys.length ? plural(keys.length, "key") : ""].filter(Boolean),
  );

  function outcome(operation: OperationView | null, { wrong, isChecking }: Run): string {
    if (operation === null) return "not issued";
    const text = answerOf(operation) !== null ? `success: ${operation.value}` : (operation.outcome ?? "running");
    if (isChecking && operation.outcome) return `${text} (not checked yet)`;
    return wrong.has(operation.transaction) ? `${text} (wrong)` : text;
  }
  const tone = (operation: OperationView | null, { wrong, expected, isChecking }: Run) =>
    !operation?.outcome || isChecking || expected.has(operation.transaction)
      ? ""
      : operation.outcome === "success" && !wrong.has(operation.transaction)
        ? "good"
        : "bad";
  const findCheck = (run: Run, { check }: CheckDifference) => checksOf(run.lastGrade).find(({ id }) => id === check);
  const titleOf = (difference: CheckDifference): string => findCheck(pair.a, difference)?.title ?? difference.check;

  const OPERATION_COLUMNS: Column<OperationDifference>[] = [
    {
      title: "Operation",
      kind: "head",
      text: ({ a, b }) => `${(a ?? b)!.started} ${requestOf((a ?? b)!)}`,
      open: ({ a, b }) => pair.goToMark((a ?? b)!.started),
    },
    { title: "A", text: ({ a }) => outcome(a, pair.a), tone: ({ a }) => tone(a, pair.a) },
    { title: "B", text: ({ b }) => outcome(b, pair.b), tone: ({ b }) => tone(b, pair.b) },
  ];
  const formatNumber = (value: number | null) =>
    value === null ? "–" : value.toLocaleString("en", { maximumFractionDigits: 1 });
  const MEMBER_LIST_MEASURES = ["suspected", "removed", "missed", "false_suspicions", "false_removals"];
  const hasLists = $derived(pair.runs.some(({ has }) => has.lists));
  /** The measures worth showing. Those that are 0 in every run are left out, except for false suspicions. */
  const measures = $derived(
    pair.measures.filter(
      ({ name, values }) =>
        (hasLists || !MEMBER_LIST_MEASURES.includes(name)) && (name === "false_suspicions" || values.some(Boolean)),
    ),
  );
  const toneOf = ({ values }: MeasureValues) => (values.every((value) => value === values[0]) ? "quiet" : "");
  const MEASURE_COLUMNS: Column<MeasureValues>[] = $derived([
    { title: "Measure", kind: "head", text: ({ name }) => measureTitle(name) },
    ...pair.runs.map((_, index): Column<MeasureValues> => ({
      title: letterOf(index),
      kind: "number",
      text: ({ values }) => formatNumber(values[index]!),
      tone: toneOf,
    })),
  ]);
  const CHECK_COLUMNS: Column<CheckDifference>[] = [
    { title: "Check", kind: "head", text: titleOf },
    { title: "A", kind: "number", text: ({ a }) => a },
    { title: "B", kind: "number", text: ({ b }) => b },
    { title: "of", kind: "number", text: ({ most }) => most, tone: () => "quiet" },
  ];
</script>

{#snippet differenceTable(
  title: "Peer" | "Key",
  groups: readonly DifferenceGroup<string | number>[],
  select: (what: string | number) => void,
)}
  {#if groups.length}
    {#snippet names({ what }: DifferenceGroup<string | number>)}
      {#each what.slice(0, MAX_NAMES) as name (name)}<button
          class="link small wrap"
          aria-label="{title} {name}"
          onclick={() => select(name)}
        >
          {name}
        </button>{" "}{/each}
      {#if what.length > MAX_NAMES}<span class="quiet">and {what.length - MAX_NAMES} more</span>{/if}
    {/snippet}
    <Table
      caption="{title}s that differ at tick {pair.tick}"
      quiet
      columns={[
        { title, kind: "head", draw: names },
        { title: "A", text: ({ a }) => a },
        { title: "B", text: ({ b }) => b },
      ]}
      rows={groups}
      most={MAX_ROWS}
    />
  {/if}
{/snippet}

{#snippet event(letter: string, tick: number, name: string, text: string)}
  <li>
    <strong>{letter}</strong><button
      class="link small"
      aria-label={text ? `Go to tick ${tick}` : undefined}
      onclick={() => pair.goToMark(tick)}
    >
      {name}
    </button>{text}
  </li>
{/snippet}

<div class="stack tables-of-differences">
  {#if sentence}<p>{sentence} {settingsText && `Different settings: ${settingsText}.`}</p>{/if}
  {#if pair.error}<p class="bad" role="alert">{pair.error}</p>{/if}
  {#if comparison && comparison.actions_a.length + comparison.actions_b.length}
    <section class="stack">
      <h2>Actions in only one run</h2>
      <ul class="small mono">
        {#each comparison.actions_a as line, i (i)}{@render event("A", comparison.ticks_a[i]!, line, "")}{/each}
        {#each comparison.actions_b as line, i (i)}{@render event("B", comparison.ticks_b[i]!, line, "")}{/each}
      </ul>
    </section>
  {/if}
  {#if measures.length}
    <section class="stack numbers">
      <h2>Measures</h2>
      <Table caption="Measures" quiet columns={MEASURE_COLUMNS} rows={measures} />
    </section>
  {/if}
  {#if comparison?.operations.length}
    <section class="stack">
      <h2>Operations with different outcomes</h2>
      <Table
        caption="Operations with different outcomes"
        quiet
        columns={OPERATION_COLUMNS}
        rows={comparison.operations}
        most={MAX_ROWS}
      />
    </section>
  {/if}
  {#if comparison?.checks.length}
    <section class="stack">
      <h2>Points</h2>
      <Table caption="Points" quiet columns={CHECK_COLUMNS} rows={comparison.checks} />
    </section>
  {/if}
  <section class="stack">
    <h2>At tick {pair.tick}</h2>
    <p class="quiet small" aria-live={pair.playing ? "off" : "polite"}>
      <span class="visually-hidden">Tick {pair.tick}:</span>
      {#if pair.behind}
        Only one of the runs has reached this tick.
      {:else if !counts.length}
        All peers and keys are the same in both runs.
      {:else}
        {counts.join(" and ")}
        {peers.length + keys.length === 1 ? "differs" : "differ"}. The rings show the differences.
      {/if}
    </p>
    {@render differenceTable("Peer", groupDifferences<string | number>(peers), (what) =>
      pair.a.selectPeer(Number(what)),
    )}
    {@render differenceTable("Key", groupDifferences<string | number>(keys), (what) => pair.a.selectKey(String(what)))}
  </section>
  {#if events.length}
    <section class="stack">
      <h2>Events in only one run</h2>
      <ul class="small">
        {#each events.slice(0, MAX_ROWS) as { letter, tick, text }, i (i)}{@render event(
            letter,
            tick,
            String(tick),
            text,
          )}{/each}
      </ul>
      {#if events.length > MAX_ROWS}<p class="quiet small">and {events.length - MAX_ROWS} more</p>{/if}
    </section>
  {/if}
</div>

<style>
  .tables-of-differences {
    --gap: 1.25rem;
  }
  section {
    --gap: 0.375rem;
  }
  section :global(table) {
    table-layout: fixed;
  }
  .numbers :global(table) {
    table-layout: auto;
  }
  section :global(td) {
    overflow-wrap: anywhere;
  }
  section :global(:is(th, td):first-child) {
    padding-left: 0;
  }
  section :global(tbody th) {
    color: var(--text);
    font-weight: 400;
  }
  section :global(th button) {
    display: inline;
  }
  li {
    display: flex;
    gap: 0.5rem;
    align-items: baseline;
    padding: 0.125rem 0;
  }
  li strong {
    color: var(--accent);
    font-family: var(--sans);
  }
</style>
