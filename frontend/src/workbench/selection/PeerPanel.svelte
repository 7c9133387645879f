<script lang="ts">
  /** Details of the selected peer: its actual state, buttons to inject faults, its variables and its member list. */
  import DebugHere from "../../cpp/DebugHere.svelte";
  import { debugOptionsForTurn, canInspectCpp } from "../../cpp/looks";
  import Variables from "../../cpp/Variables.svelte";
  import PeerActions from "../../faults/PeerActions.svelte";
  import Cell from "../../ring/Cell.svelte";
  import { address, ageOf, blockSizeOf, isUp, peerAppearances, actualAppearance } from "../../run/peers";
  import type { Run } from "../../run/run.svelte";
  import { describePeer, explainAge, plural } from "../../run/phrasing";
  import Suspicions from "../../why/Suspicions.svelte";
  import { NOT_LISTED } from "../../wire";

  let { run, peer, hasActions }: { run: Run; peer: number; hasActions: boolean } = $props();

  /** The maximum number of members listed. In a larger cluster, the members that the peer trusts are left out. */
  const MAX_MEMBERS = 40;
  const TONES: Readonly<Record<string, string>> = { alive: "good", suspected: "doubtful", crashed: "bad" };

  const shown = $derived(run.shown!);
  const limits = $derived(run.info!);
  const view = $derived(shown.peers[peer - 1] ?? null);
  const status = $derived(view ? actualAppearance(view, shown.peers, limits).status : "");
  /** Whether the peer's member list is available. Snapshots of large clusters do not contain member lists. */
  const hasLocalView = $derived(run.has.lists && view !== null && isUp(view) && blockSizeOf(shown) === 1);
  const members = $derived.by(() => {
    if (!hasLocalView || shown.ages === null) return [];
    const all = peerAppearances(shown, peer, limits)
      .map((appearance, i) => ({ status: appearance.status, member: i + 1, age: ageOf(shown, peer, i + 1) }))
      .filter(({ member }) => member !== peer);
    return all.length > MAX_MEMBERS ? all.filter((entry) => entry.status !== "alive").slice(0, MAX_MEMBERS) : all;
  });
  const attributes = $derived(Object.entries(shown.attributes[peer - 1] ?? {}));
  const { timers = [], lists = [] } = $derived(shown.looks[peer - 1] ?? {});
  /** The timeline mark of the exception that crashed this peer, if there is one. */
  const error = $derived(
    view?.state === "failed" &&
      run.marks.find((mark) => mark.lane === "error" && mark.peer === peer && mark.tick === view.since),
  );
  const listedOnly = $derived(run.unknown.has("ages") || !run.has.gossip);
  const meterPercent = (age: number) =>
    `${age === NOT_LISTED ? 0 : Math.min(100, (100 * age) / Math.max(1, limits.t_cleanup))}%`;

  function describeEntry(status: string, age: number): string {
    if (status === "unlisted") return "not listed";
    if (!run.has.gossip) return status === "suspected" ? status : "trusted";
    return listedOnly ? "listed" : status === "suspected" ? `suspected, ${age}` : `${age} ago`;
  }
</script>

{#if view}
  <h2 class="apart">
    <span>Peer {peer} <span class="quiet mono small">{address(peer)}</span></span>
    <span class="small {TONES[status] ?? 'quiet'}">{status}</span>
  </h2>
  {#if hasActions && run.isSimulated}<PeerActions {run} {view} />{/if}
  <p class="quiet small">{describePeer(view, shown.peers, run.unknown, run.node)}</p>
  {#if error}
    <p class="notice bad small wrap">
      {error.text}
      {#if error.tick}<button class="link" onclick={() => run.goToMark(error.tick - 1)}>
          Go to the tick before
        </button>{/if}
    </p>
    <DebugHere {run} options={debugOptionsForTurn(error.tick, peer)} label="Debug this crash" />
  {/if}
  {#if canInspectCpp(run) && isUp(view)}<Variables {run} {peer} />{/if}
  {#if attributes.length}
    <dl class="facts small wrap" data-panel="attributes">
      {#each attributes as [name, value] (name)}
        {const cells = $derived(lists.find(({ title }) => title === name)?.cells)}
        <dt>{name}</dt>
        {#if cells?.length}
          <dd class="cells" title={value}>
            {#if cells[0]!.column}…{/if}{#each cells as cell (cell.column)}<Cell {cell} />{/each}
          </dd>
        {:else}<dd class="mono">{value}</dd>{/if}
      {/each}
    </dl>
  {/if}
  {#if timers.length}
    <ul class="small" aria-label="Timers">
      {#each timers as { call, ticks, left }, i (i)}
        <li class="timer">
          <svg viewBox="-8 -8 16 16" aria-hidden="true">
            <circle class="track" r="6" /><circle
              r="6"
              pathLength={ticks}
              stroke-dasharray="{left} {ticks}"
              transform="rotate(-90)"
            />
          </svg>
          <span class="mono one-line" title={call}>{call}</span>
          <span class="quiet">{left ? `in ${plural(left, "tick")}` : "overdue"}</span>
        </li>
      {/each}
    </ul>
  {/if}
  <Suspicions {run} {peer} />
  {#if hasLocalView}
    <div>
      <button
        class="small"
        aria-pressed={run.observer === peer}
        onclick={() => (run.observer = run.observer === peer ? null : peer)}
      >
        Local view
      </button>
    </div>
    <details>
      <summary class="more">This peer's member list</summary>
      {#if members.length}
        <ul>
          {#each members as { member, status, age } (member)}
            <li title={explainAge(peer, member, age, limits, run.unknown)}>
              <button class="link" onclick={() => run.selectPeer(member)}>{member}</button>
              {#if !listedOnly}
                <span class="meter" aria-hidden="true">
                  <i class={status} style:width={meterPercent(age)}></i>
                  <i class="limit" style:left={meterPercent(limits.t_fail)}></i>
                </span>
              {/if}
              <span class="small {status === 'suspected' ? 'doubtful' : 'quiet'}">{describeEntry(status, age)}</span>
            </li>
          {/each}
        </ul>
        <p class="quiet small">
          {#if run.node?.writes_log}The list is built from calls to <code>logNodeAdd</code> and
            <code>logNodeRemove</code>.{:else if !run.has.gossip}The node keeps this list in <code>
              members
            </code>.{:else if listedOnly}A log contains the listed members, but not the ages of heartbeats.{:else}Each
            bar shows the ticks since the last heartbeat. The line marks T_fail = {limits.t_fail}, and a full bar is
            T_cleanup = {limits.t_cleanup}.{/if}
        </p>
      {:else}
        <p class="quiet small">This peer trusts every member.</p>
      {/if}
    </details>
  {/if}
{/if}

<style>
  .mono {
    font-weight: 400;
  }
  dl {
    grid-template-columns: fit-content(50%) minmax(0, 1fr);
  }
  li {
    display: grid;
    grid-template-columns: 1.75rem 1fr 6.25rem;
    gap: 0.5rem;
    align-items: center;
    line-height: 1.35;
  }
  .cells {
    display: flex;
    flex-wrap: wrap;
    gap: 2px;
    align-items: center;
  }
  .timer {
    grid-template-columns: 1rem minmax(0, 1fr) auto;
  }
  circle {
    fill: none;
    stroke: var(--left);
    stroke-width: 3;
  }
  .track {
    stroke-opacity: 0.2;
  }
  .meter {
    position: relative;
    height: 0.375rem;
    border-radius: 0.1875rem;
    background: var(--sunk);
  }
  .meter i {
    position: absolute;
    inset: 0 auto 0 0;
    border-radius: inherit;
    background: var(--alive);
  }
  .meter .suspected {
    background: var(--suspect);
  }
  .meter .limit {
    inset-block: -1px;
    width: 1px;
    background: var(--quiet);
  }
</style>
