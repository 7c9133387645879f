<script lang="ts">
  /** Connects the ring picture to a `Run`: it passes on the run's state and selection, and provides the tooltips. */
  import type { Snippet } from "svelte";
  import Picture from "../../ring/Picture.svelte";
  import type { RingPositions } from "../../ring/Ring.svelte";
  import type { RingDifferences } from "../../ring/ringContent";
  import type { RingTarget } from "../../ring/ringTarget";
  import type { Selection } from "../../routing/routes";
  import { describeKeyDamage } from "../../run/followedKey";
  import { address, crashedReplicas } from "../../run/peers";
  import { describeKey, describeMessage, describePeer, positionText } from "../../run/phrasing";
  import type { Run } from "../../run/run.svelte";

  let {
    run,
    differs = null,
    over,
  }: {
    run: Run;
    /** The peers and keys to mark because they differ in another run. */
    differs?: RingDifferences | null;
    /** Content to render on top of the ring, such as the action buttons of the selected peer. */
    over?: Snippet<[RingPositions]>;
  } = $props();

  const shown = $derived(run.shown!);
  const current = $derived(
    !differs && (run.pickedKey === null || run.currentOperation?.key === run.pickedKey) ? run.currentOperation : null,
  );

  function select(selection: Selection | null) {
    run.selection = selection;
    if (over && selection?.type === "peer" && run.isSimulated) run.hold();
  }

  const positionSuffix = ({ position }: { position: number }) =>
    run.node?.ring_size ? ` · at ${positionText(position, run.node)}` : "";

  function tooltip(pointed: RingTarget) {
    if ("peer" in pointed) {
      // The selected peer needs no tooltip, because its card shows the same information.
      if (!differs && run.selection?.type === "peer" && run.selection.peer === pointed.peer) return null;
      const peer = shown.peers[pointed.peer - 1]!;
      return {
        title: `Peer ${peer.peer} · ${address(peer.peer)}${positionSuffix(peer)}`,
        text: describePeer(peer, shown.peers, run.unknown, run.node),
      };
    }
    if ("damaged" in pointed) return { title: `Key ${pointed.damaged.key}`, text: describeKeyDamage(pointed.damaged) };
    if ("key" in pointed) {
      const damaged = run.damage.keys.get(pointed.key.key);
      return {
        title: `Key ${pointed.key.key} = ${pointed.key.value}${positionSuffix(pointed.key)}`,
        text: damaged
          ? describeKeyDamage(damaged)
          : describeKey(pointed.key, run.unknown, crashedReplicas(pointed.key, shown)),
      };
    }
    if ("fault" in pointed) return { title: pointed.fault.says, text: pointed.fault.line };
    const { kind, source, target, fate } = pointed.flight;
    return { title: kind, text: describeMessage(kind, source, target, fate) };
  }
</script>

<Picture
  moment={run.moment}
  key={run.followedKey}
  operation={run.operation ?? current}
  observer={run.observer}
  selected={run.observer === null || run.selection?.type === "peer" ? run.selection : null}
  {differs}
  {tooltip}
  onselect={select}
  {over}
/>
