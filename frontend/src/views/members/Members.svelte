<script lang="ts">
  /** Shows the member lists of all peers, as a matrix or as a table. */
  import { ageOf, agesOf, blockSizeOf, others } from "../../run/peers";
  import type { Run } from "../../run/run.svelte";
  import Table, { type Column } from "../../ui/Table.svelte";
  import { explainAge } from "../../run/phrasing";
  import { whySuspected, whyUnlisted } from "../../run/questions";
  import WhyButton from "../../why/WhyButton.svelte";
  import { NOT_LISTED } from "../../wire";
  import { zoneOf } from "./matrixImage";
  import Matrix from "./Matrix.svelte";
  import type { MatrixHighlights } from "./MatrixMarks.svelte";

  let {
    run,
    compact = false,
    highlights = null,
  }: { run: Run; compact?: boolean; highlights?: MatrixHighlights | null } = $props();

  /** The table shows at most this many peers, and a larger matrix has no `MatrixMarks` overlay. */
  const MAX_PEERS = 60;
  /** Observer and member of the selected cell, which is explained below the matrix. */
  let chosen: readonly [number, number] | null = $state.raw(null);

  const shown = $derived(run.shown!);
  const limits = $derived(run.info!);
  /** In large clusters a cell represents `block` × `block` peers. */
  const block = $derived(blockSizeOf(shown));
  /** The age in ticks above which a member is overdue. Without the built-in gossip protocol, no member ever is. */
  const cleanup = $derived(run.has.gossip ? limits.t_cleanup : NOT_LISTED);
  const listedOnly = $derived(run.hasLoggedLists);
  const trustedWord = $derived(run.has.gossip ? "heard" : "trusted");
  const order = $derived(
    run.focus.byRing && block === 1
      ? shown.peers.toSorted((a, b) => a.position - b.position).map(({ peer }) => peer)
      : Array.from({ length: run.size }, (_, i) => i + 1),
  );
  const hasMarks = $derived(run.size <= MAX_PEERS);
  // A large group can have a million ages. Instead of scanning them for one legend entry, we always show that entry.
  const hasOverdue = $derived(!hasMarks || agesOf(shown)?.some((age) => age > cleanup && age !== NOT_LISTED));
  const hasStaleEntries = $derived(
    hasMarks && shown.peers.some(({ state, known_by }) => state === "failed" && known_by),
  );

  function describeListing(number: number): string {
    const peer = shown.peers[number - 1];
    if (!peer) return "";
    const share = `${peer.known_by} of ${Math.max(peer.known_by, others(peer, shown.peers))} others`;
    if (peer.state !== "failed") return `Peer ${number} is listed by ${share}.`;
    return `Peer ${number} has crashed. It is ${peer.known_by ? "still " : ""}listed by ${share}.`;
  }

  const question = $derived.by(() => {
    if (!chosen || chosen[0] === chosen[1]) return null;
    const age = ageOf(shown, ...chosen);
    const [observer, member] = chosen;
    if (shown.peers[observer - 1]?.state !== "member") return null;
    if (age === NOT_LISTED) return whyUnlisted(member, observer, shown);
    return age > limits.t_fail ? whySuspected(member, observer, shown.tick) : null;
  });

  const columns = $derived<Column<number>[]>([
    { title: "Observer", kind: "head", text: (observer) => observer },
    ...order.slice(0, MAX_PEERS).map((member): Column<number> => ({
      title: String(member),
      kind: "number",
      text: (observer) => cellText(observer, member),
    })),
  ]);

  /** Handle a click on a cell. The compact matrix has no space for an explanation, so it opens "Why?" if it can. */
  function choose(observer: number, member: number) {
    chosen = [observer, member];
    if (compact && block === 1 && question && run.canAnswer("why", question)) run.askWhy(question);
    else run.selectPeer(member);
  }

  function cellText(observer: number, member: number): string {
    const age = ageOf(shown, observer, member);
    const zone = zoneOf(age, observer === member, limits.t_fail, cleanup);
    if (zone === "self") return "–";
    if (age === NOT_LISTED) return "not listed";
    if (listedOnly) return "listed";
    return zone === "trusted" ? String(age) : `${age} ${zone}`;
  }
</script>

{#if compact}
  <div class="room">
    <div class="members compact">
      <Matrix {run} {order} {block} {cleanup} compact onchoose={choose} />
      <p class="row small quiet">
        <span><i class={listedOnly ? "listed" : "ramp"}></i>{listedOnly ? "listed" : trustedWord}</span>
        {#if !listedOnly}<span><i class="suspected"></i>suspected</span>{/if}
        <span><i class="unlisted"></i>gone</span>
      </p>
    </div>
  </div>
{:else if run.focus.table}
  <!-- svelte-ignore a11y_no_noninteractive_tabindex -->
  <div class="tables" role="region" aria-label="Membership as a table" tabindex="0">
    {#if block > 1}
      <p>
        This run has {shown.peers.length} peers, which is too many for this table. The matrix shows them in groups. For each
        peer, the table in the Ring view shows how many peers list it and how many suspect it.
      </p>
    {:else}
      <Table
        caption="{listedOnly
          ? 'Member lists (without ages, which a log does not contain)'
          : 'Ticks since the last heartbeat'}, at tick {run.tick}"
        {columns}
        rows={order}
        most={MAX_PEERS}
      />
    {/if}
  </div>
{:else}
  <div class={["members", { titled: highlights?.members.length }]}>
    {#if highlights?.members.length}<p class="title">
        {highlights.members.map(describeListing).join(" ")}
        {#if highlights.carrier}
          {const { target, kind, source } = $derived(highlights.carrier)}
          <br /><span data-carrier>
            Peer {target} has just added the highlighted peer, after receiving “{kind}” from peer {source}.
          </span>
        {/if}
      </p>{/if}
    <Matrix {run} {order} {block} {cleanup} compact={false} {hasMarks} {highlights} onchoose={choose} />
    {#if chosen && block === 1}
      <p class="row small">
        <span>{explainAge(...chosen, ageOf(shown, ...chosen), limits, run.unknown)}</span>
        {#if question}<WhyButton {run} {question} about="peer {chosen[0]}'s view of peer {chosen[1]}" />{/if}
      </p>
    {/if}
    <div class="row small quiet">
      {#if run.unknown.has("ages")}
        <span>Each row is one peer's member list. A log does not contain the ages of heartbeats:</span>
        <span><i class="listed"></i>listed</span>
      {:else if listedOnly}
        <span>
          Each row is one peer's member list, according to <code>logNodeAdd</code> and <code>logNodeRemove</code>:
        </span>
        <span><i class="listed"></i>listed</span>
      {:else if !run.has.gossip}
        <span>Each row is one peer's member list, taken from its <code>members</code>:</span>
        <span><i class="ramp"></i>trusted</span>
        <span><i class="suspected"></i>suspected</span>
      {:else}
        <span>Each row is one peer's member list. Ticks since the last heartbeat:</span>
        <span><i class="ramp"></i>0 to {limits.t_fail} trusted</span>
        <span><i class="suspected"></i>over T_fail = {limits.t_fail} suspected</span>
        {#if hasOverdue}<span><i class="overdue"></i>about to be removed</span>{/if}
      {/if}
      <span>
        <i class="unlisted"></i>not listed{run.has.gossip && !listedOnly
          ? `, or removed after T_cleanup = ${cleanup}`
          : ""}
      </span>
      {#if hasStaleEntries}<span><i class="ghost"></i>listed, but crashed</span>{/if}
      {#if block > 1}<span>
          Each cell covers {block} observers and {block} members, and shows the oldest heartbeat.
        </span>{/if}
    </div>
  </div>
{/if}

<style>
  .members {
    display: grid;
    grid-template-rows: 1fr auto auto;
    height: 100%;
    padding: 0.5rem 1rem;
  }
  .titled {
    grid-template-rows: auto 1fr auto auto;
  }
  .title {
    padding-bottom: 0.25em;
    color: var(--accent);
    font-size: clamp(1em, 2vw, 1.35em);
    font-weight: 600;
    text-align: center;
  }
  .ghost {
    border-color: var(--failed);
    background: repeating-linear-gradient(135deg, var(--failed) 0 1px, transparent 0 4px);
  }
  .row {
    --gap: 0.25rem 1rem;
    justify-content: center;
    min-height: 1.75rem;
    padding: 0.25rem 0;
  }
  i {
    display: inline-block;
    width: 0.75rem;
    height: 0.75rem;
    margin-right: 0.375rem;
    border: 1px solid var(--line-strong);
    vertical-align: -0.125rem;
  }
  .ramp {
    width: 3rem;
    background: linear-gradient(90deg, var(--alive), var(--alive-soft));
  }
  .compact {
    grid-template-rows: minmax(0, 1fr) auto;
    padding: 0;
  }
  .compact .row {
    --gap: 0 0.625rem;
    min-height: 0;
    padding: 0;
  }
  .room {
    height: 100%;
    container-type: size;
  }
  /* In a low panel, the colours are explained beside the matrix, which then gets the whole height. */
  @container (min-aspect-ratio: 3 / 2) {
    .compact {
      grid-template: minmax(0, 1fr) / minmax(0, 1fr) auto;
    }
    .compact .row {
      flex-direction: column;
      align-items: start;
    }
  }
  .compact i {
    width: 0.75rem;
    margin-right: 0.25rem;
  }
  .listed {
    background: var(--alive);
  }
  .suspected {
    background: var(--suspect);
  }
  .overdue {
    background: var(--failed);
  }
  .unlisted {
    background: var(--sunk);
  }
</style>
