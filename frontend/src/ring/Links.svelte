<script lang="ts">
  /** Draws labelled arrows between peers, either for the path of a request or for the pointers of one peer. */
  import type { Link } from "./connectors";
  import { MAX_HIGHLIGHTED, type RingGeometry } from "./ringLayout";
  import { type Box, sharedArea } from "./tags";
  import { MIN_TEXT, textWidth } from "./textWidth";

  let { links, frame, kind }: { links: readonly Link[]; frame: RingGeometry; kind: "path" | "pointers" } = $props();

  /** The font size of the labels, in pixels. It is capped because the large text of a story would hide the arrows. */
  const em = $derived(Math.min(frame.em, Math.max(MIN_TEXT, frame.radius / 15)));
  /** Only every n-th arrow gets a label, because on a long path the labels would hide the arrows. */
  const every = $derived(Math.ceil(links.length / MAX_HIGHLIGHTED));
  /** Possible positions of a label, as fractions of the arrow's length, in order of preference. */
  const LABEL_POSITIONS = [0.45, 0.3, 0.6, 0.75, 0.15];
  const plates = $derived.by(() => {
    const placed: (Box & Link)[] = [];
    for (const link of links.filter(({ text }, i) => text && (i + 1) % every === 0)) {
      const size = { width: Math.max(1.4, textWidth(link.text, true) + 0.6) * em, height: 1.4 * em };
      const boxes = LABEL_POSITIONS.map((share) => ({ ...link, ...size, ...link.line.at(share) }));
      const free = boxes.find((box) => !placed.some((other) => sharedArea(box, other)));
      if (free || kind === "path") placed.push(free ?? boxes[0]!);
    }
    return placed;
  });
</script>

<g class={kind} font-size={em} aria-hidden="true">
  {#each links as { source, target, line } (`${source} ${target}`)}
    <g class="link" data-link="{source} {target}">
      <path class="line" d={line.path} stroke-width={(kind === "path" ? 0.2 : 0.11) * em} />
      <path d={line.head(0.8 * em)} />
    </g>
  {/each}
  {#each plates as { source, target, text, x, y, width } (`${source} ${target}`)}
    <g class="link" transform="translate({x} {y})">
      <rect x={-width / 2} y={-0.7 * em} {width} height={1.4 * em} rx={0.7 * em} />
      <text dy="0.35em">{text}</text>
    </g>
  {/each}
</g>

<style>
  .path {
    --line: var(--accent);
    --plate: var(--accent);
    --ink: var(--on-accent);
  }
  .pointers {
    --line: var(--quiet);
    --plate: var(--surface);
    --ink: var(--text);
  }
  .link {
    fill: var(--line);
    pointer-events: none;
  }
  .path .link {
    animation: appear 0.3s;
  }
  @keyframes appear {
    from {
      opacity: 0;
    }
  }
  .line {
    fill: none;
    stroke: var(--line);
    stroke-linecap: round;
  }
  rect {
    fill: var(--plate);
    stroke: var(--line);
  }
  text {
    fill: var(--ink);
    font-weight: 600;
    text-anchor: middle;
  }
</style>
