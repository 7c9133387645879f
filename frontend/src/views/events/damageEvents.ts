/** Turns the changes in the damaged keys into events, such as "13 of 100 keys are on no running peer". */
import { describeDamage, whyDamaged } from "../../run/damage";
import type { DamageChange } from "../../wire";
import type { FeedEvent } from "./feedLine";

/** The text for the end of each kind of damage. It claims no repair, because a new write or a delete can end it too. */
const ENDINGS: Record<DamageChange["kind"], string> = {
  unheld: "No key is missing any more",
  wrong: "No key has a wrong value any more",
  returned: "No deleted key is back any more",
};

/** Return an event for each change in the damaged keys. */
export function damageEvents(changes: readonly DamageChange[]): FeedEvent[] {
  return changes
    .filter(({ added, restored }) => added.length + restored.length)
    .map(({ tick, kind, count, total, added: [key] }) => ({
      tick,
      text: count ? describeDamage(kind, count, total) : ENDINGS[kind],
      tone: count ? "bad" : "plain",
      why: key === undefined ? "" : whyDamaged({ key, since: tick }),
      isDamage: true,
      kind: `damage,${kind},${count > 0}`,
      stage: "damage",
      topic: "damage",
      subject: null,
      least: 2,
      // Each text has the number of all keys with this damage, so the newest one stands for a merged line.
      many: (all) => all.at(-1)!.text,
    }));
}

/** Return the kinds of damage that some keys have at the end of `tick`. */
export function findDamageKinds(changes: readonly DamageChange[], tick: number): DamageChange["kind"][] {
  const counts = new Map<DamageChange["kind"], number>();
  for (const change of changes) {
    if (change.tick > tick) break;
    counts.set(change.kind, change.count);
  }
  return [...counts.keys()].filter((kind) => counts.get(kind));
}
