<script lang="ts">
  /** Draws the followed key on the ring: its position, the value that each peer holds, and any repairs in flight. */
  import type { FollowedKey } from "../run/followedKey";
  import type { CopyLayout, KeyPlace } from "./copyTags";
  import type { Box } from "./tags";

  let {
    followed,
    place,
    layout,
    em,
  }: {
    followed: FollowedKey;
    /** Where to mark the key on the ring, or null if the key has no position. */
    place: KeyPlace | null;
    layout: CopyLayout;
    em: number;
  } = $props();

  const { tags, repairs } = $derived(layout);
</script>

{#snippet plate({ x, y, width, height, text }: Box & { text: string })}
  <rect x={x - width / 2} y={y - height / 2} {width} {height} rx={0.4 * em} />
  <text {x} {y} dy="0.35em">{text}</text>
{/snippet}

<g aria-hidden="true" class={{ damaged: followed.damage }} data-followed={followed.key}>
  {#if place}
    {const half = $derived(0.6 * em)}
    <path
      class="place"
      data-legend="place"
      d="M0 {-half}L{half} 0L0 {half}L{-half} 0Z"
      transform="translate({place.x} {place.y})"
    />
  {/if}
  {#each repairs as { target, line } (target)}
    <g class="newest" data-repair={target} data-legend="repair">
      <path class="repair" d={line.path} stroke-width={0.2 * em} />
      <path class="head" d={line.head(0.9 * em)} />
      {@render plate(tags.find(({ kind, peer }) => kind === "carried" && peer === target)!)}
    </g>
  {/each}
  {#each tags.filter(({ kind }) => kind !== "carried") as tag (`${tag.peer} ${tag.kind}`)}
    <g class={tag.kind} data-copy={tag.peer || null} data-state={tag.kind} data-legend={tag.peer ? tag.kind : "place"}>
      {@render plate(tag)}
    </g>
  {/each}
</g>

<style>
  .place,
  .head {
    fill: var(--accent);
    stroke: var(--surface);
    stroke-width: 1.5;
  }
  .repair {
    fill: none;
    stroke: var(--accent);
    stroke-linecap: round;
  }
  rect {
    fill: var(--fill, var(--surface));
    stroke: var(--edge, none);
    stroke-width: 1.5;
  }
  text {
    fill: var(--ink);
    font-weight: 600;
    text-anchor: middle;
  }
  [data-copy] {
    animation: appear 0.4s;
  }
  @keyframes appear {
    from {
      opacity: 0;
    }
  }
  .name {
    --fill: none;
    --ink: var(--accent);
  }
  .name text {
    paint-order: stroke;
    stroke: var(--surface);
    stroke-linejoin: round;
    stroke-width: 0.3em;
  }
  .newest {
    --fill: var(--accent);
    --ink: var(--on-accent);
  }
  .stale {
    --fill: var(--suspect-soft);
    --edge: var(--suspect);
    --ink: var(--suspect-text);
  }
  .missing {
    --edge: var(--suspect);
    --ink: var(--suspect-text);
    stroke-dasharray: 3 3;
  }
  .damaged :is(.place, .name) {
    --accent: var(--failed);
  }
  .damaged .stale {
    --fill: var(--failed-soft);
    --edge: var(--failed);
    --ink: var(--failed);
  }
  .gone {
    --edge: var(--line-strong);
    --ink: var(--quiet);
  }
  .gone text {
    font-weight: 400;
    text-decoration: line-through;
  }
</style>
