<script lang="ts">
  /**
   * A popup with the action buttons for the selected peer. It opens next to the peer, where it hides the fewest discs.
   */
  import PeerActions from "../../faults/PeerActions.svelte";
  import type { RingPositions } from "../../ring/Ring.svelte";
  import type { Run } from "../../run/run.svelte";

  let { run, peer, places }: { run: Run; peer: number; places: RingPositions } = $props();

  let [width, height] = $state([0, 0]);
  const view = $derived(run.shown!.peers[peer - 1]);
  const corner = $derived.by(() => {
    const [node, { frame }] = [places.placeOf(peer), places];
    if (!node) return null;
    const gap = 1.2 * node.r + 7;
    const lefts = [node.x - width / 2, node.x - node.r, node.x + node.r - width];
    const spots = [
      ...[node.y + gap, node.y - gap - height].flatMap((top) => lefts.map((left) => ({ left, top }))),
      ...[node.x + gap, node.x - gap - width].map((left) => ({ left, top: node.y - height / 2 })),
    ].map(({ left, top }) => ({
      left: Math.max(0, Math.min(frame.width - width, left)),
      top: Math.max(0, Math.min(frame.height - height, top)),
    }));
    const discs = run.shown!.peers.flatMap((other) => places.placeOf(other.peer) ?? []).filter(({ isDisc }) => isDisc);
    // If the peer has pointers, their arrows cross the inside of the ring. Covering the inside then costs more than
    // covering other discs.
    const inside = (left: number, top: number) =>
      Math.max(0, 1 - Math.hypot(left + width / 2 - frame.cx, top + height / 2 - frame.cy) / (1.3 * frame.radius));
    const weight = run.shown!.looks[peer - 1]?.pointers ? discs.length : 0;
    const costOf = ({ left, top }: (typeof spots)[number]) =>
      weight * inside(left, top) +
      discs.reduce(
        (sum, { x, y, r, peer: discPeer }) =>
          sum +
          (x + r > left && x - r < left + width && y + r > top && y - r < top + height
            ? discPeer === peer
              ? discs.length
              : 1
            : 0),
        0,
      );
    return spots.reduce((best, spot) => (costOf(spot) < costOf(best) ? spot : best));
  });
</script>

{#if view && corner}
  <div
    class="raised"
    style:left="{corner.left}px"
    style:top="{corner.top}px"
    bind:offsetWidth={width}
    bind:offsetHeight={height}
  >
    <PeerActions {run} {view} />
  </div>
{/if}

<style>
  div {
    position: absolute;
    z-index: 5;
    width: max-content;
    max-width: 100%;
    padding: 0.125rem;
    border-color: var(--accent);
  }
</style>
