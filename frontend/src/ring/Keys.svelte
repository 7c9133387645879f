<script lang="ts">
  /** Draws each key as a short stroke inside the ring, and highlights the key range that one peer owns. */
  import { type Damage, DAMAGE_LABELS } from "../run/damage";
  import type { FollowedKey } from "../run/followedKey";
  import { lacksCopy } from "../run/peers";
  import { arrowStep } from "../ui/keyboard";
  import type { KeyView, Snapshot } from "../wire";
  import { type RingGeometry, type RingNode, positionsAfter, positionsOf, polar, TURN } from "./ringLayout";
  import { arc, spoke } from "./ringPaths";

  let {
    frame,
    nodes,
    places,
    owners,
    keys,
    copies,
    damage,
    selected,
    followed,
    shifted,
    owner,
    onselect,
  }: {
    frame: RingGeometry;
    nodes: readonly RingNode[];
    places: Snapshot["places"];
    /** The peers that own a range of the ring. */
    owners: ReadonlySet<number>;
    keys: readonly KeyView[];
    /** Whether we know which peers hold copies. A run that is replayed from a log lacks this information. */
    copies: boolean;
    /** Damaged keys get no stroke, because `DamageMarks` draws them. */
    damage: Damage;
    /** The name of the selected key, or null. */
    selected: string | null;
    followed: FollowedKey | null;
    /** Maps the true angle of a key to the angle at which it is drawn. See `shiftedLike`. */
    shifted: (angle: number) => number;
    /** The peer whose range is highlighted, or null. */
    owner: number | null;
    onselect: (key: string) => void;
  } = $props();

  const width = $derived(frame.em * 0.45);

  /** All ring positions of the `owners`, in clockwise order. */
  const clockwise = $derived(
    positionsOf(
      nodes.filter(({ peer }) => owners.has(peer)),
      places,
    ),
  );
  /** A key belongs to the next peer clockwise, so each range ends at its owner. */
  const range = $derived(
    (owner === null ? [] : clockwise)
      .map(({ peer, angle }, i) =>
        peer === owner ? arc(frame, shifted(clockwise.at(i - 1)!.angle), shifted(angle), frame.rim) : "",
      )
      .join(""),
  );
  /**
   * Dots that mark virtual nodes. They show all positions of `owner`, or without an owner, the position through which
   * each replica gets the followed key.
   */
  const dots = $derived.by(() => {
    if (!places?.length) return [];
    const positions =
      owner === null && followed?.position != null
        ? positionsAfter(followed.position * TURN, followed.replicas, clockwise)
        : clockwise.filter(({ peer }) => peer === owner);
    return positions.map(({ angle }) => polar(frame, shifted(angle), frame.rim));
  });

  const lacks = (key: KeyView) => copies && lacksCopy(key);
  const strokes = (drawnKeys: readonly KeyView[], inwards: number) =>
    drawnKeys
      .map((key) => spoke(frame, shifted(key.position * TURN), frame.rim + width / 2, frame.rim - width / 2 - inwards))
      .join("");
  const sound = $derived(damage.keys.size ? keys.filter(({ key }) => !damage.keys.has(key)) : keys);
  const complete = $derived(
    strokes(
      sound.filter((key) => !lacks(key)),
      0,
    ),
  );
  const incomplete = $derived(strokes(sound.filter(lacks), width * 0.4));
  const chosen = $derived(selected === null ? [] : sound.filter(({ key }) => key === selected));
  const count = $derived(sound.length + damage.keys.size);

  function describeSelection(): string {
    if (selected === null) return "Use the arrow keys to select a key.";
    const kind = damage.keys.get(selected)?.kind;
    return kind ? `Key ${selected} is selected: ${DAMAGE_LABELS[kind]}.` : `Key ${selected} is selected.`;
  }

  function moveByKey(event: KeyboardEvent) {
    const step = arrowStep(event);
    if (!step) return;
    event.preventDefault();
    const order = [...sound, ...damage.keys.values()].sort((a, b) => (a.position ?? 1) - (b.position ?? 1));
    const at = order.findIndex(({ key }) => key === selected);
    const next = at < 0 && step < 0 ? order.length - 1 : (at + step + order.length) % order.length;
    onselect(order[next]!.key);
  }
</script>

<g fill="none" stroke-width={width + 4}>
  <path class="range" d={range} />
  <path class="key" d={complete} />
  <path class="key lacking" d={incomplete} />
  {#if chosen.length}<path class="key chosen" d={strokes(chosen, width)} />{/if}
  {#each dots as { x, y }, i (i)}<circle class="dot" cx={x} cy={y} r={0.7 * width} />{/each}
  {#if count}
    <!-- All keys share one tab stop. The arrow keys select the next or previous key on the ring. -->
    <circle
      class="walk"
      cx={frame.cx}
      cy={frame.cy}
      r={frame.rim}
      role="button"
      tabindex="0"
      aria-label="{count} keys. {describeSelection()}"
      onkeydown={moveByKey}
    />
  {/if}
</g>

<style>
  .range {
    stroke: var(--accent-soft);
  }
  .key {
    stroke: var(--faint);
    stroke-width: 1;
  }
  .lacking {
    stroke: var(--suspect);
    stroke-width: 1.5;
  }
  .chosen {
    stroke: var(--accent);
    stroke-width: 2.5;
  }
  .walk {
    stroke: transparent;
    pointer-events: none;
    outline: none;
  }
  .walk:focus-visible {
    stroke: var(--accent-soft);
    stroke-opacity: 0.6;
  }
  .dot {
    fill: var(--accent);
    stroke: var(--surface);
    stroke-width: 1.5;
  }
</style>
