/** Questions of *Why?* as queries of `/why`. */
import type { Snapshot } from "../wire";

export const whyOperation = (transaction: number): string => `operation=${transaction}`;
export const whyMessage = (id: string): string => `message=${id}`;
export const whyViolated = (property: string): string => `violated=${property}`;
export const whySuspected = (peer: number, by: number, tick: number): string => `suspect=${peer}&by=${by}&tick=${tick}`;
export const whyRemoved = (peer: number, by: number, tick: number): string => `removed=${peer}&by=${by}&tick=${tick}`;

/** Ask why `by` does not list `peer`. One that is up need not have been removed: `by` may not have heard of it yet. */
export const whyUnlisted = (peer: number, by: number, { peers, tick }: Snapshot): string =>
  ["failed", "left"].includes(peers[peer - 1]!.state)
    ? whyRemoved(peer, by, tick)
    : `listed=${peer}&by=${by}&tick=${tick}`;
