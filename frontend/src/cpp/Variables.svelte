<script lang="ts">
  /** Shows the `memberList` and the hash table of a peer that runs C++, as they are at the time cursor. */
  import { onDestroy, untrack } from "svelte";
  import { readVariables } from "../run/api";
  import { LatestQuery } from "../run/latestQuery.svelte";
  import type { Run } from "../run/run.svelte";
  import Table, { type Column } from "../ui/Table.svelte";
  import type { ListEntry, Variables } from "../wire";
  import DebugHere from "./DebugHere.svelte";
  import { debugOptionsForTurn, variablesToShow } from "./looks";

  let { run, peer }: { run: Run; peer: number } = $props();

  /** A hash table with more keys starts collapsed. */
  const MAX_EXPANDED_KEYS = 20;
  const REQUEST_INTERVAL_MS = 400;
  const hasCrashed = ({ id }: ListEntry) => run.shown!.peers[id - 1]?.state === "failed";
  const MEMBERS: readonly Column<ListEntry>[] = (["id", "heartbeat", "timestamp"] as const).map((title) => ({
    title,
    text: (entry) => (title === "id" && hasCrashed(entry) ? `crashed ${entry.id}` : entry[title]),
    tone: (entry) => (hasCrashed(entry) ? "bad" : ""),
    kind: "number",
  }));
  const KEYS: readonly Column<readonly [string, string]>[] = [
    { title: "key", text: ([key]) => key, kind: "mono" },
    { title: "value", text: ([, value]) => value, kind: "mono" },
  ];

  const variablesQuery = new LatestQuery<Variables>((query, signal) => readVariables(run.id, query, signal), {
    interval: REQUEST_INTERVAL_MS,
  });
  const answer = $derived(variablesToShow(variablesQuery.answer, peer, run.shown!.tick, run.isMoving));

  $effect(() => {
    const query = `peer=${peer}&after=${run.shown!.tick}`;
    untrack(() => variablesQuery.request(query));
  });
  onDestroy(() => variablesQuery.close());
</script>

<div class="stack small wrap" data-panel="variables">
  {#if variablesQuery.problem}
    <p class="quiet">The peer's variables cannot be read. {variablesQuery.problem.detail}</p>
  {:else if !answer}
    <p class="quiet" role="status">Reading the peer's variables…</p>
  {:else if answer.variables}
    {const { in_group, heartbeat, members, member_count, table, key_count } = $derived(answer.variables)}
    <p class="quiet">
      After tick {answer.after - 1}: <code>inGroup</code> is {in_group}{#if heartbeat >= 0}, <code>heartbeat</code> is
        {heartbeat}{/if}.
    </p>
    <Table caption="memberList ({member_count})" columns={MEMBERS} rows={members} empty="The member list is empty." />
    {#if run.has.clients}
      <details open={key_count <= MAX_EXPANDED_KEYS}>
        <summary class="more">hashTable ({key_count})</summary>
        <Table caption="hashTable" quiet columns={KEYS} rows={table} empty="The hash table is empty." />
      </details>
    {/if}
    <DebugHere
      {run}
      options={debugOptionsForTurn(answer.after - 1, peer)}
      label="Debug this peer at tick {answer.after - 1}"
    />
  {/if}
</div>

<style>
  /* The small padding lets ten members fit next to the ring. */
  div :global(:is(th, td)) {
    padding: 0.0625rem 0.25rem;
  }
</style>
