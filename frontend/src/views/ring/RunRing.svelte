<script lang="ts">
  /** The ring of a run: the actual state, or the local view of a peer. */
  import { lastTickOf } from "../../routing/routes";
  import { address } from "../../run/peers";
  import type { Run } from "../../run/run.svelte";
  import Ring, { type RingDifferences, type RingTarget } from "../../ring/Ring.svelte";
  import { describeKey, describeMessage, describePeer } from "../../run/phrasing";
  import PeerMenu from "./PeerMenu.svelte";

  let { run, menus = true, differs = null }: {
    run: Run;
    /** A click on a peer opens its menu. */
    menus?: boolean;
    /** Differences to another run. */
    differs?: RingDifferences | null;
  } = $props();

  let menu: number | null = $state(null);
  const shown = $derived(run.shown!);
  /** Faults, copies and messages belong to the actual state, which no observer knows. */
  const isActual = $derived(run.observer === null);

  function tooltip(pointed: RingTarget) {
    if (menu !== null) return null;
    if ("peer" in pointed) {
      const peer = shown.peers[pointed.peer - 1]!;
      return { title: `Peer ${peer.peer} · ${address(peer.peer)}`, text: describePeer(peer, shown.peers, run.unknown, run.node) };
    }
    if ("key" in pointed) return { title: `Key ${pointed.key.key} = ${pointed.key.value}`, text: describeKey(pointed.key, run.unknown) };
    if ("fault" in pointed) return { title: pointed.fault.says, text: pointed.fault.line };
    const { kind, source, target, fate } = pointed.flight;
    return { title: kind, text: describeMessage(kind, source, target, fate) };
  }

  function close() {
    document.querySelector<SVGElement>(`[data-peer="${menu}"]`)?.focus();
    menu = null;
  }
</script>

<svelte:window
  onpointerdown={(event) => {
    if (!(event.target as Element).closest?.("[role=dialog],[data-peer],.toasts")) menu = null;
  }}
/>
<Ring
  tick={lastTickOf(shown.tick)}
  peers={shown.peers}
  appearances={run.appearances}
  node={run.node}
  plain={!run.has.ring}
  places={shown.places}
  keys={run.keys}
  copies={isActual && !run.unknown.has("keys")}
  faults={isActual ? run.faults : []}
  messages={isActual ? shown.messages : null}
  selected={isActual || run.selection?.type === "peer" ? run.selection : null}
  operation={isActual ? run.operation : null}
  {differs}
  tooltip={tooltip}
  onselect={(what) => {
    run.selection = what;
    menu = menus && what.type === "peer" ? what.peer : null;
  }}
>
  {#snippet over({ frame, placeOf })}
    {#if menu !== null && placeOf(menu)}<PeerMenu {run} peer={menu} at={placeOf(menu)!} {frame} onclose={close} />{/if}
  {/snippet}
</Ring>
