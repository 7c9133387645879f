/** Turns the changes in the damaged keys into events, such as "13 of 100 keys are on no running peer". */
import { groupBy } from "../../run/attributes";
import { describeDamage, describeRestored } from "../../run/damage";
import type { DamageChange } from "../../wire";
import type { FeedEvent } from "./feedLine";

const COMMON = { why: "", subject: null, least: 2, isDamage: true, stage: "damage", topic: "damage" } as const;

function eventOfDamage({ tick, kind, count, total }: DamageChange): FeedEvent {
  const text = describeDamage(kind, count, total);
  // Each text has the number of all keys with this damage, so the newest one stands for a merged line.
  return { ...COMMON, tick, text, tone: "bad", kind: `damage,${kind}`, many: (all) => all.at(-1)!.text };
}

/** Return the events for the `changes` in which damage has ended. */
function* restorationEvents(changes: readonly DamageChange[]): Iterable<FeedEvent> {
  const byTick = groupBy(changes, ({ tick }) => tick);
  const sources = new Map<FeedEvent, { change: DamageChange; keys: readonly string[] }>();
  const many = (all: readonly FeedEvent[]) => {
    const keys = new Set(all.flatMap((event) => sources.get(event)!.keys));
    return describeRestoration(sources.get(all.at(-1)!)!.change, keys.size);
  };
  for (const change of changes) {
    const { tick, kind, count, restored } = change;
    // A key that only changes to another kind of damage is not restored.
    const stillDamaged = new Set(byTick.get(tick)!.flatMap(({ added }) => added));
    const keys = restored.filter((key) => !stillDamaged.has(key));
    if (!keys.length) continue;
    const text = describeRestoration(change, keys.length);
    const event: FeedEvent = { ...COMMON, tick, text, tone: count ? "bad" : "good", kind: `restored,${kind}`, many };
    sources.set(event, { change, keys });
    yield event;
  }
}

function describeRestoration({ kind, count, total }: DamageChange, restoredCount: number): string {
  const text = describeRestored(kind, restoredCount);
  return count ? `${text}, but ${describeDamage(kind, count, total)}` : text;
}

/** Return an event for each change in which keys are damaged, and one for each change in which keys are restored. */
export const damageEvents = (changes: readonly DamageChange[]): FeedEvent[] => [
  ...changes.filter(({ added }) => added.length).map(eventOfDamage),
  ...restorationEvents(changes),
];

/** Return the kinds of damage that some keys have at the end of `tick`. */
export function findDamageKinds(changes: readonly DamageChange[], tick: number): DamageChange["kind"][] {
  const counts = new Map<DamageChange["kind"], number>();
  for (const change of changes) {
    if (change.tick > tick) break;
    counts.set(change.kind, change.count);
  }
  return [...counts.keys()].filter((kind) => counts.get(kind));
}
