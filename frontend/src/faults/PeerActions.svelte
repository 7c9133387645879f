<script lang="ts">
  /** Buttons that act on one peer, such as Crash and Restart, and a menu with further faults for that peer. */
  import { onDestroy, onMount } from "svelte";
  import { peerActions } from "../run/peerActions";
  import type { Run } from "../run/run.svelte";
  import type { PeerView } from "../wire";
  import { isOffered } from "./formValues";
  import { palette } from "./palette.svelte";
  import { withPremiseWarning } from "./premiseWarning";

  let { run, view }: { run: Run; view: PeerView } = $props();

  const actions = $derived(peerActions(view, run.hasDisks, Boolean(run.node?.tick_ms)));
  /** Faults of a peer or its links. Choosing one opens its form with the peer filled in. */
  const menuFaults = $derived(
    palette.faults.filter(
      (fault) =>
        isOffered(fault, run) &&
        fault.fields.some(({ kind, optional }) => kind === "peer" || (kind === "peers" && !optional)),
    ),
  );
  const titleOf = (line: string) =>
    run.disabledReason ??
    withPremiseWarning(`Adds AT ${run.cursor} ${line}${run.inPast || run.isOver ? ", in a branch" : ""}`, line, run);

  onMount(() => void palette.load());
  onDestroy(() => !palette.isOpen && run.release());

  function choose(event: Event & { currentTarget: HTMLSelectElement }) {
    const name = event.currentTarget.value;
    event.currentTarget.value = "";
    run.hold();
    palette.show(name);
  }
</script>

<div class="actions" role="group" aria-label="Actions for peer {view.peer}">
  {#each actions as { name, line } (name)}
    <button
      class={["bare", { crash: name === "Crash", restart: name === "Restart" }]}
      disabled={run.disabledReason !== null}
      title={titleOf(line)}
      onclick={() => void run.act(line)}
    >
      {name}
    </button>
  {/each}
  <select
    aria-label="More faults for peer {view.peer}"
    disabled={!menuFaults.length || run.disabledReason !== null}
    title={run.disabledReason}
    onchange={choose}
  >
    <option value="">More</option>
    {#each menuFaults as fault (fault.name)}<option value={fault.name}>{fault.title}</option>{/each}
  </select>
</div>

<style>
  .actions {
    display: flex;
    flex-wrap: wrap;
  }
  .actions > * {
    padding-inline: 0.4375rem;
    font-size: var(--small);
  }
  .crash:enabled {
    color: var(--failed);
  }
  .crash:enabled,
  .restart:enabled {
    font-weight: 700;
  }
  .actions > select {
    width: 4.125rem;
    padding-inline: 0.125rem 0;
    border-color: transparent;
    background: var(--raised);
    cursor: pointer;
  }
</style>
