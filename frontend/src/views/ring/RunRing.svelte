<script lang="ts">
  /** The ring of a run: the actual state, or the local view of a peer. */
  import { lastTickOf } from "../../routing/routes";
  import { address } from "../../run/peers";
  import type { Run } from "../../run/run.svelte";
  import Ring, { type RingDifferences, type RingTarget } from "../../ring/Ring.svelte";
  import { describeKey, describeMessage, describePeer } from "../../run/phrasing";

  let { run, differs = null }: {
    run: Run;
    /** Differences to another run. */
    differs?: RingDifferences | null;
  } = $props();

  const shown = $derived(run.shown!);
  /** Faults, copies and messages belong to the actual state, which no observer knows. */
  const isActual = $derived(run.observer === null);

  function tooltip(pointed: RingTarget) {
    if ("peer" in pointed) {
      if (!differs && run.selection?.type === "peer" && run.selection.peer === pointed.peer) return null; // its card says it
      const peer = shown.peers[pointed.peer - 1]!;
      return { title: `Peer ${peer.peer} · ${address(peer.peer)}`, text: describePeer(peer, shown.peers, run.unknown, run.node) };
    }
    if ("key" in pointed) return { title: `Key ${pointed.key.key} = ${pointed.key.value}`, text: describeKey(pointed.key, run.unknown) };
    if ("fault" in pointed) return { title: pointed.fault.says, text: pointed.fault.line };
    const { kind, source, target, fate } = pointed.flight;
    return { title: kind, text: describeMessage(kind, source, target, fate) };
  }
</script>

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
  isWrong={!!run.operation?.outcome && run.wrong.has(run.operation.transaction)}
  {differs}
  tooltip={tooltip}
  onselect={(what) => (run.selection = what)}
/>
