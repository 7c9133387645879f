/** What the picture of an explanation is about. */
import type { Explanation, ExplanationStep, OperationView } from "../wire";

export interface Subjects {
  readonly key: string | null;
  readonly operation: OperationView | null;
  readonly peers: readonly number[];
}

/** Return the subjects of a step, or else of the explanation. `operations`: as of `tick`. */
export function subjectsOf(
  explanation: Explanation | null,
  step: ExplanationStep | undefined,
  operations: readonly OperationView[],
  tick: number,
): Subjects {
  const fact = step?.fact;
  const own = fact && "transaction" in fact ? fact.transaction : null;
  const key = fact && "key" in fact ? fact.key : null;
  const find = (number?: number | null) => operations.find(({ transaction }) => transaction === number);
  const explained = find(explanation?.transaction);
  // An operation that has ended before would distract from a step about something else.
  const isCurrent = explained && (explained.ended === null || explained.ended >= tick || tick === explanation!.tick);
  const operation = find(own) ?? (isCurrent ? explained : null);
  return { key: explanation?.key || key || operation?.key || null, operation, peers: step?.peers ?? [] };
}

/** Return the deciding tick, and the last step up to it. An operation is shown with its end, which may be later. */
export function decidingMoment(
  { steps, tick, transaction }: Explanation,
  operations: readonly OperationView[],
): { step: number; tick: number } {
  const step = Math.max(0, steps.findLastIndex((one) => one.tick <= (tick ?? Infinity))); // prettier-ignore
  const ended = operations.find((one) => one.transaction === transaction)?.ended ?? 0;
  return { step, tick: Math.max(tick ?? steps[step]!.tick, ended) };
}
