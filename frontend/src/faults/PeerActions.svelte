<script lang="ts">
  /** Buttons with the actions for a peer, and the timeline line of the focused one. */
  import { onMount } from "svelte";
  import { peerActions } from "../run/peerActions";
  import { blockOf, isUp } from "../run/peers";
  import type { Run } from "../run/run.svelte";
  import type { PeerView } from "../wire";
  import { palette } from "./palette.svelte";

  let { run, view }: { run: Run; view: PeerView } = $props();

  const peer = $derived(view.peer);
  const actions = $derived(run.isSimulated ? peerActions(view, run.disabledReason, run.node !== null) : []);
  /** Snapshots of large clusters do not contain local views. */
  const hasLocalView = $derived(isUp(view) && blockOf(run.shown!) === 1);
  let pointed: string | null = $state(null);
  const possible = $derived(actions.filter(({ disabledReason }) => disabledReason === null));
  const action = $derived(possible.find(({ line }) => line === pointed) ?? possible[0]);

  /** Faults of a peer or its links. Choosing one opens its form with the peer filled in. */
  const others = $derived(
    palette.faults.filter(({ fields }) => fields.some(({ kind, optional }) => kind === "peer" || (kind === "peers" && !optional))),
  );
  onMount(() => void (run.isSimulated && palette.load()));

  function choose(event: Event & { currentTarget: HTMLSelectElement }) {
    const name = event.currentTarget.value;
    event.currentTarget.value = "";
    run.hold();
    palette.show(name);
  }
</script>

<div class="actions">
  {#each actions as { name, line, disabledReason } (name)}
    <button
      disabled={disabledReason !== null}
      title={disabledReason ?? `AT ${run.cursor} ${line}`}
      onpointerenter={() => (pointed = disabledReason ? null : line)}
      onpointerleave={() => (pointed = null)}
      onfocus={() => (pointed = line)}
      onclick={() => void run.act(line)}>{name}</button
    >
  {/each}
  {#if run.has.lists}
    <button aria-pressed={run.observer === peer} disabled={!hasLocalView} onclick={() => (run.observer = run.observer === peer ? null : peer)}>
      Local view
    </button>
  {/if}
  {#if run.isSimulated}
    <select aria-label="More faults for peer {peer}" disabled={!others.length || run.disabledReason !== null} onchange={choose}>
      <option value="">More</option>
      {#each others as fault (fault.name)}<option value={fault.name}>{fault.title}</option>{/each}
    </select>
  {/if}
</div>
<p class="quiet small">
  {#if action}
    {action.name} adds <span class="mono">AT {run.cursor} {action.line}</span>{run.inPast || run.isOver ? ", in a branch" : ""}
  {:else}
    {run.disabledReason ?? "No action is possible now."}
  {/if}
</p>

<style>
  .actions {
    display: grid;
    grid-template-columns: repeat(3, 1fr);
    gap: 0.375rem;
  }
  .actions > * {
    min-width: 0;
    padding: 0.25rem 0.125rem;
    font-size: var(--small);
  }
</style>
