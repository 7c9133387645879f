/** Decides what is marked on the inner circle of a ring, which has one stroke for each key. */
import type { Damage } from "../run/damage";
import { lacksCopy, type Status } from "../run/peers";
import type { KeyView } from "../wire";
import type { DamageGroup } from "./keyMarks";
import type { RingContent, RingDifferences } from "./ringContent";
import { type RingGeometry, TURN } from "./ringLayout";
import { spoke } from "./ringPaths";

export interface KeyCircle {
  readonly hasKeys: boolean;
  /** The keys that are not damaged, but of which a replica has no copy or an old copy. */
  readonly lacking: readonly KeyView[];
  readonly damageGroups: readonly DamageGroup[];
}

/** Stands for the circle of a ring that does not draw it. */
export const NO_KEY_CIRCLE: KeyCircle = { hasKeys: false, lacking: [], damageGroups: [] };

const OWNING_STATUSES: readonly Status[] = ["alive", "suspected", "self"];

/** Return the peers that own a range of the ring. */
export function ownersOf({ peers, appearances }: RingContent): Set<number> {
  return new Set(peers.filter((_, i) => OWNING_STATUSES.includes(appearances[i]!.status)).map(({ peer }) => peer));
}

/** Return the keys for `KeyCircle.lacking`. */
export const listLacking = (keys: readonly KeyView[], damage: Damage): KeyView[] =>
  keys.filter((view) => lacksCopy(view) && !damage.keys.has(view.key));

/** Return the SVG path of the strokes that mark the keys that differ in another run. */
export function markDifferingKeys(
  keys: readonly KeyView[],
  differs: RingDifferences | null,
  frame: RingGeometry,
  shifted: (angle: number) => number,
): string {
  if (!differs) return "";
  return keys
    .filter(({ key }) => differs.keys.has(key))
    .map(({ position }) =>
      spoke(frame, shifted(position * TURN), frame.rim - 0.5 * frame.em, frame.rim - 1.2 * frame.em),
    )
    .join("");
}
