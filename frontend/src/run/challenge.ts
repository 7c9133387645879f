/** Suggests a fault with which the user can make a passing run fail. */
import type { Suggestion } from "../routing/routes";
import type { OperationView, RunGrade, RunInfo } from "../wire";
import { meaningOf } from "./operations";
import { conceptsOf } from "./node";
import { quote } from "./peerActions";

export interface Challenge {
  /** The snapshot at which the fault should be injected. */
  readonly tick: number;
  readonly key: string | null;
  readonly suggestion: Suggestion;
}

/** The replicas crash this many ticks before the operation, which is too soon for other peers to repair the key. */
const HEAD_START_TICKS = 5;

/** The course's membership test crashes its peers in this tick. */
const TEST_CRASH_TICK = 100;
/** The split starts this many times `t_cleanup` after that crash, so that the two faults do not mix. */
const PAUSE_CLEANUPS = 2.5;
/** The split lasts this many times `t_cleanup`, because a user's code may have a longer timeout. */
const SPLIT_CLEANUPS = 5;
/** After the split, the answer can take this many times `t_cleanup`, if the peers never find each other again. */
const RECOVERY_CLEANUPS = 10;
/** The membership test may crash half of the peers, and a split needs two. */
const MIN_PEERS_TO_SPLIT = 4;

/**
 * Suggest a split that makes live peers remove each other, or return null if the run is too short for an answer.
 *
 * The split ends by itself, because the answer to a lasting split is always "Not decided".
 */
function suggestSplit({ peers, ticks, t_cleanup }: RunInfo): Challenge | null {
  const tick = TEST_CRASH_TICK + Math.ceil(PAUSE_CLEANUPS * t_cleanup);
  const until = tick + SPLIT_CLEANUPS * t_cleanup;
  if (peers < MIN_PEERS_TO_SPLIT || until + RECOVERY_CLEANUPS * t_cleanup > ticks) return null;
  const text = `Split the network until tick ${until}, so that live peers are removed`;
  return { tick, key: null, suggestion: { text, line: `PARTITION HALVES UNTIL ${until}` } };
}

/**
 * Suggest a fault that should make the run fail, or return null if there is none to suggest.
 *
 * The fault crashes enough replicas of the tested key to leave it without a quorum. In a membership test, it splits
 * the network instead.
 */
export function challengeOf(info: RunInfo, operations: readonly OperationView[], grade: RunGrade): Challenge | null {
  const { tested_key: key, replicas, read_quorum, write_quorum, peers } = info;
  if (grade.mp1.checks.length) return suggestSplit(info);
  if (!conceptsOf(info.node).ring) return null;
  // We do not know how many replicas a workload's own request needs, so its timeout could not be explained.
  const successes = operations.filter(
    (operation) => operation.key === key && operation.outcome === "success" && !operation.request,
  );
  const target = successes.find((operation) => meaningOf(operation).needs_key) ?? successes[0];
  if (key === null || !target) return null;
  const count = replicas - (meaningOf(target).writes ? write_quorum : read_quorum) + 1;
  if (count >= peers) return null;
  const text = `Crash ${count} of the ${replicas} ${target === successes[0] ? "peers that will store" : "replicas of"} ${key}`;
  const suggestion = { text, line: `FAIL REPLICAS ${count} ${quote(key)}` };
  const created = target === successes[0] ? 0 : successes[0]!.ended! + 1;
  return { tick: Math.min(target.started, Math.max(1, created, target.started - HEAD_START_TICKS)), key, suggestion };
}
