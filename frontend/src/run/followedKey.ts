/** The ring highlights the copies of one key, the *followed* key. This module picks that key and finds its copies. */
import type { KeyView, OperationView, Repair, Snapshot } from "../wire";
import { type Damage, type DamagedKey, type DamageKind, NO_DAMAGE } from "./damage";
import { confirmedKeys } from "./history";
import { hasFailed, meaningOf } from "./operations";
import { crashedReplicas, isUp } from "./peers";
import { askedReplicas } from "./replies";
import type { Side } from "./split";

/** The state of a key on one peer. "missing" means a replica without a copy, and "gone" means a crashed peer. */
export interface Copy {
  readonly peer: number;
  readonly state: "newest" | "stale" | "missing" | "gone";
  /** The value of the copy, or null if there is no value or it is unknown. */
  readonly value: string | null;
}

export interface FollowedKey {
  readonly key: string;
  /**
   * The key is "missing" if a client was told that it is stored, but no running peer has a copy. It is "unwritten" if
   * it has no copy because its create failed.
   */
  readonly fate: "stored" | "missing" | "deleted" | "unwritten";
  /** The newest value on any running peer, or null if there is none. */
  readonly value: string | null;
  /** The key's position on the ring, from 0 to 1, or null if it is unknown. */
  readonly position: number | null;
  readonly replicas: readonly number[];
  readonly copies: readonly Copy[];
  readonly repairs: readonly Repair[];
  /** The peers to which a client's operation wrote the newest value. The list is empty if they are unknown. */
  readonly writtenTo: readonly number[];
  /** What is wrong with the key. It is absent if the key is not damaged. */
  readonly damage?: DamageKind;
  /** For a damaged key, the value of the last confirmed write. It is absent after a delete. */
  readonly written?: string | undefined;
}

/** At least this many consecutive operations of the same kind in one tick count as a batch. */
const MIN_BATCH_SIZE = 8;

/**
 * Return the key to follow by default: the key that a client used last, or else `tested`, the scenario's test key.
 *
 * Of several operations in one tick, one that failed comes first. Batches without a failure, and operations on keys
 * that were never created, are ignored because they would distract.
 */
export function defaultFollowedKey(operations: readonly OperationView[], tested: string | null): string | null {
  const stored = new Set(operations.flatMap((operation) => (meaningOf(operation).needs_key ? [] : operation.key)));
  for (let end = operations.length; end > 0;) {
    const { started, kind } = operations[end - 1]!;
    let first = end - 1;
    while (operations[first - 1]?.started === started && operations[first - 1]!.kind === kind) first--;
    const together = operations.slice(first, end).filter(({ key }) => stored.has(key));
    const last = findWorstFailure(together) ?? (end - first < MIN_BATCH_SIZE && together.at(-1));
    if (last) return last.key;
    end = first;
  }
  return tested;
}

/**
 * Return the failed operation that the fewest replicas carried out, as *Why?* does for a failed check.
 *
 * The course's tests also fail if a write succeeds without one of its replicas. Such a write is the second choice.
 */
function findWorstFailure(operations: readonly OperationView[]): OperationView | undefined {
  const reached = ({ answers }: OperationView) => new Set(answers.map(({ peer }) => peer)).size;
  const isPartial = (operation: OperationView) =>
    operation.answers.length > 0 && operation.answers.length < operation.replicas.length && meaningOf(operation).writes;
  let failed = operations.filter(hasFailed);
  // While a batch is running, the choice would change in every tick.
  if (!failed.length && operations.length >= MIN_BATCH_SIZE && operations.every(({ outcome }) => outcome))
    failed = operations.filter(isPartial);
  return failed.length ? failed.reduce((worst, next) => (reached(next) < reached(worst) ? next : worst)) : undefined;
}

/** Return the state and the copies of the key `name` in a snapshot, or null if there is nothing to show for it. */
export function followKey(
  name: string,
  shown: Snapshot,
  operations: readonly OperationView[],
  damage: Damage = NO_DAMAGE,
): FollowedKey | null {
  const keyOperations = operations.filter(({ key }) => key === name);
  const stored = findStoredKey(name, shown, keyOperations);
  const damaged = damage.keys.get(name);
  return damaged ? withDamage(stored, damaged, shown, keyOperations) : stored;
}

const findLastWrite = (keyOperations: readonly OperationView[]): OperationView | undefined =>
  keyOperations.findLast((operation) => operation.outcome === "success" && meaningOf(operation).writes);

/** Return a damaged key with its position, even if it has no copy, and with the copies of replaced values as stale. */
function withDamage(
  stored: FollowedKey | null,
  { key, kind, position, holders = [] }: DamagedKey,
  shown: Snapshot,
  keyOperations: readonly OperationView[],
): FollowedKey {
  const write = findLastWrite(keyOperations);
  const written = write && meaningOf(write).stores ? (write.value ?? undefined) : undefined;
  if (stored?.fate !== "stored") {
    // The operations do not show a peer that got its copy from a repair.
    const crashed = holders.filter((peer) => shown.peers[peer - 1]?.state === "failed");
    const copies = crashed.map((peer): Copy => ({ peer, state: "gone", value: written ?? null }));
    const absent = { value: null, replicas: [], repairs: [], writtenTo: [] };
    return { ...absent, key, fate: "missing", position, copies, damage: kind, written };
  }
  // The peers' newest value may be one that a client has replaced. A value that no client wrote may just be encoded.
  const earlierWrites = keyOperations.filter(
    (operation) => meaningOf(operation).stores && write && operation.started < write.started,
  );
  const isReplaced = stored.value !== written && earlierWrites.some(({ value }) => value === stored.value);
  const copies = stored.copies.map((copy): Copy =>
    isReplaced && copy.state === "newest" ? { ...copy, state: "stale" } : copy,
  );
  return { ...stored, copies, damage: kind, written };
}

function findStoredKey(name: string, shown: Snapshot, keyOperations: readonly OperationView[]): FollowedKey | null {
  const view = shown.keys?.find(({ key }) => key === name);
  const write = findLastWrite(keyOperations);
  const crashed = crashedHolders(keyOperations, write, shown);
  const isKnown = !shown.unknown.includes("keys");
  if (view) {
    // A crashed holder is no longer shown once all members have removed it.
    const recent = crashed.filter(({ peer }) => shown.peers[peer - 1]!.known_by > 0);
    const { key, value, position, replicas } = view;
    const repairs = shown.repairs.filter((repair) => repair.key === name);
    // On a fixed ring, a crashed peer remains a replica. Only its last row of cells shows the value on its disk.
    const down = crashedReplicas(view, shown).map((peer): Copy => {
      const cell = shown.looks[peer - 1]?.row?.cells.find(({ column }) => column === name);
      return { peer, state: "gone", value: cell?.text ?? null };
    });
    const gone = [...recent, ...down.filter(({ peer }) => !recent.some((copy) => copy.peer === peer))];
    const copies = [...copiesOf(view, isKnown).filter(({ peer }) => !gone.some((copy) => copy.peer === peer)), ...gone];
    const writtenTo = isKnown ? recipientsOf(value, keyOperations) : [];
    return { key, fate: "stored", value, position, replicas, copies, repairs, writtenTo };
  }
  if (!isKnown || (shown.keys?.length ?? 0) < shown.key_count) return null;
  const absent = { key: name, value: null, position: null, replicas: [], repairs: [], writtenTo: [] };
  if (!write) {
    const create = keyOperations.findLast(
      (operation) => meaningOf(operation).stores && !meaningOf(operation).needs_key,
    );
    // If no key is visible at all, the node may store its values where Ringscope cannot see them.
    if (!create || !hasFailed(create) || !(create.quorum || shown.key_count)) return null;
    const running = create.replicas.filter((peer) => isUp(shown.peers[peer - 1]!));
    return { ...absent, fate: "unwritten", copies: running.map((peer) => ({ peer, state: "missing", value: null })) };
  }
  if (meaningOf(write).deletes) return { ...absent, fate: "deleted", copies: [] };
  // If no holder has crashed, the node may just store its values where Ringscope cannot see them.
  const isMissing = confirmedKeys(keyOperations).has(name) && crashed.length > 0;
  return isMissing ? { ...absent, fate: "missing", copies: crashed } : null;
}

function copiesOf({ value, replicas, holders, stale, stale_values }: KeyView, isKnown: boolean): Copy[] {
  const lacking = isKnown ? replicas.filter((peer) => !holders.includes(peer) && !stale.includes(peer)) : [];
  return [
    ...holders.map((peer): Copy => ({ peer, state: "newest", value })),
    ...stale.map((peer, i): Copy => ({ peer, state: "stale", value: stale_values[i] ?? null })),
    ...lacking.map((peer): Copy => ({ peer, state: "missing", value: null })),
  ];
}

function recipientsOf(value: string, keyOperations: readonly OperationView[]): number[] {
  const write = keyOperations.findLast(
    (operation) => meaningOf(operation).stores && operation.value === value && operation.outcome !== "failure",
  );
  return write?.replicas.length ? [...new Set([...write.replicas, ...write.answers.map(({ peer }) => peer)])] : [];
}

/** Return a copy for each crashed peer that confirmed the last write, or has served the key since then. */
function crashedHolders(
  keyOperations: readonly OperationView[],
  write: OperationView | undefined,
  shown: Snapshot,
): Copy[] {
  if (!write || !meaningOf(write).stores) return [];
  const answers = keyOperations.filter(({ started }) => started >= write.started).flatMap(({ answers }) => answers);
  const holders = new Set(answers.flatMap(({ peer, ok }) => (ok ? peer : [])));
  return [...holders]
    .filter((peer) => shown.peers[peer - 1]?.state === "failed")
    .map((peer) => ({ peer, state: "gone", value: write.value }));
}

/**
 * Return the key as one side of a partition sees it. Its replicas are the first `count` peers clockwise that it lists.
 */
export function keyOnSide(followed: FollowedKey, side: Side, shown: Snapshot, count: number): FollowedKey {
  const { position, copies, repairs } = followed;
  const isHere = (peer: number) => side.peers.has(peer);
  const isListed = (peer: number) => side.listed.has(peer) || (isHere(peer) && isUp(shown.peers[peer - 1]!));
  const distance = (peer: number) =>
    Math.min(...(shown.places?.[peer - 1] ?? [shown.peers[peer - 1]!.position]).map((at) => (at - position! + 1) % 1));
  const hasPlaces = position !== null && shown.places !== null && followed.replicas.length > 0;
  const listed = hasPlaces ? shown.peers.map(({ peer }) => peer).filter(isListed) : [];
  const replicas = listed.sort((a, b) => distance(a) - distance(b)).slice(0, count);
  const held = copies.filter(({ peer, state }) => isHere(peer) && state !== "missing");
  const missing = replicas
    .filter((peer) => isHere(peer) && !held.some((copy) => copy.peer === peer))
    .map((peer): Copy => ({ peer, state: "missing", value: null }));
  return {
    ...followed,
    replicas,
    copies: [...held, ...missing],
    repairs: repairs.filter(({ target }) => isHere(target)),
  };
}

/** Return the key with the replicas that the operation's coordinator chose, which may not be the actual replicas. */
export function keyOfOperation(followed: FollowedKey, operation: OperationView): FollowedKey {
  const replicas = askedReplicas(operation);
  if (operation.key !== followed.key || !replicas.length) return followed;
  const copies = followed.copies.filter(({ peer, state }) => state !== "missing" || replicas.includes(peer));
  return { ...followed, replicas, copies };
}

const DAMAGE_SENTENCES: Readonly<Record<DamageKind, string>> = {
  unheld: "Missing: no running peer has a copy, although a client was told that the key was stored.",
  lost: "Lost: a read does not find the key, although a client was told that it was stored.",
  wrong: "Wrong value: a read would not return the last write.",
  returned: "Back after a delete: the key exists, although a client was told that it was deleted.",
};

/** Describe the damage of one key in one sentence. */
export const describeKeyDamage = ({ kind }: DamagedKey): string => DAMAGE_SENTENCES[kind];

/** Describe a peer's copy in one sentence, for screen readers. */
export function describeCopy({ peer, state, value }: Copy): string {
  const words = {
    newest: `has ${value}`,
    stale: `has the old ${value ?? "version"}`,
    missing: "has no copy",
    gone: value === null ? "has crashed" : `had ${value} when it crashed`,
  };
  return `Peer ${peer} ${words[state]}.`;
}
