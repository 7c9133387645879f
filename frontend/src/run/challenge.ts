/**
 * Suggests a fault with which the user can make a passing run fail.
 *
 * Correct code survives a split or a missing quorum, so those would end in "Passed". No code survives the loss of all
 * copies of a key.
 */
import type { Suggestion } from "../routing/routes";
import type { KeyView, RunInfo, Snapshot } from "../wire";
import { quote } from "./peerActions";
import { isUp } from "./peers";

export interface Challenge {
  /** The snapshot at which the fault should be injected. */
  readonly tick: number;
  readonly key: string;
  readonly suggestion: Suggestion;
}

/** Return whether the replicas of a key, and no other running peers, have a copy of it. */
function isOnlyOnReplicas({ replicas, holders, stale }: KeyView): boolean {
  return holders.length > 0 && [...holders, ...stale].every((peer) => replicas.includes(peer));
}

/**
 * Suggest crashing all replicas of a key in the snapshot `shown`, or return null if that is not certain to lose one.
 *
 * @param preferredKey The key that the user is looking at.
 */
export function challengeOf({ faults }: RunInfo, shown: Snapshot, preferredKey: string | null): Challenge | null {
  // A later fault of the scenario could restart the peers, and bring the key back.
  if (faults.some(({ tick }) => tick >= shown.tick)) return null;
  const running = shown.peers.filter(isUp).length;
  const keys = (shown.keys ?? []).filter((key) => isOnlyOnReplicas(key) && key.replicas.length < running);
  const target = keys.find(({ key }) => key === preferredKey) ?? keys[0];
  if (!target) return null;
  const { key, replicas } = target;
  const text = `Crash ${replicas.length === 1 ? "the only replica" : `all ${replicas.length} replicas`} of ${key}`;
  return { tick: shown.tick, key, suggestion: { text, line: `FAIL REPLICAS ${replicas.length} ${quote(key)}` } };
}
