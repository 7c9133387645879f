<script lang="ts">
  /** List of client operations, with the votes of the replicas and the outcomes. */
  import {
    BULK,
    type OperationBatch,
    groupOperations,
    matches,
    votes,
    describeVotes,
    failureReason,
  } from "../../run/history";
  import { operationsResult } from "../../run/results";
  import type { Run } from "../../run/run.svelte";
  import { outcomeText, plural } from "../../run/phrasing";
  import { whyOperation } from "../../why/questions";
  import WhyButton from "../../why/WhyButton.svelte";
  import { answerOf, hasFailed, meaningOf, endingOf, OUTCOME_WORDS, requestOf } from "../../run/operations";
  import { type OperationView } from "../../wire";
  import OperationField from "./OperationField.svelte";

  /** `hasField`: to send an operation. */
  let { run, compact = false, hasField = true }: { run: Run; compact?: boolean; hasField?: boolean } = $props();
  let opened: readonly string[] = $state([]);
  /** In pixels. */
  let width = $state(Infinity);
  /** Room for the coordinator's column, which the selection shows, too. */
  const wide = $derived(!compact && (width >= 400 || !run.has.ring));
  const columns = $derived(4 + Number(wide) + Number(run.has.ring));

  const kindWidth = $derived(
    `${Math.min(6, Math.max(3.375, ...(run.node?.operations ?? []).map(({ length }) => 0.5 * length + 0.375)))}rem`,
  );
  /** Maximum number of rows; the filter finds the others. */
  const most = $derived(compact ? 20 : 120);
  const VOTE_SYMBOLS = { yes: "●", no: "✕", waiting: "○" };

  const selected = $derived(run.selection?.type === "key" ? run.selection : null);
  const words = $derived(compact ? "" : run.focus.words.trim());
  const found = $derived(words ? run.operations.filter((operation) => matches(operation, words)) : run.operations);
  const rows = $derived(groupOperations(found));
  const isBulk = (row: OperationView | OperationBatch): row is OperationBatch => "operations" in row;
  const id = (row: OperationView | OperationBatch) =>
    isBulk(row) ? `${row.kind}${row.tick}` : String(row.transaction);
  const toggle = (name: string) =>
    (opened = opened.includes(name) ? opened.filter((o) => o !== name) : [...opened, name]);

  function resultOf({ operations }: OperationBatch): string {
    const isFine = operations.every(({ outcome, transaction }) => outcome === "success" && !run.wrong.has(transaction));
    return isFine ? `all ${OUTCOME_WORDS.success.past}` : operationsResult(operations, run)!.text;
  }

  function show(operation: OperationView) {
    run.selectKey(operation.key, operation.transaction);
    run.goToMark(operation.started);
  }
</script>

{#snippet row(operation: OperationView)}
  {@const { transaction, kind, key, started, ended, coordinator } = operation}
  {@const value = meaningOf(operation).deletes ? null : operation.value}
  {@const isWrong = ended !== null && run.wrong.has(transaction)}
  {@const expected = ended !== null && !isWrong && run.expected.has(transaction)}
  {@const outcome = isWrong ? "wrong" : outcomeText(operation)}
  {@const failed = isWrong || hasFailed(operation)}
  {@const question = whyOperation(transaction)}
  {@const name = `${requestOf(operation)} at tick ${started}`}
  {@const asked = operation.request?.slice(kind.length + 1) ?? key}
  {@const sign = operation.request ? " → " : " = "}
  {@const replicaVotes = votes(operation)}
  {@const voteText = describeVotes(operation)}
  {@const chosen =
    (selected?.key === key && (selected.operation ?? transaction) === transaction) || run.focus.why === question}
  <tr class:chosen class:failed class:expected>
    <td class="number">{started}</td>
    <td>
      <button class="link" title="Transaction {transaction}: go to tick {started}" onclick={() => show(operation)}>
        {kind}<span class="visually-hidden"> {asked} at tick {started}</span>
      </button>
    </td>
    <td class="mono one-line" title={value === null ? asked : `${asked}${sign}${value}`}>
      {asked}{#if value !== null && !compact && !failed && ended !== null}<span class="quiet">
          {operation.request ? sign : "="}{value}
        </span>{/if}
    </td>
    {#if wide}<td>{coordinator}</td>{/if}
    {#if run.has.ring}
      <td class="pips" title={voteText}>
        {#each replicaVotes as vote, i (i)}<span class={vote} aria-hidden="true">{VOTE_SYMBOLS[vote]}</span>{/each}
        <span class="visually-hidden">{voteText}</span>
      </td>
    {/if}
    <td class="outcome {outcome}" title={ended === null ? "" : `ended at tick ${ended}`}>
      {#if failed || !run.canAnswer("why", question) || operation.outcome === null}
        {outcome}
      {:else}
        <button class="link" title="Why?" onclick={() => run.askWhy(question)}>
          {#if compact && answerOf(operation)}<span class="visually-hidden">{outcome}, </span><span
              class="mono one-line value"
            >
              {value}
            </span>{:else}{outcome}{/if}<span class="visually-hidden">: why, {name}?</span>
        </button>
      {/if}
    </td>
  </tr>
  {#if failed}
    <tr class="failed why" class:chosen class:expected>
      <td></td>
      <td colspan={columns - 1}>
        <span>
          {#if expected}<strong title="The course's test wants this operation to fail">Expected:</strong>{/if}
          {#if isWrong}{operation.request ? "its workload does not allow that" : OUTCOME_WORDS.wrong.because}
          {:else}{failureReason(operation)}
          {/if}
        </span>
        <WhyButton {run} {question} label="{OUTCOME_WORDS[endingOf(operation)].question} {name}" />
      </td>
    </tr>
  {/if}
{/snippet}

<div class="operations stack" class:compact bind:clientWidth={width}>
  {#if hasField && run.isSimulated}<OperationField {run} />{/if}
  {#if !compact && (run.allOperations.length || words)}
    <input
      class="small"
      type="search"
      placeholder="Filter: read, peer3 …"
      aria-label="Filter operations"
      bind:value={run.focus.words}
    />
  {/if}
  {#if !run.operations.length}
    <p class="quiet small">
      No operations yet.{hasField && run.isSimulated ? " Send one, or wait for the scenario's." : ""}
    </p>
  {:else}
    {#key wide}<table>
        <colgroup>
          <col style:width="2.25rem" /><col style:width={kindWidth} /><col />{#if wide}<col
              style:width="1.875rem"
            />{/if}
          {#if run.has.ring}<col style:width={compact ? "2.875rem" : "4.125rem"} />{/if}<col
            style:width={compact ? "3.875rem" : "4.625rem"}
          />
        </colgroup>
        <thead class:visually-hidden={compact}>
          <tr>
            <th class="number">Tick</th><th>Kind</th><th>{run.node?.workload ? "Arguments" : "Key"}</th>{#if wide}<th>
                Via
              </th>{/if}{#if run.has.ring}<th>Replicas</th>{/if}<th>Outcome</th>
          </tr>
        </thead>
        <tbody>
          {#each rows.slice(0, most) as one (id(one))}
            {#if isBulk(one)}
              <tr class="bulk">
                <td class="number">{one.tick}</td>
                <td colspan={columns - 1}>
                  <button class="link" aria-expanded={opened.includes(id(one))} onclick={() => toggle(id(one))}>
                    {one.kind} × {one.operations.length}
                  </button>
                  <span class="quiet">· {resultOf(one)}</span>
                </td>
              </tr>
              {#if opened.includes(id(one))}
                {#each one.operations as operation (operation.transaction)}{@render row(operation)}{/each}
              {/if}
            {:else}
              {@render row(one)}
            {/if}
          {:else}
            <tr><td colspan={columns} class="quiet">No operation matches.</td></tr>
          {/each}
        </tbody>
      </table>{/key}
    {#if rows.length > most}
      <p class="quiet small">
        {plural(rows.length - most, "more row")}; {compact
          ? "enlarge this part to see them."
          : `filter to find them. ${BULK} or more of one kind and tick are one row.`}
      </p>
    {/if}
  {/if}
</div>

<style>
  table {
    table-layout: fixed;
  }
  th,
  td {
    padding: 0.25rem;
  }
  td.number {
    color: var(--quiet);
  }
  .compact {
    --gap: 0.25rem;
  }
  .compact td {
    padding-inline: 0.125rem;
  }
  :is(th, td):first-child {
    padding-left: 0;
  }
  :is(th, td):last-child {
    text-align: right;
  }
  .failed {
    background: var(--failed-soft);
  }
  .expected {
    --failed: var(--text);
    background: var(--sunk);
  }
  .failed:not(.why) td {
    border-bottom: 0;
  }
  .why td:last-child {
    padding: 0 0.25rem 0.25rem;
  }
  .bulk td:last-child,
  .why td:last-child {
    text-align: left;
  }
  .why span {
    margin-right: 0.5rem;
  }
  .chosen {
    background: var(--accent-soft);
  }
  .outcome button {
    color: inherit;
    font-size: inherit;
    text-decoration: underline dotted;
    text-underline-offset: 0.2em;
  }
  .value {
    max-width: 3.625rem;
  }
  .pips {
    letter-spacing: 0.1em;
    white-space: nowrap;
  }
  .no {
    color: var(--failed);
  }
  /* Not green: a success may turn out to be a wrong answer. */
  .yes,
  .waiting,
  .running {
    color: var(--quiet);
  }
  .wrong,
  .failure,
  .timeout,
  .lost {
    color: var(--failed);
    font-weight: 600;
  }
</style>
