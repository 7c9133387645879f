/** Chooses the tick, key, operation and peers that the picture of a "Why?" explanation shows. */
import type { Explanation, ExplanationStep, OperationView } from "../wire";

export interface Subjects {
  readonly key: string | null;
  readonly operation: OperationView | null;
  readonly peers: readonly number[];
}

/**
 * Return the key, operation and peers to highlight for a step of an explanation.
 *
 * The step's operation has priority over the explanation's, but the explanation's key has priority over the step's.
 * `operations` must be in their state as of `tick`.
 */
export function subjectsOf(
  explanation: Explanation | null,
  step: ExplanationStep | undefined,
  operations: readonly OperationView[],
  tick: number,
): Subjects {
  const fact = step?.fact;
  const stepTransaction = fact && "transaction" in fact ? fact.transaction : null;
  const key = fact && "key" in fact ? fact.key : null;
  const find = (number?: number | null) => operations.find(({ transaction }) => transaction === number);
  const explained = find(explanation?.transaction);
  // Hide the explained operation once it has ended, because it would distract from a step about something else.
  const isCurrent = explained && (explained.ended === null || explained.ended >= tick || tick === explanation!.tick);
  const operation = find(stepTransaction) ?? (isCurrent ? explained : null);
  return { key: explanation?.key || key || operation?.key || null, operation, peers: step?.peers ?? [] };
}

/**
 * Return the tick to show when an explanation opens, and the index of the step to open.
 *
 * The step is the last one up to the explanation's deciding tick. The returned tick is the deciding tick, or the end of
 * the explained operation if that is later.
 */
export function decidingMoment(
  { steps, tick, transaction }: Explanation,
  operations: readonly OperationView[],
): { step: number; tick: number } {
  const step = Math.max(0, steps.findLastIndex((candidate) => candidate.tick <= (tick ?? Infinity))); // prettier-ignore
  const ended = operations.find((operation) => operation.transaction === transaction)?.ended ?? 0;
  return { step, tick: Math.max(tick ?? steps[step]!.tick, ended) };
}
