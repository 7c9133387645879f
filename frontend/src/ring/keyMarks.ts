/** Lays out the marks of damaged and restored keys, and chooses the labels for the keys on the ring. */
import { groupBy } from "../run/attributes";
import { type Damage, DAMAGE_LABELS, type DamagedKey, type DamageKind, describeRestored } from "../run/damage";
import { plural } from "../run/phrasing";
import type { Anchor, MarkLabel } from "./labelPlacement";
import { inwardAnchor } from "./markLabels";
import { type Point, polar, type RingGeometry, TURN } from "./ringLayout";

/** Keys that have the same damage, or that have just recovered from the same damage. */
export interface DamageGroup {
  /** The name of the mark's shape, and of its entry in the legend. */
  readonly shape: keyof typeof DAMAGE_SIGNS;
  readonly text: string;
  /** The ring positions at which to draw a mark. Keys that are very close together share one. */
  readonly positions: readonly number[];
}

/** The SVG path of each mark, relative to its center. The marks differ in shape, so that nobody needs the colour. */
export const DAMAGE_SIGNS = {
  "key-missing": "m-4-4 8 8m0-8-8 8",
  "key-wrong": "m0-5 5 9h-10z",
  "key-returned": "m-4-4h8v8h-8z",
  "key-restored": "m-4 0 3 4 5-8",
} as const;

const SHAPES: Readonly<Record<DamageKind, DamageGroup["shape"]>> = {
  unheld: "key-missing",
  lost: "key-missing",
  wrong: "key-wrong",
  returned: "key-returned",
};

/** The words that follow "key" or "13 keys". */
export const DAMAGE_PHRASES: Readonly<Record<DamageKind, string>> = { ...DAMAGE_LABELS, wrong: "with a wrong value" };

/** The number of places for marks around the ring. It bounds the drawing time if thousands of keys are damaged. */
const PLACES = 720;
/** A label goes to the fullest of this many sectors of the ring that has space for it. */
const SECTORS = 12;
/** The radius of a mark, in em. */
export const MARK_RADIUS = 0.4;

function positionsOf(keys: readonly DamagedKey[]): number[] {
  const known = keys.flatMap(({ position }) => position ?? []);
  return [...new Map(known.map((position) => [Math.floor(position * PLACES), position])).values()];
}

/** Return one group for each kind of damage, followed by the groups of restored keys. */
export function groupDamage({ keys, restored }: Damage): DamageGroup[] {
  const groups: DamageGroup[] = [];
  for (const [kind, ofKind] of groupBy(keys.values(), ({ kind }) => kind)) {
    const text = `${plural(ofKind.length, "key")} ${DAMAGE_PHRASES[kind]}`;
    groups.push({ shape: SHAPES[kind], text, positions: positionsOf(ofKind) });
  }
  for (const [kind, ofKind] of groupBy(restored, ({ kind }) => kind))
    groups.push({ shape: "key-restored", text: describeRestored(kind, ofKind.length), positions: positionsOf(ofKind) });
  return groups;
}

/** Returns the point at which a ring position is drawn on the circle of keys. */
export type KeyLocator = (position: number) => Point;

/** Return the locator of a ring. `shifted` maps a true angle to the drawn angle; see `shiftedLike`. */
export const keyLocator =
  (frame: RingGeometry, shifted: (angle: number) => number): KeyLocator =>
  (position) =>
    polar(frame, shifted(position * TURN), frame.rim);

/** Return the middle key of each sector of the ring, starting with the sector that has most keys. */
function anchorsAmong(positions: readonly number[], locate: KeyLocator, frame: RingGeometry): Anchor[] {
  const sorted = positions.toSorted((a, b) => a - b);
  const sectors = [...groupBy(sorted, (position) => Math.floor(position * SECTORS)).values()];
  return sectors
    .sort((a, b) => b.length - a.length)
    .map((sector) => inwardAnchor(frame, locate(sector[Math.floor(sector.length / 2)]!), MARK_RADIUS * frame.em));
}

export const damageLabels = (groups: readonly DamageGroup[], locate: KeyLocator, frame: RingGeometry): MarkLabel[] =>
  groups.map(({ shape, text, positions }) => ({
    name: shape,
    text,
    tone: shape === "key-restored" ? "good" : "bad",
    anchors: anchorsAmong(positions, locate, frame),
    isUrgent: true,
  }));

/**
 * Return the label of the keys that lack a copy.
 *
 * @param areAllListed Whether the snapshot lists all keys. If it does not, their number is unknown.
 */
export function lackingLabel(
  positions: readonly number[],
  areAllListed: boolean,
  locate: KeyLocator,
  frame: RingGeometry,
): MarkLabel {
  const counted = `${plural(positions.length, "key")} ${positions.length === 1 ? "lacks" : "lack"} a copy`;
  const text = areAllListed ? counted : "keys that lack a copy";
  return { name: "lacking", text, tone: "doubtful", anchors: anchorsAmong(positions, locate, frame) };
}

/** Return the label that says what the short strokes inside the ring are. A number would be read as a peer's. */
export const keysLabel = (positions: readonly number[], locate: KeyLocator, frame: RingGeometry): MarkLabel => ({
  name: "keys",
  text: "keys",
  tone: "quiet",
  anchors: anchorsAmong(positions, locate, frame),
});
