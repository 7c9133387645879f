<script lang="ts">
  /** Draws the peers as discs with labels and marks. In a large cluster, most peers are only short strokes. */
  import { tick } from "svelte";
  import type { PeerAppearance, Status } from "../run/peers";
  import { address } from "../run/peers";
  import { arrowStep } from "../ui/keyboard";
  import type { PeerView } from "../wire";
  import type { PeerLabel } from "./peerLabels";
  import { type RingGeometry, LINE, peerMarkPosition, type RingNode, polar } from "./ringLayout";
  import { spoke } from "./ringPaths";
  import MarkGlyph from "./MarkGlyph.svelte";
  import PeerGlyph from "./PeerGlyph.svelte";
  import type { PeerMark } from "./peerMarks";

  let {
    frame,
    nodes,
    labels,
    appearances,
    peers,
    marks,
    ranked,
    selected,
    isRemote,
    isStill,
    onselect,
  }: {
    frame: RingGeometry;
    nodes: readonly RingNode[];
    labels: readonly PeerLabel[];
    appearances: readonly PeerAppearance[];
    peers: readonly PeerView[];
    marks: ReadonlyMap<number, readonly PeerMark[]>;
    /** The replicas of the selected key, starting with the primary. */
    ranked: readonly number[];
    selected: number | null;
    /** Returns whether a peer is on another side of a partition. Such a peer is a button only in that side's ring. */
    isRemote: (peer: number) => boolean;
    /** Whether the ring is only a picture, in which peers cannot be selected. */
    isStill: boolean;
    onselect: (peer: number) => void;
  } = $props();

  let group: SVGGElement | undefined = $state();
  /** The peer that the Tab key focuses. All peers share one tab stop. */
  let focused = $state(1);

  const localNodes = $derived(nodes.filter(({ peer }) => !isRemote(peer)));
  const tabStop = $derived((localNodes.find(({ peer }) => peer === focused) ?? localNodes[0])?.peer);
  const buttons = $derived(localNodes.filter(({ isDisc, peer }) => isDisc || peer === tabStop));
  const remote = $derived(nodes.filter(({ isDisc, peer }) => isDisc && isRemote(peer)));
  const em = $derived(frame.em);

  const strokeWidth = $derived(Math.max(1.5, Math.min(4, (3 * frame.radius) / nodes.length)));
  /** One SVG path per status, for the peers that are drawn as strokes instead of discs. */
  const strokes = $derived.by(() => {
    const paths = new Map<Status, string>();
    for (const { isDisc, isAbsent, peer, angle, r } of nodes) {
      if (isDisc || isAbsent) continue;
      const { status } = appearances[peer - 1]!;
      const length = (status === "waiting" ? 0.6 : 1.5) * r;
      const from = frame.radius - 0.65 * em;
      paths.set(status, (paths.get(status) ?? "") + spoke(frame, angle, from, from + length));
    }
    return [...paths];
  });

  async function onKey(event: KeyboardEvent, peer: number) {
    const step = arrowStep(event);
    if (!step && event.key !== "Enter" && event.key !== " ") return;
    event.preventDefault();
    if (!step) return onselect(peer);
    const order = localNodes.toSorted((a, b) => a.angle - b.angle);
    const at = order.findIndex((node) => node.peer === peer);
    focused = order[(at + step + order.length) % order.length]!.peer;
    await tick();
    group?.querySelector<SVGGElement>(`[data-peer="${focused}"]`)?.focus();
  }

  function ariaLabelOf(peer: number): string {
    const { status, note, attributes = [] } = appearances[peer - 1]!;
    const words = note && note !== status ? `${status}, ${note}` : status;
    const copies = frame.rim < frame.radius ? [`${peers[peer - 1]!.copies} copies`] : [];
    const rank = ranked.includes(peer) ? [`replica ${ranked.indexOf(peer) + 1}`] : [];
    return [`Peer ${peer}`, words, ...attributes, ...copies, ...rank].join(", ");
  }
</script>

{#each strokes as [status, path] (status)}<path class="stroke {status}" stroke-width={strokeWidth} d={path} />{/each}
{#each remote as { peer, x, y, r } (peer)}
  <g aria-hidden="true" data-remote={peer} transform="translate({x} {y})">
    <PeerGlyph appearance={appearances[peer - 1]!} r={0.85 * r} number={frame.hasNumbers ? peer : ""} />
  </g>
{/each}
<g bind:this={group} role="group" aria-label="Peers. The arrow keys move around the ring.">
  {#each buttons as node (node.peer)}
    {const { peer, r, shown } = $derived(node)}
    {const look = $derived(appearances[peer - 1]!)}
    {#if node.isDisc && frame.isCrowded}
      {const [inside, edge] = $derived([
        polar(frame, node.angle, frame.rim + 2),
        polar(frame, shown, frame.radius - r),
      ])}
      <path class="stem" d="M{inside.x} {inside.y}L{edge.x} {edge.y}" />
    {/if}
    <g
      class={["peer", { still: isStill }]}
      role="button"
      tabindex={isStill ? undefined : peer === tabStop ? 0 : -1}
      data-peer={peer}
      data-status={look.status}
      data-pace={look.pace}
      aria-label={ariaLabelOf(peer)}
      aria-pressed={selected === peer}
      transform="translate({node.x} {node.y})"
      onkeydown={(event) => onKey(event, peer)}
      onfocus={() => (focused = peer)}
    >
      <circle class="target" r={Math.max(r * 1.2 + 3, em)} />
      {#if node.isDisc}
        {#if selected === peer}<circle class="chosen" r={r * 1.2 + 5} />{/if}
        <PeerGlyph appearance={look} {r} number={frame.hasNumbers ? peer : ""} />
      {/if}
    </g>
    {#each marks.get(peer) ?? [] as mark, i (i)}
      {const at = $derived(peerMarkPosition(node, i, frame))}
      <g
        data-mark={mark.name}
        data-of={peer}
        data-legend={mark.legend}
        aria-hidden="true"
        transform="translate({at.x} {at.y})"
      >
        <MarkGlyph {mark} {em} />
      </g>
    {/each}
  {/each}
</g>
<g class="labels" aria-hidden="true">
  {#each labels as { peer, number, lines, size, x, y, anchor, leader } (peer)}
    {const { status, tint } = $derived(appearances[peer - 1]!)}
    {#if leader}<path class="stem" d="M{leader.x1} {leader.y1}L{leader.x2} {leader.y2}" />{/if}
    <text
      {x}
      {y}
      font-size={size}
      text-anchor={anchor}
      class={[status, { unusual: tint?.isUsual === false }]}
      style:--tint={tint?.color}
    >
      {#if number}<tspan class="number" {x} dy="0.35em">{number}</tspan>{/if}
      {#each lines as line, i (i)}<tspan {x} dy="{i || number ? LINE : 0.35}em">{line}</tspan>{/each}
      <title>{address(peer)}</title>
    </text>
  {/each}
</g>

<style>
  .stem {
    stroke: var(--line-strong);
  }
  .peer {
    cursor: pointer;
    outline: none;
  }
  .still {
    cursor: default;
  }
  .target {
    fill: transparent;
  }
  .peer:not(.still):hover .target,
  .peer:focus-visible .target {
    fill: var(--accent-soft);
  }
  .peer:focus-visible .target {
    stroke: var(--focus);
    stroke-width: 2;
  }
  .chosen {
    fill: none;
    stroke: var(--accent);
    stroke-width: 2;
  }
  .labels {
    pointer-events: none;
  }
  .labels text {
    fill: var(--quiet);
    paint-order: stroke;
    stroke: var(--surface);
    stroke-width: 3px;
    stroke-linejoin: round;
  }
  .labels .unusual {
    fill: var(--tint);
    font-weight: 600;
  }
  .labels .number {
    fill: var(--text);
    font-weight: 600;
  }
  .labels .suspected {
    fill: var(--suspect-text);
  }
  .labels .crashed {
    fill: var(--failed);
  }
  .stroke {
    fill: none;
    stroke: var(--alive);
  }
  .stroke:is(.waiting, .unlisted) {
    stroke: var(--faint);
  }
  .stroke.removed {
    stroke: var(--gone);
    stroke-dasharray: 3 2;
  }
  .stroke:is(.left, .leaving) {
    stroke: var(--left);
    stroke-dasharray: 8 2;
  }
  .stroke.joining {
    stroke-dasharray: 2 2;
  }
  .stroke.suspected {
    stroke: var(--suspect);
  }
  .stroke.crashed {
    stroke: var(--failed);
    stroke-dasharray: 6 2;
  }
</style>
