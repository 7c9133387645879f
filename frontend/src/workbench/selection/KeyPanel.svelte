<script lang="ts">
  /** Details of the selected key: its value, its replicas, the state of each copy, and its recent operations. */
  import { describeCopy, describeKeyDamage, followKey } from "../../run/followedKey";
  import { crashedReplicas } from "../../run/peers";
  import type { Run } from "../../run/run.svelte";
  import { describeAbsence, describeKey, joinWords, outcomeText } from "../../run/phrasing";

  let { run, name }: { run: Run; name: string } = $props();

  const MAX_RECENT_OPERATIONS = 6;
  const RANKS = ["primary", "secondary", "tertiary"];
  const key = $derived(run.keys.find((candidate) => candidate.key === name) ?? null);
  const recent = $derived(
    run.operations
      .filter((operation) => operation.key === name)
      .slice(-MAX_RECENT_OPERATIONS)
      .reverse(),
  );
  const damaged = $derived(run.damage.keys.get(name));
  /** The copies of a damaged key. Unlike `key`, they include crashed holders, and know which values were replaced. */
  const damagedCopies = $derived(damaged ? followKey(name, run.shown!, run.operations, run.damage)!.copies : []);
  const isKnown = $derived(!run.unknown.has("keys"));
  const crashed = $derived(key ? crashedReplicas(key, run.shown!) : []);
  const otherHolders = $derived(
    key ? [...key.holders, ...key.stale].filter((peer) => !key.replicas.includes(peer)) : [],
  );
  /** The selected operation, if its coordinator sent it to a peer that is not an actual replica of the key. */
  const misroutedOperation = $derived(
    key && isKnown && run.operation?.replicas.some((peer) => !key.replicas.includes(peer)) ? run.operation : null,
  );

  function describeHolder(peer: number): [words: string, tone: string] {
    if (damagedCopies.some((copy) => copy.peer === peer && copy.state === "stale")) return ["old value", "bad"];
    if (key!.holders.includes(peer)) return ["has a copy", "good"];
    if (key!.stale.includes(peer)) return ["stale", "doubtful"];
    if (crashed.includes(peer)) return ["crashed", "doubtful"];
    return isKnown ? ["missing", "doubtful"] : ["unknown", ""];
  }
</script>

<h2>Key <span class="mono">{name}</span></h2>
{#if damaged}<p class="bad small">{describeKeyDamage(damaged)}</p>{/if}
{#if key}
  <p class="small"><span class="quiet">Value</span> <code class="wrap">{key.value}</code></p>
  {#if !damaged}<p class="quiet small">{describeKey(key, run.unknown, crashed)}</p>{/if}
  {#if run.has.ring && isKnown}<h3 class="small">
      Actual replica set{crashed.length ? "" : ", among the live peers"}
    </h3>{/if}
  <ol>
    {#each run.has.ring ? key.replicas : otherHolders as peer, rank (peer)}
      {const [words, tone] = $derived(describeHolder(peer))}
      <li>
        <span class="rank" aria-hidden="true">{run.has.ring ? rank + 1 : "•"}</span>
        <button class="link" onclick={() => run.selectPeer(peer)}>Peer {peer}</button>
        <span class="quiet small">
          {!run.has.ring ? "" : isKnown ? (RANKS[rank] ?? `replica ${rank + 1}`) : "answered"}
        </span>
        <span class="small {tone}">{words}</span>
      </li>
    {/each}
  </ol>
  {#if misroutedOperation}
    <p class="notice small">
      <strong>Peer {misroutedOperation.coordinator} used a different replica set.</strong>
      According to its member list at tick {misroutedOperation.started}, the replicas were {joinWords(
        misroutedOperation.replicas,
      )}, so the {misroutedOperation.kind} was sent to those peers.
    </p>
  {/if}
  {#if run.has.ring && otherHolders.length}
    <p class="quiet small">
      Copies also on {otherHolders.map((peer) => `peer ${peer}`).join(", ")}{isKnown && !run.node
        ? ". These copies stay until the replicas have the key"
        : ""}.
    </p>
  {/if}
{:else if damaged}
  <p class="quiet small">{damagedCopies.map(describeCopy).join(" ")}</p>
{:else if run.node && run.keys.length === run.shown!.key_count}
  <p class="quiet small">No running peer has this key in its <code>store</code> at tick {run.tick}.</p>
{:else}
  <p class="quiet small">{run.shown && describeAbsence(name, run.shown, run.operations)}</p>
{/if}
{#if recent.length}
  <div class="apart">
    <h3 class="small">Operations on this key</h3>
    {#if run.canAnswer("consistency")}
      <button class="link small" onclick={() => (run.focus.tab = "history")}>Show history</button>
    {/if}
  </div>
  <ul class="small">
    {#each recent as operation (operation.transaction)}
      <li class="operation">
        <button class="link" onclick={() => run.goToMark(operation.started)}>{operation.started}</button>
        {[operation.kind, ...(operation.operands ?? [])].join(" ")} via {operation.coordinator}
        {#if operation.outcome && run.wrong.has(operation.transaction)}<span class="bad">wrong</span>{:else}<span
            class="quiet"
          >
            {outcomeText(operation)}{operation.outcome && run.expected.has(operation.transaction)
              ? ", as the test requires"
              : ""}
          </span>{/if}
      </li>
    {/each}
  </ul>
{/if}

<style>
  li {
    display: grid;
    grid-template-columns: 1.25rem auto 1fr auto;
    gap: 0.5rem;
    align-items: center;
    padding: 0.125rem 0;
  }
  .operation {
    grid-template-columns: 2rem 1fr auto;
    padding: 0;
  }
  .rank {
    display: grid;
    place-items: center;
    width: 1.125rem;
    height: 1.125rem;
    border-radius: 50%;
    background: var(--accent);
    color: var(--on-accent);
    font-size: var(--small);
    font-weight: 700;
  }
</style>
