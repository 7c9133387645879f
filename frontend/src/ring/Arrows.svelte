<script lang="ts">
  /** Draws the dashed arrows between peers that a user's node requests in its `_look_` method. */
  import type { PeerAppearance } from "../run/peers";
  import type { Point, RingGeometry, RingNode } from "./ringLayout";
  import { along, bend } from "./ringPaths";

  let {
    frame,
    nodes,
    appearances,
  }: { frame: RingGeometry; nodes: readonly RingNode[]; appearances: readonly PeerAppearance[] } = $props();

  const CURVE_SAMPLES = Array.from({ length: 61 }, (_, i) => i / 60);
  const isOutsideDisc = (point: Point, node: RingNode) =>
    Math.hypot(point.x - node.x, point.y - node.y) > 1.2 * node.r + 6;

  const arrows = $derived(
    appearances.flatMap(({ arrows = [], tint }, i) =>
      arrows.flatMap((target) => {
        const [from, to] = [nodes[i]!, nodes[target - 1]];
        if (!to || to === from) return [];
        const points = CURVE_SAMPLES.map((t) => along({ from, by: bend(frame, from, to), to }, t)).filter(
          (point) => isOutsideDisc(point, from) && isOutsideDisc(point, to),
        );
        const [before, tip] = points.slice(-2);
        if (!before || !tip) return [];
        const angle = (Math.atan2(tip.y - before.y, tip.x - before.x) * 180) / Math.PI;
        return [
          {
            name: `${from.peer} ${target}`,
            color: tint?.color,
            tip,
            angle,
            line: points
              .slice(0, -1)
              .map(({ x, y }) => `${x.toFixed(1)},${y.toFixed(1)}`)
              .join(" "),
          },
        ];
      }),
    ),
  );
</script>

{#each arrows as { name, color, line, tip, angle } (name)}
  <g aria-hidden="true" data-arrow={name} style:--tint={color}>
    <polyline points={line} stroke-width={0.14 * frame.em} stroke-dasharray="{0.45 * frame.em} {0.3 * frame.em}" />
    <path d="M1 0-8 4V-4Z" transform="translate({tip.x} {tip.y}) rotate({angle}) scale({frame.em / 12})" />
  </g>
{/each}

<style>
  g {
    fill: var(--tint, var(--alive));
    pointer-events: none;
  }
  polyline {
    fill: none;
    stroke: var(--tint, var(--alive));
  }
</style>
