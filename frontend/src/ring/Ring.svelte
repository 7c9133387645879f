<script lang="ts" module>
  import type { RingGeometry, RingNode } from "./ringLayout";

  /** The ring's geometry and the positions of its peers, so that an overlay can be placed next to a peer. */
  export interface RingPositions {
    readonly frame: RingGeometry;
    placeOf(peer: number): RingNode | null;
  }
</script>

<script lang="ts">
  /**
   * Draws one ring with its peers, keys, messages and faults, and handles the mouse.
   *
   * Pure functions compute the layout in three stages: the size of the ring (`frame`), its `shapes`, and the `texts`
   * among them. The child components draw the layers.
   */
  import type { Snippet } from "svelte";
  import type { Selection } from "../routing/routes";
  import { describeCopy } from "../run/followedKey";
  import Tooltip from "../ui/Tooltip.svelte";
  import Arrows from "./Arrows.svelte";
  import Copies from "./Copies.svelte";
  import DamageMarks from "./DamageMarks.svelte";
  import Faults from "./Faults.svelte";
  import { type Flight, withoutBackground } from "./flights";
  import Flights from "./Flights.svelte";
  import { type KeyCircle, listLacking, markDifferingKeys, NO_KEY_CIRCLE, ownersOf } from "./keyCircle";
  import { groupDamage, keyLocator } from "./keyMarks";
  import Keys from "./Keys.svelte";
  import { listDrawnEntries } from "./legend/drawnEntries";
  import { entryNameOf, RecentMessages } from "./legend/entries";
  import { reportMarksInSight } from "./legend/inSight.svelte";
  import Links from "./Links.svelte";
  import MarkLabels from "./MarkLabels.svelte";
  import Middle from "./Middle.svelte";
  import { chooseAttributes, LabelSpace, participantsOf } from "./peerLayer";
  import Peers from "./Peers.svelte";
  import {
    isRemote,
    type RingContent,
    type RingDifferences,
    type RingInput,
    type RingMode,
    selectedPeerOf,
    styleOf,
  } from "./ringContent";
  import type { Point } from "./ringLayout";
  import { ringGeometry } from "./ringSize";
  import { layoutPointers, layoutShapes } from "./ringShapes";
  import { findHovered, type Hovered, type RingTarget, selectionOf } from "./ringTarget";
  import { chooseCaption, layoutMarkLabels, layoutTexts } from "./ringTexts";

  let {
    content,
    mode,
    selected = null,
    highlighted = [],
    differs = null,
    scale = 1,
    onselect = () => {},
    tooltip = () => null,
    over,
  }: {
    content: RingContent;
    mode: RingMode;
    selected?: Selection | null;
    /** Peers to emphasise, in addition to those involved in the followed key or the operation. */
    highlighted?: readonly number[];
    differs?: RingDifferences | null;
    /** Scale factor of text and discs. */
    scale?: number;
    /** Called with the peer or key that the user selects, or with null after a click on the background. */
    onselect?: (selection: Selection | null) => void;
    /** Returns the tooltip for the element under the mouse, or null to use the default tooltip, if there is one. */
    tooltip?: (target: RingTarget) => { title: string; text: string } | null;
    /** Content to render on top of the ring, in the same pixel coordinates as the drawing. */
    over?: Snippet<[RingPositions]> | undefined;
  } = $props();

  let width = $state(0);
  let height = $state(0);
  let mouse: Point = $state.raw({ x: 0, y: 0 });
  let hovered: Hovered | null = $state.raw(null);
  let flights: readonly Flight[] = $state.raw([]);

  // `content` is new in every frame. Each field is derived by itself, so that an unchanged field causes no work.
  const { tick, node, peers, followed, operation, messages } = $derived(content);
  const { listed: keys, damage, areCopiesKnown, virtualNodes } = $derived(content.keys);
  // Svelte follows every path from a change to its effects, so `input` reads `content` and none of the fields above.
  const input: RingInput = $derived({ ...content, style: styleOf(mode, content.node), selected, highlighted, differs });
  const { isStill, isPlain, hasKeyCircle } = $derived(input.style);

  // --- the size of the ring ---

  const labelSpace = new LabelSpace();
  const attributes = $derived(chooseAttributes(input));
  const attributeCharacters = $derived(labelSpace.reserve(content, attributes));
  // A ring that may get values reserves their space from the start, or it would shrink at the first operation.
  const hasTags = $derived(input.followed !== null || input.style.hasKeyCircle);
  const frame = $derived(ringGeometry(width, height, peers.length, { scale, isPlain, hasTags, attributeCharacters }));

  // --- shapes ---

  const damageGroups = $derived(groupDamage(damage));
  const keyCircle: KeyCircle = $derived.by(() => {
    if (!hasKeyCircle) return NO_KEY_CIRCLE;
    return { hasKeys: keys.length > 0, lacking: areCopiesKnown ? listLacking(keys, damage) : [], damageGroups };
  });
  const shapes = $derived(layoutShapes(input, attributes, frame));
  const { nodes, shifted } = $derived(shapes);
  /** The peer under the mouse, or else the selected peer. */
  const focalPeer = $derived.by(() => (hovered && "peer" in hovered ? hovered.peer : selectedPeerOf(input)));
  const pointers = $derived(layoutPointers(input, shapes, focalPeer));
  const traffic = $derived(
    messages && operation ? withoutBackground(messages, participantsOf(content), node) : messages,
  );
  /** Gossip would distract from the key in a still picture. */
  const hasGossip = $derived(!(isStill && followed));

  // --- texts ---

  // This is derived by itself, so that the texts are not placed again whenever the mouse moves to another peer.
  const caption = $derived(chooseCaption(input, shapes, pointers));
  const texts = $derived(layoutTexts(input, shapes, keyCircle, caption));
  const markLabels = $derived(layoutMarkLabels(input, shapes, keyCircle, texts, pointers));

  // --- the legend ---

  const recentMessages = new RecentMessages();
  const hasFocalPeer = $derived(focalPeer !== null);
  const drawnEntries = $derived(listDrawnEntries(input, shapes, keyCircle, texts, hasFocalPeer));
  const legendEntries = $derived.by(() => {
    if (!messages) return drawnEntries;
    const drawnFlights = flights.filter(({ role }) => hasGossip || role !== "gossip");
    return [...drawnEntries, ...recentMessages.entries(drawnFlights, tick, node)];
  });
  reportMarksInSight(() => legendEntries);

  // --- the mouse ---

  const isClickable = $derived(!isStill && hovered !== null && selectionOf(hovered) !== null);
  const tip = $derived.by(() => {
    if (!hovered) return null;
    const custom = "legend" in hovered ? null : tooltip(hovered);
    return custom ?? defaultTooltip(hovered);
  });

  /** Return the description of a fault, or the text of a symbol's legend entry, or null. */
  function defaultTooltip(target: Hovered) {
    if ("fault" in target) return { title: target.fault.says, text: target.fault.line };
    let entryName: string | null = null;
    if ("legend" in target) entryName = target.legend;
    else if ("peer" in target && isStill) entryName = entryNameOf(shapes.appearances[target.peer - 1]!);
    const entry = legendEntries.find(({ name }) => name === entryName);
    return entry ? { title: entry.label, text: entry.help } : null;
  }

  /** Update `mouse`, and return the element at that point. */
  function trackMouse(event: MouseEvent): Hovered | null {
    const box = (event.currentTarget as Element).getBoundingClientRect();
    mouse = { x: event.clientX - box.left, y: event.clientY - box.top };
    return findHovered(event.target as Element, mouse, input, shapes, flights);
  }

  /**
   * Hide the tooltip when the mouse leaves the ring.
   *
   * A touch fires `pointerleave` as soon as the finger is lifted. So its tooltip stays, unless the touch selects a peer
   * or key.
   */
  function leave({ pointerType }: PointerEvent) {
    if (pointerType !== "touch" || isClickable) hovered = null;
  }

  /** Select the clicked peer or key. A click on the background clears the selection, and any other click keeps it. */
  function click(event: MouseEvent) {
    const clicked = trackMouse(event);
    if (!clicked) return onselect(null);
    const selection = selectionOf(clicked);
    if (selection) onselect(selection);
  }

  const placeOf = (peer: number) => (isRemote(content, peer) ? null : (nodes[peer - 1] ?? null));
</script>

<svelte:window onpointerdowncapture={() => (hovered = null)} />
<div class="stage" bind:clientWidth={width} bind:clientHeight={height}>
  {#if width && height}
    <!-- svelte-ignore a11y_click_events_have_key_events, a11y_no_static_element_interactions (the peers and keys in it handle the keyboard) -->
    <div
      class={["drawing", { clickable: isClickable, "has-links": shapes.hops.length || pointers.length }]}
      aria-hidden={isStill || undefined}
      onpointermove={(event) => (hovered = trackMouse(event))}
      onpointerdown={(event) => (hovered = trackMouse(event))}
      onpointerleave={leave}
      onclick={click}
    >
      {#if traffic}
        <Flights {frame} {nodes} messages={traffic} {node} {tick} plain={isPlain} {hasGossip} bind:flights />
      {/if}
      <svg
        {width}
        {height}
        viewBox="0 0 {width} {height}"
        font-size={frame.em}
        role="group"
        aria-label="Ring at tick {tick}"
      >
        {#if !frame.isCrowded}
          <circle class="track" cx={frame.cx} cy={frame.cy} r={frame.radius} stroke-width={0.4 * frame.em} />
        {/if}
        <path class="way" data-legend="way" d={shapes.replicaArc} stroke-width={0.5 * frame.em} />
        {#if hasKeyCircle}
          <Keys
            {frame}
            {nodes}
            places={virtualNodes}
            owners={ownersOf(content)}
            {keys}
            copies={areCopiesKnown}
            {damage}
            selected={selected?.type === "key" ? selected.key : null}
            {followed}
            {shifted}
            owner={focalPeer}
            onselect={(key) => onselect({ type: "key", key })}
          />
        {/if}
        <Arrows {frame} {nodes} appearances={content.appearances} />
        <path class="differs" d={markDifferingKeys(keys, differs, frame, shifted)} />
        <Faults
          drawing={shapes.faults}
          tears={content.tears}
          faults={content.faults}
          {nodes}
          {frame}
          pointed={hovered && "fault" in hovered ? hovered.fault.line : null}
        />
        <Links links={pointers} {frame} kind="pointers" />
        <Links links={shapes.hops} {frame} kind="path" />
        {#if caption && texts.captionLayout}
          <Middle tone={caption.tone} layout={texts.captionLayout} {operation} lines={texts.replyLines} em={frame.em} />
        {/if}
        <DamageMarks groups={keyCircle.damageGroups} locate={keyLocator(frame, shifted)} em={frame.em} />
        <Peers
          {frame}
          {nodes}
          labels={shapes.labels}
          appearances={shapes.appearances}
          isRemote={(peer) => isRemote(content, peer)}
          {isStill}
          {peers}
          marks={shapes.marks}
          ranked={shapes.ranked}
          selected={selectedPeerOf(input)}
          onselect={(peer) => onselect({ type: "peer", peer })}
        />
        {#if followed && texts.copies}
          <Copies {followed} place={shapes.keyPlace} layout={texts.copies} em={frame.em} />
        {/if}
        <MarkLabels labels={markLabels} em={frame.em} />
      </svg>
    </div>
    {#if caption}
      <p class="visually-hidden">
        {[caption.subject, caption.main, ...caption.details, caption.warning].filter(Boolean).join(", ")}.
        {content.path.map(({ source, target }) => `From peer ${source} to peer ${target}.`).join(" ")}
        {followed?.copies.map(describeCopy).join(" ")}
      </p>
    {/if}
    {#if damageGroups.length}<p class="visually-hidden">{damageGroups.map(({ text }) => text).join(". ")}.</p>{/if}
    {@render over?.({ frame, placeOf })}
    {#if tip}<Tooltip x={mouse.x} y={mouse.y} {width} title={tip.title} text={tip.text} />{/if}
  {/if}
</div>

<style>
  .stage,
  .drawing {
    position: relative;
    width: 100%;
    height: 100%;
    min-height: 0;
  }
  .clickable {
    cursor: pointer;
  }
  .has-links :global(canvas) {
    opacity: 0.25;
  }
  svg {
    position: absolute;
    inset: 0;
    display: block;
    /* In a small ring, the loop of a coordinator's own reply reaches a few pixels beyond the edge. */
    overflow: visible;
  }
  .track {
    fill: none;
    stroke: var(--rim);
  }
  .way {
    fill: none;
    stroke: color-mix(in srgb, var(--accent) 40%, var(--surface));
  }
  .differs {
    stroke: var(--accent);
    stroke-width: 2;
  }
</style>
