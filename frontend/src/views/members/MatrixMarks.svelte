<script lang="ts" module>
  import type { Carrier } from "../../wire";

  /** The parts of the membership matrix that a lesson highlights. */
  export interface MatrixHighlights {
    /** The observer whose row is outlined, or null. */
    readonly observer: number | null;
    /** The members whose columns are outlined. */
    readonly members: readonly number[];
    /** A message that made its receiver add a member. It is drawn as an arrow in that member's column. */
    readonly carrier: Carrier | null;
  }
</script>

<script lang="ts">
  /** An overlay on the membership matrix. It marks crashed peers that are still listed, and a lesson's highlights. */
  import { ageOf } from "../../run/peers";
  import { NOT_LISTED, type Snapshot } from "../../wire";

  let {
    shown,
    order,
    size,
    highlights,
  }: {
    shown: Snapshot;
    /** The peer numbers in the order of the rows. The columns have the same order. */
    order: readonly number[];
    /** The width and height of one cell, in pixels. */
    size: number;
    highlights: MatrixHighlights | null;
  } = $props();
  const id = $props.id();

  const side = $derived(size * order.length);
  const offsetOf = (peer: number) => order.indexOf(peer) * size;
  const crashed = $derived(order.filter((peer) => shown.peers[peer - 1]!.state === "failed"));
  const staleEntries = $derived(
    crashed.flatMap((member) =>
      order
        .filter((observer) => observer !== member && ageOf(shown, observer, member) !== NOT_LISTED)
        .map((observer) => ({ observer, member })),
    ),
  );
  /** The curved arrow for the `carrier` message, from the sender's row to the receiver's row in the member's column. */
  const bow = $derived.by(() => {
    const { source, target, member } = highlights?.carrier ?? {};
    if (!source || !target || !member) return null;
    const direction = offsetOf(member) < side / 3 ? 1 : -1;
    const x = offsetOf(member) + size * (0.5 + 0.38 * direction);
    const [from, to] = [offsetOf(source) + size / 2, offsetOf(target) + size / 2];
    const out = x + direction * size * 0.45;
    const path = `M${x} ${from}C${out} ${from} ${out} ${to} ${x} ${to}`;
    return { path, direction, x, to };
  });
</script>

<svg width={side} height={side} aria-hidden="true" font-size={Math.max(13, Math.min(20, size / 4))}>
  <pattern {id} width="9" height="9" patternUnits="userSpaceOnUse" patternTransform="rotate(45)">
    <path class="stripe" d="M1 0V9" />
  </pattern>
  {#each staleEntries as { observer, member } (`${observer} ${member}`)}
    <rect
      class="ghost"
      data-ghost="{observer} {member}"
      x={offsetOf(member) + 2}
      y={offsetOf(observer) + 2}
      width={Math.max(1, size - 3)}
      height={Math.max(1, size - 3)}
      fill="url(#{id})"
    />
  {/each}
  {#each size >= 17 ? crashed : [] as peer (peer)}
    <text class="crashed" x="6" y={offsetOf(peer) + size / 2} dy="0.36em">peer {peer} has crashed</text>
  {/each}
  {#each highlights?.members.filter((peer) => order.includes(peer)) ?? [] as peer (peer)}
    <rect class="outline" data-column={peer} x={offsetOf(peer)} width={size} height={side} />
  {/each}
  {#if highlights?.observer && order.includes(highlights.observer)}
    <rect class="outline" data-row={highlights.observer} y={offsetOf(highlights.observer)} width={side} height={size} />
  {/if}
  {#if bow}
    <g data-bow>
      <path class="bow edge" d={bow.path} />
      <path class="bow" d={bow.path} />
      <path class="head" d="M-4 0 14-9V9z" transform="translate({bow.x} {bow.to}) scale({bow.direction} 1)" />
    </g>
  {/if}
</svg>

<style>
  svg {
    position: absolute;
    inset: 0;
    overflow: visible;
    pointer-events: none;
  }
  .stripe {
    stroke: var(--failed);
    stroke-opacity: 0.35;
    stroke-width: 2;
  }
  .ghost {
    stroke: var(--failed);
    stroke-width: 1.5;
  }
  text {
    font-weight: 600;
    paint-order: stroke;
    stroke: var(--surface);
    stroke-linejoin: round;
    stroke-width: 0.35em;
  }
  .crashed {
    fill: var(--failed);
  }
  .outline,
  .bow {
    fill: none;
    stroke: var(--accent);
    stroke-width: 3;
  }
  .edge {
    stroke: var(--surface);
    stroke-width: 8;
  }
  .head {
    fill: var(--accent);
  }
</style>
