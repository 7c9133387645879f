/**
 * Finds the keys that are damaged at the cursor.
 *
 * The server has two kinds of evidence. The stored copies show damage at once (`DamageChange`). An audit, which reads
 * all keys after a fault, also finds damage that the copies hide (`MisreadKey`).
 */
import type { DamageChange, MisreadKey, OperationView, ToleranceReport } from "../wire";
import { groupBy } from "./attributes";
import type { Headline } from "./headline";
import { AFTERGLOW_TICKS, meaningOf } from "./operations";
import { joinWords, plural } from "./phrasing";
import { whyKey } from "./questions";

export type DamageKind = DamageChange["kind"] | MisreadKey["kind"];

export interface DamagedKey {
  readonly key: string;
  readonly kind: DamageKind;
  /** The key's position on the ring, from 0 to 1, or null if it is unknown. */
  readonly position: number | null;
  /** The tick in which the damage was first seen. For a restored key, it is the tick of the restoration. */
  readonly since: number;
  /** For a key that is on no running peer, the peers that have stopped with its last copies. */
  readonly holders?: readonly number[] | undefined;
}

export interface Damage {
  /** The damaged keys. The first is the example that the page follows. */
  readonly keys: ReadonlyMap<string, DamagedKey>;
  /** The number of keys that clients have written. It is only known while some are damaged. */
  readonly total: number;
  /** The keys whose damage has ended in the last `RESTORED_TICKS` ticks. */
  readonly restored: readonly DamagedKey[];
}

export const NO_DAMAGE: Damage = { keys: new Map(), total: 0, restored: [] };
/** A restored key is shown as such for this many ticks. */
const RESTORED_TICKS = 30;

export const DAMAGE_LABELS: Record<DamageKind, string> = {
  unheld: "on no running peer",
  lost: "lost",
  wrong: "wrong value",
  returned: "back after a delete",
};
/** The words for one key and for several keys. */
const DAMAGE_WORDS: Record<DamageKind, readonly [string, string]> = {
  unheld: ["is on no running peer", "are on no running peer"],
  lost: ["is lost", "are lost"],
  wrong: ["has a wrong value", "have a wrong value"],
  returned: ["is back after a delete", "are back after a delete"],
};
const RESTORED_WORDS: Record<DamageKind, readonly [string, string]> = {
  unheld: ["is back", "are back"],
  lost: ["is back", "are back"],
  wrong: ["no longer has a wrong value", "no longer have a wrong value"],
  returned: ["is no longer back after a delete", "are no longer back after a delete"],
};

/** Return a clause such as "13 of 100 keys are on no running peer". */
export function describeDamage(kind: DamageKind, count: number, total: number): string {
  const [one, several] = DAMAGE_WORDS[kind];
  return `${count.toLocaleString("en")} of ${plural(total, "key")} ${count === 1 ? one : several}`;
}

/** Return a clause such as "13 keys are back". */
export function describeRestored(kind: DamageKind, count: number): string {
  const [one, several] = RESTORED_WORDS[kind];
  return `${plural(count, "key")} ${count === 1 ? one : several}`;
}

/** Return the *Why?* question about a key, as of the tick in which its damage was seen. */
export const whyDamaged = ({ key, since }: Pick<DamagedKey, "key" | "since">): string => whyKey(key, since + 1);

/** Return one headline that counts the keys of each kind of damage, or no headline if there is no damage. */
export function damageHeadlines({ keys, total }: Damage, tone: Headline["tone"]): Headline[] {
  const [example] = keys.values();
  if (!example) return [];
  const groups = [...groupBy([...keys.values()], ({ kind }) => kind)];
  const clauses = groups.map(([kind, { length }]) => describeDamage(kind, length, total));
  return [{ text: `${joinWords(clauses)}.`, tone, key: example.key, why: whyDamaged(example) }];
}

/** Return the damage after `changes` and the audit's `misread` keys. Restorations before `recentTick` are omitted. */
function collectDamage(
  changes: readonly DamageChange[],
  recentTick: number,
  misread: readonly MisreadKey[],
  auditedTotal: number,
): Damage {
  const keys = new Map<string, DamagedKey>();
  const restored = new Map<string, DamagedKey>();
  for (const { tick, kind, added, positions, holders, restored: ended } of changes) {
    for (const key of ended) {
      const damaged = keys.get(key);
      // A key that changes from one damage to another has already been added with its new kind.
      if (damaged?.kind !== kind) continue;
      keys.delete(key);
      if (tick >= recentTick) restored.set(key, { ...damaged, since: tick });
    }
    added.forEach((key, index) =>
      keys.set(key, { key, kind, position: positions[index]!, since: tick, holders: holders[index] }),
    );
  }
  const trackedTotal = keys.size ? changes.at(-1)!.total : 0;
  for (const { key, kind, position, tick } of misread)
    if (!keys.has(key)) keys.set(key, { key, kind, position, since: tick });
  if (!keys.size && !restored.size) return NO_DAMAGE;
  const total = Math.max(trackedTotal, auditedTotal);
  return { keys, total, restored: [...restored.values()].filter(({ key }) => !keys.has(key)) };
}

/** Return the misread keys that no client has written since the audit. */
function dropRewritten(misread: readonly MisreadKey[], operations: readonly OperationView[]): readonly MisreadKey[] {
  if (!misread.length) return misread;
  const { tick } = misread[0]!;
  const writes = operations.filter(
    (operation) => operation.outcome === "success" && operation.ended! > tick && meaningOf(operation).writes,
  );
  const rewritten = new Set(writes.map(({ key }) => key));
  return misread.filter(({ key }) => !rewritten.has(key));
}

/**
 * Return a function that gives the damage in snapshot `tick`.
 *
 * It returns the same object while nothing changes, so that the ring does not draw its keys again in every tick.
 */
export function createDamageCache() {
  let signature = "";
  let damage = NO_DAMAGE;
  return (
    all: readonly DamageChange[],
    tick: number,
    report: ToleranceReport | null,
    operations: readonly OperationView[],
  ): Damage => {
    const countBefore = (end: number) => all.findLastIndex((change) => change.tick < end) + 1;
    const recentTick = tick - RESTORED_TICKS;
    const misread = dropRewritten(report?.misread ?? [], operations);
    const current = [countBefore(tick), countBefore(recentTick), misread.length, misread[0]?.tick, report?.key].join();
    if (current !== signature) {
      signature = current;
      const auditedTotal = Object.values(report?.keys ?? {}).reduce((sum, count) => sum + count, 0);
      damage = collectDamage(all.slice(0, countBefore(tick)), recentTick, misread, auditedTotal);
      // The ring should show the key that the answer for the fault names.
      const named = report?.key && damage.keys.get(report.key);
      if (named) damage = { ...damage, keys: new Map([[named.key, named], ...damage.keys]) };
    }
    return damage;
  };
}

/**
 * Return a damaged or just restored key for the ring to follow, or null if there is none.
 *
 * While a later operation is on the ring, the result is null, so that the user sees that operation's key.
 */
export function findKeyToFollow(damage: Damage, operations: readonly OperationView[], tick: number): string | null {
  const [example] = damage.keys.size ? damage.keys.values() : damage.restored;
  if (!example) return null;
  const last = operations.at(-1);
  const isOnRing = last && last.started > example.since && tick - (last.ended ?? tick) <= AFTERGLOW_TICKS;
  return isOnRing ? null : example.key;
}
