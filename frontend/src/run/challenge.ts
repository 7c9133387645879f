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

/**
 * Suggest a fault that should make the run fail, or return null if there is none to suggest.
 *
 * The fault crashes enough replicas of the tested key to leave it without a quorum. In a membership test, or a graded
 * run that tests no key, it cuts off the introducer instead, so that the other peers cannot list it.
 */
export function challengeOf(info: RunInfo, operations: readonly OperationView[], grade: RunGrade): Challenge | null {
  const { tested_key: key, replicas, read_quorum, write_quorum, peers } = info;
  const cut = { text: "Cut off peer 1, the introducer", line: "CUT BETWEEN 1 AND OTHERS" };
  const cutOff = peers > 1 ? { tick: 1, key: null, suggestion: cut } : null;
  if (grade.mp1.checks.length) return cutOff;
  const successes = conceptsOf(info.node).ring
    ? operations.filter((operation) => operation.key === key && operation.outcome === "success")
    : [];
  const target = successes.find((operation) => meaningOf(operation).needs_key) ?? successes[0];
  if (key === null || !target) return grade.mp2.checks.length ? cutOff : null;
  const count = replicas - (meaningOf(target).writes ? write_quorum : read_quorum) + 1;
  if (count >= peers) return null;
  const text = `Crash ${count} of the ${replicas} ${target === successes[0] ? "peers that will store" : "replicas of"} ${key}`;
  const suggestion = { text, line: `FAIL REPLICAS ${count} ${quote(key)}` };
  const created = target === successes[0] ? 0 : successes[0]!.ended! + 1;
  return { tick: Math.min(target.started, Math.max(1, created, target.started - HEAD_START_TICKS)), key, suggestion };
}
