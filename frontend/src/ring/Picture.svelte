<script lang="ts" module>
  import type { Track } from "../run/attributes";
  import type { Damage } from "../run/damage";
  import type { Judged } from "../run/results";
  import type { OperationView, PropertyChange, RunInfo, Snapshot } from "../wire";

  /** All the data that is needed to draw a run at one tick. */
  export interface Moment extends Judged {
    readonly shown: Snapshot;
    readonly info: RunInfo;
    readonly operations: readonly OperationView[];
    readonly properties: readonly PropertyChange[];
    readonly tracks: readonly Track[];
    readonly ringAttributes: readonly string[];
    readonly damage?: Damage;
  }
</script>

<script lang="ts">
  /** Draws a run at one tick as a ring. During a network partition, each side can get a separate ring. */
  import type { ComponentProps } from "svelte";
  import { lastTickOf } from "../routing/routes";
  import { NO_DAMAGE } from "../run/damage";
  import { crashedWhileJoining, findDetection, recentlyCrashed } from "../run/detection";
  import { type FollowedKey, followKey, keyOfOperation, keyOnSide } from "../run/followedKey";
  import { conceptsOf, withAttributes, withLooks } from "../run/node";
  import { peerAppearances, sideAppearances } from "../run/peers";
  import { capitalize, peerRanges } from "../run/phrasing";
  import { regroup, type Side, sidesOf, splitOf } from "../run/split";
  import { type Caption, detectionCaption, keyCaption, operationCaption } from "./caption";
  import { zigzag } from "./faultShapes";
  import Ring from "./Ring.svelte";
  import type { RingContent } from "./ringContent";
  import { LARGE } from "./ringLayout";

  let {
    moment,
    key = null,
    operation = null,
    observer = null,
    isStill = false,
    ...rest
  }: {
    moment: Moment;
    /** The key whose position and copies are shown, or null. */
    key?: string | null;
    operation?: OperationView | null;
    /** The peer whose local view is shown, or null to show the actual state. */
    observer?: number | null;
    /** Whether the ring is only a picture, in which nothing can be selected. */
    isStill?: boolean;
  } & Pick<
    ComponentProps<typeof Ring>,
    "selected" | "highlighted" | "differs" | "scale" | "onselect" | "tooltip" | "over"
  > = $props();

  /** A side needs this much more width than height, because its labels stand beside the ring. */
  const SIDE_ASPECT = 1.15;

  let [width, height] = $state([0, 0]);
  const { shown, info, operations } = $derived(moment);
  const has = $derived(conceptsOf(info.node));
  /** Faults, copies and messages are drawn only for the actual state, because a single peer cannot see them. */
  const isActual = $derived(observer === null);
  const faults = $derived(isActual ? shown.faults : []);
  const split = $derived(splitOf(faults, shown.peers.length));
  const followed = $derived(isActual && key !== null ? followKey(key, shown, operations, moment.damage) : null);

  /**
   * How many members have detected a recent crash. This is null if the picture has another subject: a key, an
   * operation, a partition, an observer's view, or labels set by the user's node.
   */
  const detection = $derived.by(() => {
    if (!isActual || !has.lists || followed || operation || split || shown.looks.some(({ label }) => label))
      return null;
    const crashed = recentlyCrashed(shown.peers);
    return crashedWhileJoining(crashed, moment.properties) ? null : findDetection(shown, crashed, info);
  });

  /**
   * If the peers' ring positions have no meaning, a partition is drawn on one circle with the peers grouped by side.
   */
  const regrouped = $derived(split && !has.positions ? regroup(shown.peers, split) : null);
  const sides = $derived(split && has.positions ? sidesOf(split, shown, shown.peers.length <= LARGE) : [null]);
  const columns = $derived.by(() => {
    const size = (count: number) => Math.min(width / count / SIDE_ASPECT, height / Math.ceil(sides.length / count));
    return sides.reduce((best, _, i) => (size(i + 1) >= size(best) ? i + 1 : best), 1);
  });
  const rows = $derived(Math.ceil(sides.length / columns));

  function appearancesOn(side: Side | null) {
    const isLocal = side && has.lists && shown.ages !== null && shown.peers.length <= LARGE;
    const states = isLocal ? sideAppearances(shown, [...side.peers], info) : peerAppearances(shown, observer, info);
    if (!isActual) return states;
    const all = withLooks(withAttributes(states, shown, moment.tracks, moment.ringAttributes), shown);
    if (detection)
      return all.map((appearance, i) => ({
        ...appearance,
        note: appearance.note || (detection.notes.get(i + 1) ?? ""),
      }));
    return side ? all.map((appearance, i) => (side.peers.has(i + 1) ? appearance : states[i]!)) : all;
  }

  /**
   * Return the operation to show in the ring of `side`.
   *
   * A side that does not coordinate the current operation shows its own last operation on the key since the partition
   * began. This makes contradicting answers from different sides visible.
   */
  function operationOn(side: Side | null): OperationView | null {
    if (!isActual) return null;
    if (!side || (operation && side.peers.has(operation.coordinator))) return operation;
    const isServed = (candidate: OperationView) =>
      candidate.key === key && candidate.started >= split!.fault.since && side.peers.has(candidate.coordinator);
    return (operation && operations.findLast(isServed)) ?? null;
  }

  function captionOf(served: OperationView | null, keyHere: FollowedKey | null): Caption | null {
    if (served) return operationCaption(served, moment, followed, lastTickOf(shown.tick));
    return keyHere ? keyCaption(keyHere) : detection && detectionCaption(detection);
  }

  function contentOn(side: Side | null): RingContent {
    const keyHere = followed && side ? keyOnSide(followed, side, shown, info.replicas) : followed;
    const served = operationOn(side);
    return {
      tick: lastTickOf(shown.tick),
      node: info.node,
      peers: regrouped?.peers ?? shown.peers,
      appearances: appearancesOn(side),
      isLocalView: !isActual,
      keys: {
        listed: shown.keys ?? [],
        count: shown.key_count,
        damage: isActual ? (moment.damage ?? NO_DAMAGE) : NO_DAMAGE,
        areCopiesKnown: isActual && !side && !shown.unknown.includes("keys"),
        virtualNodes: shown.places,
      },
      followed: keyHere && served ? keyOfOperation(keyHere, served) : keyHere,
      operation: served,
      path: served?.path ?? [],
      messages: isActual ? shown.messages : null,
      labelled: [],
      faults: faults.filter((fault) => fault !== split?.fault),
      side,
      tears: regrouped?.tears ?? [],
      caption: captionOf(served, keyHere),
    };
  }

  function describe({ peers, listed }: Side): string {
    const haveJoined = [...peers].every((peer) => shown.peers[peer - 1]!.state !== "joining");
    const isOwnRing = has.lists && !listed.size && haveJoined && shown.peers.length <= LARGE;
    return `${capitalize(peerRanges([...peers]))}${isOwnRing ? ": a separate ring" : ": cut off"}`;
  }
</script>

<div class="picture" data-sides={split?.sides.length} bind:clientWidth={width} bind:clientHeight={height}>
  {#each sides as side, i (i)}
    {const [column, row] = $derived([i % columns, Math.floor(i / columns)])}
    <div
      class={["side", { parting: i > 0 }]}
      data-side={side ? i : null}
      style:left="{(100 * column) / columns}%"
      style:top="{(100 * row) / rows}%"
      style:width="{100 / columns}%"
      style:height="{100 / rows}%"
    >
      <Ring content={contentOn(side)} mode={isStill ? "still" : "live"} {...rest} />
      {#if side}<p class="small">{describe(side)}</p>{/if}
    </div>
  {/each}
  {#if sides.length > 1}
    <svg class="tears" data-does="cuts" {width} {height} viewBox="0 0 {width} {height}" aria-hidden="true">
      {#each { length: columns - 1 } as _, i (i)}
        {const x = $derived(((i + 1) * width) / columns)}
        <path d={zigzag({ x, y: 12 }, { x, y: height - 12 })} />
      {/each}
      {#each { length: rows - 1 } as _, i (i)}
        {const y = $derived(((i + 1) * height) / rows + 4)}
        <path d={zigzag({ x: 12, y }, { x: width - 12, y })} />
      {/each}
    </svg>
  {/if}
  <ul class="visually-hidden" aria-label="Active faults">
    {#each faults as fault, i (i)}<li>{fault.says}</li>{/each}
  </ul>
</div>

<style>
  .picture {
    position: relative;
    height: 100%;
    min-height: 0;
  }
  .side {
    position: absolute;
    display: grid;
    grid-template: minmax(0, 1fr) / minmax(0, 1fr);
    /* Position and size move together. Otherwise a side would leave the picture on its way. */
    transition:
      top 0.5s,
      left 0.5s,
      width 0.5s,
      height 0.5s;
  }
  /* Leave space for the zigzag line between the sides. */
  .side[data-side] {
    padding: 0.25rem 0.4375rem;
  }
  .parting {
    animation: part 0.5s;
  }
  @keyframes part {
    from {
      top: 0;
      left: 0;
      width: 100%;
      height: 100%;
      opacity: 0;
    }
  }
  p {
    padding: 0 0.75rem 0.5rem;
    color: var(--suspect-text);
    font-weight: 600;
    text-align: center;
  }
  .tears {
    position: absolute;
    inset: 0;
    fill: none;
    stroke: var(--suspect);
    stroke-width: 2.5;
    stroke-linejoin: round;
    pointer-events: none;
  }
</style>
