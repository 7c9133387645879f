/** Finds the state of each replica's reply to an operation: whether it was sent, and whether it has arrived. */
import type { OperationView, ReplyTally } from "../wire";

/** The state of a reply. It is "unknown" if a replica has logged a result, but the run has no record of its messages. */
export type Delivery = ReplyTally["states"][number] | "unknown";

/**
 * A replica's response to the current round of an operation.
 *
 * - `yes`: it stored or read its copy, and its reply has arrived.
 * - `no`: it replied that its copy does not allow the operation.
 * - `replied`: it replied without changing its copy, as in the first round of a write.
 * - `waiting`: it has sent no reply, although it may have changed its copy.
 * - The other values are those of `Delivery`, for a reply that does not count.
 *
 * If the delivery is unknown, `yes` and `no` are only what the replica has logged.
 */
export type Vote = "yes" | "no" | "replied" | "waiting" | "underway" | "lost" | "late" | "ignored";

export interface Reply {
  readonly peer: number;
  readonly delivery: Delivery;
  readonly vote: Vote;
}

/** Return the replicas that the operation's current round asks. */
export const askedReplicas = ({ tallies, replicas }: OperationView): readonly number[] =>
  tallies?.at(-1)?.replicas ?? replicas;

/** Return the number of replies that the current round needs, or 0 if it is unknown. */
export const neededReplies = ({ tallies, quorum }: OperationView): number => tallies?.at(-1)?.quorum ?? quorum;

/** Return the reply of each replica to the operation's current round. */
export function repliesOf(operation: OperationView): Reply[] {
  const { answers, tallies, ended } = operation;
  return askedReplicas(operation).map((peer, i): Reply => {
    const results = answers.filter((answer) => answer.peer === peer);
    const delivery = tallies ? (tallies.at(-1)?.states[i] ?? "unsent") : results.length ? "unknown" : "unsent";
    if (delivery === "unsent") return { peer, delivery, vote: "waiting" };
    if (delivery !== "arrived" && delivery !== "unknown") return { peer, delivery, vote: delivery };
    // A result of the operation's last tick counts only if its reply is known to have arrived.
    const counted = results.filter(({ tick }) => ended === null || tick < ended + Number(delivery === "arrived"));
    if (!counted.length) return { peer, delivery, vote: tallies ? "replied" : "late" };
    return { peer, delivery, vote: counted.some(({ ok }) => ok) ? "yes" : "no" };
  });
}

/** Return the replicas whose replies to the current round are in the state `wanted`. */
export const peersWith = (operation: OperationView, wanted: Delivery): number[] =>
  repliesOf(operation).flatMap(({ peer, delivery }) => (delivery === wanted ? peer : []));
