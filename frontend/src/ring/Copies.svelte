<script lang="ts">
  /** Draws the followed key on the ring: its position, the value that each peer holds, and any repairs in flight. */
  import { clip } from "../run/attributes";
  import type { Copy, FollowedKey } from "../run/followedKey";
  import { connectorPath } from "./connectors";
  import { toPolar, MAX_HIGHLIGHTED, type Point, type RingGeometry, type RingNode } from "./ringLayout";
  import { type Box, boxAround, boxesAlong, placeTags } from "./tags";
  import { textWidth } from "./textWidth";

  let {
    followed,
    place,
    nodes,
    frame,
    obstacles,
  }: {
    followed: FollowedKey;
    /** Where to mark the key on the ring, or null if the key has no position. */
    place: (Point & { readonly angle: number }) | null;
    nodes: readonly RingNode[];
    frame: RingGeometry;
    /** Areas of the picture that the tags with the values should not cover. */
    obstacles: readonly Box[];
  } = $props();

  const em = $derived(frame.em);
  const maxLetters = $derived(frame.hasLabels ? 14 : 9);
  const measureTag = (text: string, margin = 0.45) => ({
    text,
    width: (textWidth(text, true) + 2 * margin) * em,
    height: (1.1 + margin) * em,
  });
  function textOf({ state, value }: Copy): string {
    if (state === "missing") return "no copy";
    return state === "stale"
      ? `old${value === null ? "" : `: ${clip(value, maxLetters - 2)}`}`
      : clip(value ?? "", maxLetters);
  }

  /** One arrow per replica that is being repaired. Each line starts at that replica, where the arrow head is. */
  const repairs = $derived(
    [...new Map(followed.repairs.map(({ source, target }) => [target, source]))].map(([target, source]) => ({
      target,
      line: connectorPath(frame, nodes[target - 1]!, nodes[source - 1]!, 0.62 * frame.radius),
    })),
  );

  const tags = $derived.by(() => {
    const copies = followed.copies.length > MAX_HIGHLIGHTED ? [] : followed.copies;
    const values = copies.filter(textOf).map((copy) => {
      const { x, y, r, shown } = nodes[copy.peer - 1]!;
      return {
        x,
        y,
        r: r + (copy.state === "gone" ? 0.4 * em : 2),
        angle: shown,
        kind: copy.state,
        peer: copy.peer,
        ...measureTag(textOf(copy)),
      };
    });
    // The tag with the key's name is optional, because the caption in the middle of the ring also shows the name.
    const name = place
      ? [
          {
            ...place,
            r: 0.7 * em,
            kind: "name",
            peer: 0,
            isOptional: true,
            ...measureTag(clip(followed.key, maxLetters), 0.1),
          },
        ]
      : [];
    const carried = repairs.map(({ target, line }) => {
      const at = line.at(0.5);
      const inwards = toPolar(frame, at).angle + Math.PI;
      return {
        ...at,
        r: 2,
        angle: inwards,
        kind: "carried",
        peer: target,
        ...measureTag(clip(followed.value ?? "", maxLetters)),
      };
    });
    const keyAndRepairBoxes = [
      ...(place ? [boxAround(place, 0.6 * em)] : []),
      ...repairs.flatMap(({ line }) => boxesAlong(line, frame)),
    ];
    return placeTags(
      [...values, ...carried, ...name],
      [...obstacles, ...keyAndRepairBoxes],
      frame,
      nodes.filter(({ isDisc }) => isDisc),
    );
  });
</script>

{#snippet plate({ x, y, width, height, text }: Box & { text: string })}
  <rect x={x - width / 2} y={y - height / 2} {width} {height} rx={0.4 * em} />
  <text {x} {y} dy="0.35em">{text}</text>
{/snippet}

<g aria-hidden="true" data-followed={followed.key}>
  {#if place}
    {@const half = 0.6 * em}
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
  .gone {
    --edge: var(--line-strong);
    --ink: var(--quiet);
  }
  .gone text {
    font-weight: 400;
    text-decoration: line-through;
  }
</style>
