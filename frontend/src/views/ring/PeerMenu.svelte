<script lang="ts">
  /** Menu with the actions of a clicked peer, next to it. */
  import PeerActions from "../../faults/PeerActions.svelte";
  import type { RingGeometry, Point } from "../../ring/ringLayout";
  import { address } from "../../run/peers";
  import type { Run } from "../../run/run.svelte";
  import Icon from "../../ui/Icon.svelte";
  import { describePeer } from "../../run/phrasing";

  let { run, peer, at, frame, onclose }: {
    run: Run;
    peer: number;
    /** Position of the peer on the ring. */
    at: Point;
    frame: RingGeometry;
    onclose: () => void;
  } = $props();

  let box: HTMLElement | undefined = $state();
  let wide = $state(0);
  let tall = $state(0);
  const view = $derived(run.shown!.peers[peer - 1]!);
  /** Center of the menu: inside the ring, so that it covers no peer, and as near to the peer as it fits. */
  const centre = $derived.by(() => {
    const free = Math.max(0, frame.rim - frame.em - Math.hypot(wide, tall) / 2);
    const share = free / (Math.hypot(at.x - frame.cx, at.y - frame.cy) || 1);
    return { x: frame.cx + (at.x - frame.cx) * share, y: frame.cy + (at.y - frame.cy) * share };
  });

  $effect(() => {
    void peer;
    (box?.querySelector<HTMLElement>(".actions button:not(:disabled)") ?? box)?.focus({ preventScroll: true });
  });

  function key(event: KeyboardEvent) {
    if (event.key.startsWith("Arrow") || event.key === " ") event.stopPropagation();
  }

  /** Wherever the focus is: a button that is disabled meanwhile loses it. */
  function escape(event: KeyboardEvent) {
    if (event.key !== "Escape" || event.defaultPrevented || document.querySelector("dialog[open]")) return;
    event.preventDefault(); // closes this, and nothing below it
    onclose();
  }
</script>

<svelte:window onkeydowncapture={escape} />
<!-- svelte-ignore a11y_no_static_element_interactions -->
<div
  class="menu"
  bind:this={box}
  role="dialog"
  tabindex="-1"
  aria-label="Peer {peer}"
  bind:offsetWidth={wide}
  bind:offsetHeight={tall}
  style:left="{centre.x - wide / 2}px"
  style:top="{centre.y - tall / 2}px"
  onkeydown={key}
>
  <div class="top">
    <strong>Peer {peer}</strong>
    <span class="quiet mono small">{address(peer)}</span>
    <button class="bare" aria-label="Close" onclick={onclose}><Icon name="cross" size={0.75} /></button>
  </div>
  <p class="quiet small">{describePeer(view, run.shown!.peers, run.unknown, run.node)}</p>
  <PeerActions {run} {view} onchosen={onclose} />
</div>

<style>
  .menu {
    position: absolute;
    z-index: 15;
    display: grid;
    gap: 0.5rem;
    width: 16.5rem;
    padding: 0.75rem;
    border: 1px solid var(--line);
    border-radius: var(--radius);
    background: var(--raised);
    box-shadow: var(--shadow);
  }
  .top {
    display: flex;
    gap: 0.5rem;
    align-items: baseline;
  }
  .top button {
    min-height: 1.5rem;
    margin: -0.25rem -0.25rem 0 auto;
    padding: 0.25rem;
  }
</style>
