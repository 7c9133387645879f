<script lang="ts" module>
  import type { DamagedKey } from "../run/damage";
  import type { FaultView, KeyView } from "../wire";
  import type { Flight } from "./flights";
  import type { RingGeometry, RingNode, Point } from "./ringLayout";

  /** An element of the ring that the mouse can point at. */
  export type RingTarget =
    { peer: number } | { key: KeyView } | { damaged: DamagedKey } | { fault: FaultView } | { flight: Flight };

  /** Peers and keys that differ between two runs. */
  export interface RingDifferences {
    readonly peers: ReadonlySet<number>;
    readonly keys: ReadonlySet<string>;
  }

  /** The ring's geometry and the positions of its peers, so that an overlay can be placed next to a peer. */
  export interface RingPositions {
    readonly frame: RingGeometry;
    placeOf(peer: number): RingNode | null;
  }
</script>

<script lang="ts">
  /**
   * Draws one ring with its peers, keys, messages and faults.
   *
   * This component decides what is shown, computes the layout and handles the mouse. Its child components draw the
   * layers.
   */
  import type { Snippet } from "svelte";
  import type { Selection } from "../routing/routes";
  import { type Damage, NO_DAMAGE } from "../run/damage";
  import { describeCopy, type FollowedKey } from "../run/followedKey";
  import { lacksCopy, type PeerAppearance } from "../run/peers";
  import type { Side } from "../run/split";
  import Tooltip from "../ui/Tooltip.svelte";
  import { repliesOf } from "../run/replies";
  import type { Hop, MessageView, NodeInfo, OperationView, PeerView, Snapshot } from "../wire";
  import Arrows from "./Arrows.svelte";
  import type { Caption } from "./caption";
  import { layoutCaption } from "./captionLayout";
  import { type Link, links, numbered, replyLines } from "./connectors";
  import Copies from "./Copies.svelte";
  import { layoutCopies } from "./copyTags";
  import DamageMarks from "./DamageMarks.svelte";
  import { boxesOfFaults, layoutFaults, ON_DISCS } from "./faultShapes";
  import Faults from "./Faults.svelte";
  import { flightAt, withoutBackground } from "./flights";
  import Flights from "./Flights.svelte";
  import { damageLabels, groupDamage, keyLocator, keysLabel, lackingLabel, MARK_RADIUS } from "./keyMarks";
  import Keys from "./Keys.svelte";
  import { placeMarkLabels } from "./labelPlacement";
  import {
    entryNameOf,
    faultEntries,
    markEntries,
    peerEntries,
    RecentMessages,
    shapeEntries,
    shapesOfCopies,
  } from "./legend/entries";
  import { reportMarksInSight } from "./legend/inSight.svelte";
  import Links from "./Links.svelte";
  import { linkLabels, roundMarkLabels, statusLabels } from "./markLabels";
  import MarkLabels from "./MarkLabels.svelte";
  import Middle from "./Middle.svelte";
  import {
    arc,
    ringGeometry,
    toPolar,
    LARGE,
    layoutNodes,
    markAt,
    peerMarkPosition,
    MAX_HIGHLIGHTED,
    nearest,
    placeLabels,
    shiftedLike,
    spoke,
    TURN,
  } from "./ringLayout";
  import {
    CLIENT_MARK,
    DIFFERS_MARK,
    faultMark,
    initialMark,
    isStopped,
    type PeerMark,
    rankMark,
    stopOf,
    voteMark,
  } from "./peerMarks";
  import Peers from "./Peers.svelte";
  import { type Box, boxAround, boxesAlong, boxOfLabel } from "./tags";

  let {
    tick,
    peers,
    appearances,
    places = [],
    keys = [],
    keyCount = 0,
    damage = NO_DAMAGE,
    copies = true,
    faults = [],
    messages = null,
    node = null,
    selected = null,
    operation = null,
    path = [],
    labelled = [],
    caption = null,
    highlighted = [],
    side = null,
    tears = [],
    isStill = false,
    isLocalView = false,
    differs = null,
    scale = 1,
    plain = false,
    followed = null,
    hasMarkLabels = false,
    onselect = () => {},
    tooltip = () => null,
    over,
  }: {
    tick: number;
    peers: readonly PeerView[];
    /** How to draw each peer, according to either the actual state or one observer's local view. */
    appearances: readonly PeerAppearance[];
    /** All ring positions of each peer, if there are virtual nodes. */
    places?: Snapshot["places"];
    keys?: readonly KeyView[];
    /** The number of stored keys. A snapshot with very many keys lists only some of them in `keys`. */
    keyCount?: number;
    damage?: Damage | undefined;
    /** Whether we know which peers hold copies. A run that is replayed from a log lacks this information. */
    copies?: boolean;
    faults?: readonly FaultView[];
    /** Messages sent in the last tick. */
    messages?: MessageView | null;
    /** The user's node class that the peers run, or null for the built-in store. */
    node?: NodeInfo | null;
    selected?: Selection | null;
    /** The operation whose coordinator and replies are shown. */
    operation?: OperationView | null;
    /** The messages that the operation has caused so far. They are drawn as numbered arrows. */
    path?: readonly Hop[] | undefined;
    /** Additional messages to draw as labelled arrows. */
    labelled?: readonly Omit<Link, "line">[];
    /** The text in the middle of the ring. */
    caption?: Caption | null;
    /** Peers to emphasise, in addition to those involved in the followed key or the operation. */
    highlighted?: readonly number[];
    /** The side of a partition that this ring shows, or null to show all peers. */
    side?: Side | null;
    /** Ring positions, from 0 to 1, at which a zigzag line separates the sides of a partition. */
    tears?: readonly number[];
    /** Whether the ring is only a picture, in which nothing can be selected. */
    isStill?: boolean;
    /** Whether `appearances` show one observer's member list instead of the actual state. */
    isLocalView?: boolean;
    differs?: RingDifferences | null;
    /** Scale factor of text and discs. */
    scale?: number;
    /** Whether to omit the inner circle on which all keys are marked. */
    plain?: boolean;
    followed?: FollowedKey | null;
    /** Whether to write beside the marks what they mean. A story does not, because it has its own labels. */
    hasMarkLabels?: boolean;
    /** Called with the peer or key that the user selects, or with null after a click on the background. */
    onselect?: (selection: Selection | null) => void;
    /** Returns the tooltip for the element under the mouse, or null to use the default tooltip, if there is one. */
    tooltip?: (target: RingTarget) => { title: string; text: string } | null;
    /** Content to render on top of the ring, in the same pixel coordinates as the drawing. */
    over?: Snippet<[RingPositions]> | undefined;
  } = $props();

  let width = $state(0);
  let height = $state(0);
  let pointer: Point = $state.raw({ x: 0, y: 0 });
  let pointed: RingTarget | { legend: string } | null = $state.raw(null);
  let flights: readonly Flight[] = $state.raw([]);

  const peer = $derived(selected?.type === "peer" ? selected.peer : null);
  const key = $derived(selected?.type === "key" ? selected.key : null);
  const ranked = $derived(operation || key === null ? [] : (followed?.replicas ?? []));
  const replies = $derived(operation ? repliesOf(operation) : []);
  const isRemote = (peer: number) => side !== null && !side.peers.has(peer);
  /** The peers that take part in the operation. The set is empty if they are unknown. */
  const participants = $derived(
    new Set([
      ...(operation?.replicas.length ? [operation.coordinator, ...replies.map(({ peer }) => peer)] : []),
      ...path.flatMap(({ source, target }) => [source, target]),
    ]),
  );
  const traffic = $derived(messages && operation ? withoutBackground(messages, participants, node) : messages);
  /** The peers to emphasise. If there are any, the other healthy peers of a small cluster are faded. */
  const involved = $derived(
    new Set([...highlighted, ...(followed?.copies.map(({ peer }) => peer) ?? []), ...participants]),
  );
  const drawn = $derived(
    involved.size && peers.length <= LARGE
      ? appearances.map((appearance, i) =>
          appearance.status !== "alive" || appearance.tint || involved.has(i + 1) || peer === i + 1
            ? appearance
            : { ...appearance, isFaded: true },
        )
      : appearances,
  );
  const owners = $derived(
    new Set(
      peers.flatMap(({ peer }, i) => (["alive", "suspected", "self"].includes(appearances[i]!.status) ? [peer] : [])),
    ),
  );

  /** The status text to write next to a peer, by peer number. */
  const notes = $derived.by(() => {
    // A removed peer gets no note, but a mark label if there is space. A large cluster also omits the notes of peers
    // that have left, and omits all notes if there are too many.
    const large = peers.length > LARGE;
    const candidates = appearances.flatMap(({ note, status }, i): [number, string][] =>
      note && status !== "removed" && !(large && status === "left") && !isRemote(i + 1) ? [[i + 1, note]] : [],
    );
    const notes = new Map(large && candidates.length > MAX_HIGHLIGHTED ? [] : candidates);
    // Shorten the note of a crashed peer to make space for its value. Its arc still shows how many peers suspect it.
    for (const { peer, state } of followed?.copies ?? [])
      if (state === "gone" && notes.has(peer)) notes.set(peer, "crashed");
    for (const involvedPeer of large && involved.size <= MAX_HIGHLIGHTED ? involved : [])
      if (!notes.has(involvedPeer)) notes.set(involvedPeer, "");
    if (peer !== null && !notes.has(peer)) notes.set(peer, appearances[peer - 1]?.note ?? "");
    return notes;
  });

  /**
   * The attribute lines to write next to a peer, by peer number. With more than `MAX_HIGHLIGHTED` peers, only the
   * selected peer and a few peers with an unusual value get them.
   */
  const attributes = $derived.by(() => {
    const all = appearances.flatMap(({ attributes = [] }, i) =>
      attributes.length ? [[i + 1, attributes] as const] : [],
    );
    if (peers.length <= MAX_HIGHLIGHTED) return new Map(all);
    const unusual = all.filter(([peerNumber]) => appearances[peerNumber - 1]!.tint?.isUsual === false);
    return new Map([
      ...(unusual.length > MAX_HIGHLIGHTED ? [] : unusual),
      ...all.filter(([peerNumber]) => peerNumber === peer),
    ]);
  });
  /**
   * The length of the longest label so far, in characters. Labels from a node's `_look_` change often, so we reserve
   * this much space to keep the ring from growing and shrinking.
   */
  let reservedCharacters = 9;
  /** Space for a label with more characters is reserved only while that label is shown. */
  const MAX_RESERVED_CHARACTERS = 11;
  const hasLooks = $derived(appearances.some(({ hasLook }) => hasLook));
  const characters = $derived.by(() => {
    const now = Math.max(0, ...[...attributes.values()].flat().map(({ length }) => length));
    if (!hasLooks) return now;
    reservedCharacters = Math.max(reservedCharacters, Math.min(now, MAX_RESERVED_CHARACTERS));
    return Math.max(reservedCharacters, now);
  });

  /** The small round marks next to each peer, such as its rank among the replicas, its reply or a fault. */
  const marks = $derived.by(() => {
    const marks = new Map<number, PeerMark[]>();
    const add = (peer: number, mark: PeerMark) => marks.set(peer, [...(marks.get(peer) ?? []), mark]);
    ranked.forEach((peer, i) => add(peer, rankMark(i + 1)));
    if (operation) add(operation.coordinator, CLIENT_MARK);
    for (const { peer, vote, delivery } of replies) {
      const isOnLine = isStopped(delivery) && peer !== operation!.coordinator && !path.length && !hasLooks;
      // A small ring omits the "yes" mark, because the arrow from the replica already shows that it has answered.
      const isObvious = vote === "yes" && delivery === "arrived" && !frame.hasLabels;
      if (!isOnLine && !isObvious) add(peer, voteMark(vote));
    }
    for (const fault of faults)
      for (const peer of ON_DISCS.includes(fault.does) ? [] : fault.peers) add(peer, faultMark(fault));
    for (const peer of frame.hasLabels ? [] : attributes.keys()) {
      const { tint } = appearances[peer - 1]!;
      if (tint && !tint.isUsual) add(peer, initialMark(tint.word, tint.color));
    }
    for (const peer of differs?.peers ?? []) add(peer, DIFFERS_MARK);
    return marks;
  });

  // A ring that plays reserves the space for values from the start, or it would shrink at the first operation.
  const hasTags = $derived(followed !== null || !(plain || isStill));
  const frame = $derived(ringGeometry(width, height, peers.length, scale, plain, hasTags, characters));
  const nodes = $derived(
    layoutNodes(
      peers,
      frame,
      new Set([...notes.keys(), ...marks.keys(), ...attributes.keys()]),
      (peer) =>
        isRemote(peer) &&
        !side!.listed.has(peer) &&
        !replies.some((reply) => reply.peer === peer && reply.delivery !== "unsent"),
    ),
  );
  const labels = $derived(placeLabels(nodes, notes, frame, attributes));
  const drawing = $derived(layoutFaults(faults, nodes, frame));
  const unshifted = (angle: number) => angle;
  const shifted = $derived(frame.isCrowded ? unshifted : shiftedLike(nodes));
  /** The peer under the mouse, or else the selected peer. */
  const focal = $derived.by(() => (pointed && "peer" in pointed ? pointed.peer : peer));
  /**
   * The arrows for the pointers of the `focal` peer. The pointers of all peers together would be unreadable. A `plain`
   * ring, as in a story, hides them while it shows a path.
   */
  const pointers = $derived.by(() => {
    const named = focal === null || (plain && path.length) ? {} : (appearances[focal - 1]?.pointers ?? {});
    const wanted = Object.entries(named).map(([target, text]) => ({ source: focal!, target: Number(target), text }));
    return links(wanted, nodes, frame, 0);
  });
  /**
   * The caption to draw, or null if it would hide something more important.
   *
   * A neutral caption is dropped when faulty links or pointers cross the ring. A small ring whose node has a `_look_`
   * method usually drops the caption too, unless it is about a wrong answer or a damaged key.
   */
  const middle = $derived.by(() => {
    if (!caption || (caption.tone === "plain" && !operation && (drawing.chords.length || pointers.length))) return null;
    const isAlarming = caption.tone === "wrong" || followed?.damage !== undefined;
    const hasSpace = !hasLooks || frame.radius > 11 * frame.em;
    return hasSpace || isAlarming || selected !== null || isStill ? caption : null;
  });
  const differingKeys = $derived(
    keys
      .filter(({ key }) => differs?.keys.has(key))
      .map(({ position }) =>
        spoke(frame, shifted(position * TURN), frame.rim - 0.5 * frame.em, frame.rim - 1.2 * frame.em),
      )
      .join(""),
  );
  const hasKeyCircle = $derived(!plain && !isStill);
  const hasKeys = $derived(hasKeyCircle && keys.length > 0);
  const lackingKeys = $derived(
    hasKeys && copies ? keys.filter((view) => lacksCopy(view) && !damage.keys.has(view.key)) : [],
  );
  const damageGroups = $derived(groupDamage(damage));
  const markedGroups = $derived(hasKeyCircle ? damageGroups : []);
  const locate = $derived(keyLocator(frame, shifted));
  const placeOf = (peer: number) => (isRemote(peer) ? null : (nodes[peer - 1] ?? null));
  const place = $derived(
    followed?.position != null && (followed.replicas.length || node?.ring_size || (followed.damage && !plain))
      ? markAt(followed.position, nodes, frame, 0.6 * frame.em)
      : null,
  );
  /**
   * The SVG path of the arc from the followed key clockwise to its last replica. It is empty with virtual nodes,
   * because a peer's disc then shows only one of its positions.
   */
  const way = $derived.by(() => {
    if (!place || !followed!.replicas.length || places?.length !== 0) return "";
    const reach = Math.max(
      ...followed!.replicas.map((replica) => (nodes[replica - 1]!.shown - place.angle + TURN) % TURN),
    );
    return arc(frame, place.angle, place.angle + reach, frame.radius);
  });
  const lines = $derived(operation && middle && !path.length ? replyLines(operation, nodes, frame) : []);
  const hops = $derived(links([...numbered(path), ...labelled], nodes, frame, 0.6));
  const captionLayout = $derived(middle && layoutCaption(middle, frame));
  const captionBoxes = $derived(captionLayout ? [...captionLayout.rows, ...captionLayout.seats] : []);
  const discs = $derived(nodes.filter(({ isDisc }) => isDisc));
  const obstacles = $derived.by((): Box[] => {
    const signs = discs.flatMap((node) =>
      (marks.get(node.peer) ?? []).map((_, i) => boxAround(peerMarkPosition(node, i, frame), 0.7 * frame.em)),
    );
    const stops = lines.flatMap(({ delivery, line }, i) =>
      isStopped(delivery) ? boxAround(line.at(stopOf(i)), 0.7 * frame.em) : [],
    );
    const arrows = [...lines, ...hops].flatMap(({ line }) => boxesAlong(line, frame));
    // A peer with any status other than "alive" may have an arc around its disc, which needs more space.
    const rims = discs.map((node) =>
      boxAround(node, node.r + (appearances[node.peer - 1]!.status === "alive" ? 1 : 0.4 * frame.em)),
    );
    const damaged = markedGroups.flatMap(({ positions }) =>
      positions.map((at) => boxAround(locate(at), MARK_RADIUS * frame.em)),
    );
    return [...rims, ...signs, ...stops, ...labels.map(boxOfLabel), ...arrows, ...damaged];
  });
  const copyLayout = $derived.by(() => {
    // A story draws its own caption, so the tags keep the center free even if this ring has none.
    const center = { x: frame.cx, y: frame.cy, width: 10 * frame.em, height: 7 * frame.em };
    return followed && layoutCopies(followed, place, nodes, frame, [...obstacles, ...captionBoxes, center]);
  });
  /** The label of the keys that are not damaged. During an operation there is none, because they are background. */
  const keyLabels = $derived.by(() => {
    if (!hasKeys || operation) return [];
    const positionsOf = (views: readonly KeyView[]) => views.map(({ position }) => position);
    if (lackingKeys.length) return [lackingLabel(positionsOf(lackingKeys), keys.length >= keyCount, locate, frame)];
    return markedGroups.length ? [] : [keysLabel(positionsOf(keys), locate, frame)];
  });
  const markLabels = $derived.by(() => {
    if (!hasMarkLabels) return [];
    const wanted = [
      ...damageLabels(markedGroups, locate, frame),
      ...roundMarkLabels(marks, lines, operation?.ended === null, nodes, frame),
      ...statusLabels(appearances, labels, nodes, frame),
      ...linkLabels(drawing, frame),
      ...keyLabels,
    ];
    // The menu of the followed key lies over the top left corner.
    const menu = { x: 0, y: 0, width: 26 * frame.em, height: 4 * frame.em };
    const taken = [
      ...(followed && !isStill && frame.hasLabels ? [menu] : []),
      ...obstacles,
      ...(copyLayout?.boxes ?? []),
      ...boxesOfFaults(drawing, frame),
      ...[...hops, ...pointers].map(({ line }) => boxAround(line.at(0.45), frame.em)),
    ];
    return placeMarkLabels(wanted, taken, captionBoxes, discs, frame);
  });

  /** Return the element under the mouse, or else a nearby peer, key or message. This also updates `pointer`. */
  function targetAt(event: MouseEvent): typeof pointed {
    const [element, box] = [event.target as Element, (event.currentTarget as Element).getBoundingClientRect()];
    pointer = { x: event.clientX - box.left, y: event.clientY - box.top };
    const button = element.closest<SVGElement>("[data-peer]");
    if (button) return { peer: Number(button.dataset["peer"]) };
    const fault = element.closest<SVGElement>("[data-fault-number]");
    if (fault) return { fault: faults[Number(fault.dataset["faultNumber"])]! };
    const legend = element.closest<SVGElement>("[data-legend]")?.dataset["legend"];
    const { angle, distance } = toPolar(frame, pointer);
    if (distance > frame.radius - 1.4 * frame.em && distance < frame.radius + 1.4 * frame.em) {
      const node =
        frame.isCrowded &&
        nearest(
          nodes.filter(({ isAbsent }) => !isAbsent),
          (node) => node.angle,
          angle,
          8 / frame.radius,
        );
      if (node) return { peer: node.peer };
    }
    if (legend) return { legend };
    if (hasKeyCircle && Math.abs(distance - frame.rim) < 0.8 * frame.em) {
      const placed = [...damage.keys.values()].filter(({ position }) => position !== null);
      const damaged = nearest(
        placed,
        ({ position }) => shifted(position! * TURN),
        angle,
        (MARK_RADIUS * frame.em) / frame.rim,
      );
      if (damaged) return { damaged };
      const key = nearest(keys, (key) => shifted(key.position * TURN), angle, 10 / frame.rim);
      if (key) return { key };
    }
    const flight = flights.length > 1500 ? null : flightAt(flights, pointer);
    return flight && { flight };
  }

  /**
   * Hide the tooltip when the mouse leaves the ring.
   *
   * A touch fires `pointerleave` as soon as the finger is lifted. So its tooltip stays, unless the touch selects a peer
   * or key.
   */
  function leave({ pointerType }: PointerEvent) {
    if (pointerType !== "touch" || clickable) pointed = null;
  }

  function click(event: MouseEvent) {
    const target = targetAt(event);
    if (target && "peer" in target) onselect({ type: "peer", peer: target.peer });
    if (target && "key" in target) onselect({ type: "key", key: target.key.key });
    if (target && "damaged" in target) onselect({ type: "key", key: target.damaged.key });
    if (!target) onselect(null);
  }

  const recentMessages = new RecentMessages();
  const hasGossip = $derived(!(isStill && followed));
  const entries = $derived.by(() => {
    const allMarks = [...marks.values()].flat();
    // Some replies have a line but no mark at their replica. The legend still needs their entries.
    const answered = lines.map(({ vote }) => voteMark(vote));
    return [
      ...peerEntries(side ? drawn.filter((_, i) => !nodes[i]!.isAbsent) : drawn, isLocalView),
      ...markEntries([...allMarks, ...answered]),
      ...shapeEntries({
        ...(followed && shapesOfCopies(followed)),
        place,
        way,
        unknown: lines.some(({ delivery }) => delivery === "unknown"),
        seats: middle?.seats.length,
        keys: hasKeys,
        lacking: lackingKeys.length,
        ...Object.fromEntries(markedGroups.map(({ shape }) => [shape, true])),
        positions: hasKeys && places?.length && (focal !== null || followed),
        path: hops.length,
        pointers: appearances.some(({ pointers }) => pointers),
        arrow: appearances.some(({ arrows }) => arrows?.length),
        tear: side || tears.length,
      }),
      ...faultEntries(faults.map(({ does }) => does).filter((does) => !ON_DISCS.includes(does))),
      ...(messages
        ? recentMessages.entries(
            flights.filter(({ role }) => hasGossip || role !== "gossip"),
            tick,
            node,
          )
        : []),
    ];
  });
  reportMarksInSight(() => entries);

  /** Return the default tooltip of a target: the description of a fault, or the text of its legend entry. */
  function explain(target: RingTarget | { legend: string }) {
    if ("fault" in target) return { title: target.fault.says, text: target.fault.line };
    const name =
      "legend" in target ? target.legend : "peer" in target && isStill && entryNameOf(drawn[target.peer - 1]!);
    const entry = entries.find((candidate) => candidate.name === name);
    return entry ? { title: entry.label, text: entry.help } : null;
  }

  const tip = $derived.by(() => pointed && (("legend" in pointed ? null : tooltip(pointed)) ?? explain(pointed)));
  const clickable = $derived.by(
    () => !isStill && pointed !== null && ["peer", "key", "damaged"].some((kind) => kind in pointed!),
  );
</script>

<svelte:window onpointerdowncapture={() => (pointed = null)} />
<div class="stage" bind:clientWidth={width} bind:clientHeight={height}>
  {#if width && height}
    <!-- svelte-ignore a11y_click_events_have_key_events, a11y_no_static_element_interactions (the peers and keys in it handle the keyboard) -->
    <div
      class="drawing"
      class:clickable
      class:has-links={hops.length || pointers.length}
      aria-hidden={isStill || undefined}
      onpointermove={(event) => (pointed = targetAt(event))}
      onpointerdown={(event) => (pointed = targetAt(event))}
      onpointerleave={leave}
      onclick={click}
    >
      {#if traffic}<Flights {frame} {nodes} messages={traffic} {node} {tick} {plain} {hasGossip} bind:flights />{/if}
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
        <path class="way" data-legend="way" d={way} stroke-width={0.5 * frame.em} />
        {#if hasKeyCircle}
          <Keys
            {frame}
            {nodes}
            {places}
            {owners}
            {keys}
            {copies}
            {damage}
            selected={key}
            {followed}
            {shifted}
            owner={focal}
            onselect={(key) => onselect({ type: "key", key })}
          />
        {/if}
        <Arrows {frame} {nodes} {appearances} />
        <path class="differs" d={differingKeys} />
        <Faults
          {drawing}
          {tears}
          {faults}
          {nodes}
          {frame}
          pointed={pointed && "fault" in pointed ? pointed.fault.line : null}
        />
        <Links links={pointers} {frame} kind="pointers" />
        <Links links={hops} {frame} kind="path" />
        {#if middle && captionLayout}
          <Middle tone={middle.tone} layout={captionLayout} {operation} {lines} em={frame.em} />
        {/if}
        <DamageMarks groups={markedGroups} {locate} em={frame.em} />
        <Peers
          {frame}
          {nodes}
          {labels}
          appearances={drawn}
          {isRemote}
          {isStill}
          {peers}
          {marks}
          {ranked}
          selected={peer}
          onselect={(peer) => onselect({ type: "peer", peer })}
        />
        {#if followed && copyLayout}<Copies {followed} {place} layout={copyLayout} em={frame.em} />{/if}
        <MarkLabels labels={markLabels} em={frame.em} />
      </svg>
    </div>
    {#if middle}
      <p class="visually-hidden">
        {[middle.subject, middle.main, ...middle.details, middle.warning].filter(Boolean).join(", ")}.
        {path.map(({ source, target }) => `From peer ${source} to peer ${target}.`).join(" ")}
        {followed?.copies.map(describeCopy).join(" ")}
      </p>
    {/if}
    {#if damageGroups.length}<p class="visually-hidden">{damageGroups.map(({ text }) => text).join(". ")}.</p>{/if}
    {@render over?.({ frame, placeOf })}
    {#if tip}<Tooltip x={pointer.x} y={pointer.y} {width} title={tip.title} text={tip.text} />{/if}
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
