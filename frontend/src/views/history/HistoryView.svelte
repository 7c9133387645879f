<script lang="ts">
  /** Shows the operations on one key and whether they are linearizable, as a diagram or as a table. */
  import { onDestroy, untrack } from "svelte";
  import { operationsAt } from "../../run/history";
  import { LatestQuery } from "../../run/latestQuery.svelte";
  import type { Run } from "../../run/run.svelte";
  import { outcomeText, plural } from "../../run/phrasing";
  import Table, { type Column } from "../../ui/Table.svelte";
  import { whyOperation } from "../../run/questions";
  import WhyButton from "../../why/WhyButton.svelte";
  import { answerOf, meaningOf } from "../../run/operations";
  import { type KeyVerdict, type OperationView } from "../../wire";
  import OperationDiagram from "./OperationDiagram.svelte";
  import { operationsAround } from "./operationLayout";
  import OperationLegend from "./OperationLegend.svelte";

  let { run }: { run: Run } = $props();

  /** Milliseconds between queries while the run is running. */
  const QUERY_INTERVAL = 500;
  /** Maximum number of rows in the table. */
  const MAX_ROWS = 400;

  const consistency = untrack(
    () =>
      new LatestQuery((query, signal) => run.source.fetch("consistency", query, signal), { interval: QUERY_INTERVAL }),
  );
  onDestroy(() => consistency.close());

  let zoom = $state(1);

  const selected = $derived(run.selection?.type === "key" ? run.selection.key : null);
  $effect(() => {
    const query = new URLSearchParams({ tick: String(run.end) });
    if (selected !== null) query.set("key", selected);
    consistency.request(query.toString());
  });

  const keys = $derived(consistency.answer?.keys ?? []);
  /** The key to show: the selected key, or else the key with the worst verdict. */
  const key = $derived(selected ?? keys[0]?.key ?? null);
  const verdict = $derived(keys.find((entry) => entry.key === key) ?? null);
  const operations = $derived(run.model.operations.filter((operation) => operation.key === key));
  const rows = $derived(operationsAt(operations, run.cursor));
  const isViolated = $derived(verdict !== null && verdict.standing === "violated" && verdict.since! < run.cursor);
  /** The operation that contradicts the others. */
  const contradicting = $derived(
    operations.find(({ transaction }) => transaction === verdict?.misplaced.at(-1)) ?? null,
  );
  const drawn = $derived(
    operationsAround(
      operations,
      isViolated && !run.inPast && contradicting ? operations.indexOf(contradicting) : rows.length,
    ),
  );

  function pick(operation: OperationView) {
    run.selectKey(operation.key, operation.transaction);
    run.goToMark(operation.ended ?? operation.started);
  }

  const optionText = ({ key, operations, standing }: KeyVerdict): string =>
    `${standing === "violated" ? "✕ " : ""}${key}: ${plural(operations, "operation")}${standing === "violated" ? ", contradicted" : ""}`;

  const orderText = ({ transaction }: OperationView): string | number => {
    if (isViolated && verdict!.misplaced.includes(transaction)) return "contradicted";
    const at = verdict?.order.indexOf(transaction) ?? -1;
    return at < 0 ? "" : at + 1;
  };
  const columns: Column<OperationView>[] = [
    {
      title: "Started",
      kind: "number",
      text: ({ started }) => started,
      open: pick,
      label: ({ kind, started }) => `${kind} at tick ${started}`,
    },
    { title: "Ended", kind: "number", text: ({ ended }) => ended ?? "" },
    { title: "Via peer", kind: "number", text: ({ coordinator }) => coordinator },
    { title: "Kind", text: ({ kind, operands = [] }) => [kind, ...operands].join(" ") },
    {
      title: "Value",
      kind: "mono",
      text: (operation) => (meaningOf(operation).stores ? operation.value : answerOf(operation)) ?? "",
    },
    { title: "Outcome", text: outcomeText },
    {
      title: "Order",
      kind: "number",
      text: orderText,
      tone: (operation) => (orderText(operation) === "contradicted" ? "bad" : ""),
    },
  ];
</script>

<div class="history">
  {#if consistency.problem}
    <div class="message">
      <p><strong>{consistency.problem.title}</strong></p>
      <p class="quiet">{consistency.problem.detail}</p>
      <button onclick={() => consistency.retry()}>Try again</button>
    </div>
  {:else if consistency.answer && !keys.length}
    <div class="message">
      <p><strong>No operations yet.</strong></p>
      <p class="quiet">
        {run.isSimulated
          ? "Wait until the scenario sends an operation, or send one yourself in the Events panel."
          : "There are no operations in this run."}
      </p>
    </div>
  {:else if consistency.answer}
    <div class="row top small">
      <select aria-label="Key" value={key} onchange={(event) => run.selectKey(event.currentTarget.value)}>
        {#if !verdict}<option value={key}>{key}</option>{/if}
        {#each keys as keyVerdict (keyVerdict.key)}<option value={keyVerdict.key}>
            {optionText(keyVerdict)}
          </option>{/each}
        {#if consistency.answer.more_keys}<option disabled>
            and {plural(consistency.answer.more_keys, "other key")}: enter one in the sidebar
          </option>{/if}
      </select>
      {#if !run.focus.table}
        <button
          aria-label="Zoom out"
          data-repeats
          title="Narrower bars"
          disabled={zoom < 0.1}
          onclick={() => (zoom /= 1.6)}
        >
          −
        </button>
        <button aria-label="Zoom in" data-repeats title="Wider bars" disabled={zoom > 4} onclick={() => (zoom *= 1.6)}>
          +
        </button>
      {/if}
    </div>
    {#if verdict}
      <div
        class="notice row {isViolated
          ? 'bad'
          : { holds: 'good', open: verdict.checked === 0 ? '' : 'doubtful', violated: '' }[verdict.standing]}"
        aria-live={run.isMoving ? "off" : "polite"}
      >
        {#if isViolated}
          <strong>{verdict.text}</strong>
          {#if contradicting}<WhyButton
              {run}
              question={whyOperation(contradicting.transaction)}
              about="this {contradicting.kind}"
            />{/if}
        {:else if verdict.since !== null && verdict.standing === "violated"}
          <span>
            {run.node?.workload ? "Correct" : "Linearizable"} up to this tick. The answer at tick {verdict.since} causes a
            contradiction.
          </span>
          <button class="small" onclick={() => run.goToMark(verdict.since!)}>Go to tick {verdict.since}</button>
        {:else}
          <span>{verdict.text}</span>
        {/if}
      </div>
    {/if}
    {#if run.focus.table}
      <!-- svelte-ignore a11y_no_noninteractive_tabindex -->
      <div class="tables" role="region" aria-label="Operations on {key} as a table" tabindex="0">
        <Table
          caption="Operations on {key} up to tick {run.tick}"
          {columns}
          {rows}
          most={MAX_ROWS}
          empty="No operations yet."
        />
      </div>
    {:else if operations.length}
      <OperationDiagram
        {run}
        operations={drawn}
        {verdict}
        broken={isViolated}
        known={consistency.answer.tick}
        disturbances={consistency.answer.disturbances}
        {zoom}
        onpick={pick}
      />
      {#if drawn.length < operations.length}
        <p class="small thinned">
          {plural(drawn.length, "operation")} of {operations.length.toLocaleString("en")} are drawn, from tick {drawn[0]!
            .started} to {drawn.at(-1)!.started}. Move the cursor to see others.
        </p>
      {/if}
      <OperationLegend
        operations={drawn}
        broken={isViolated}
        hasOrder={!run.node?.workload || !!verdict?.order.length}
      />
    {:else}
      <div class="message">
        <p><strong>No operations on key {key} yet.</strong></p>
        <button onclick={() => run.selectKey(null)}>Show the key with the worst result</button>
      </div>
    {/if}
  {/if}
</div>

<style>
  .history {
    display: flex;
    flex-direction: column;
    gap: 0.5rem;
    height: 100%;
    padding: 0.5rem 1rem;
    overflow-y: auto;
  }
  .top {
    --gap: 0.25rem;
    flex-wrap: nowrap;
  }
  select {
    flex: 0 1 auto;
    width: auto;
    min-width: 0;
    margin-right: auto;
  }
  select,
  .top button {
    min-height: 1.75rem;
    padding: 0.125rem 0.5rem;
  }
  .thinned {
    padding: 0.125rem 0.5rem;
    border-radius: 0.25rem;
    background: var(--suspect-soft);
    text-align: center;
  }
  .tables {
    flex: 1;
    min-height: 0;
    padding: 0;
  }
</style>
