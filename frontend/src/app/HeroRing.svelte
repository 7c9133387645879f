<script lang="ts">
  /** A picture for the start page: two of a key's three replicas have crashed, and the third sends new copies. */
  const RADIUS = 84;
  /** The [peer number, angle in degrees] of each peer, in clockwise order. */
  const PEERS = [
    [3, 16],
    [1, 70],
    [6, 106],
    [4, 208],
    [7, 242],
    [8, 276],
    [5, 312],
    [2, 346],
  ] as const;
  const CRASHED: readonly number[] = [7, 8];
  const REPLICAS: readonly number[] = [4, 5, 2];
  const at = (degrees: number) =>
    `${RADIUS * Math.sin((degrees * Math.PI) / 180)} ${-RADIUS * Math.cos((degrees * Math.PI) / 180)}`;
</script>

<svg viewBox="-104 -104 208 208" aria-hidden="true">
  <circle class="ring" r={RADIUS} />
  <path class="copy" d="M{at(208)}Q-20 0 {at(312)}M{at(208)}Q12 4 {at(346)}" />
  {#each PEERS as [peer, angle] (peer)}
    <g class={{ crashed: CRASHED.includes(peer), replica: REPLICAS.includes(peer) }} transform="translate({at(angle)})">
      <circle r="15" />
      {#if CRASHED.includes(peer)}<path d="M-5-5L5 5M5-5L-5 5" />{:else}<text dy="0.36em">{peer}</text>{/if}
    </g>
  {/each}
</svg>

<style>
  svg {
    display: block;
    width: 13rem;
  }
  .ring {
    fill: var(--surface);
    stroke: var(--line);
    stroke-width: 4;
  }
  path {
    fill: none;
    stroke: var(--alive);
    stroke-linecap: round;
    stroke-width: 2;
  }
  .copy {
    stroke-dasharray: 0 6;
    stroke-width: 3;
  }
  g circle {
    fill: color-mix(in srgb, var(--alive) 35%, var(--surface));
  }
  text {
    fill: var(--text);
    font-size: 14px;
    font-weight: 600;
    text-anchor: middle;
  }
  .replica circle {
    fill: var(--alive);
  }
  .replica text {
    fill: var(--surface);
  }
  .crashed :is(circle, path) {
    stroke: var(--failed);
  }
  .crashed circle {
    fill: var(--failed-soft);
  }
</style>
