/** Builds the query strings for `/why`, one for each kind of question that the *Why?* panel can answer. */
import type { Snapshot } from "../wire";

export const whyOperation = (transaction: number): string => `operation=${transaction}`;
/** Without `tick`, the question is about the end of the run. */
export const whyKey = (key: string, tick?: number): string =>
  `key=${encodeURIComponent(key)}${tick === undefined ? "" : `&tick=${tick}`}`;
export const whyMessage = (id: string): string => `message=${id}`;
export const whyViolated = (property: string): string => `violated=${property}`;
export const whySuspected = (peer: number, by: number, tick: number): string => `suspect=${peer}&by=${by}&tick=${tick}`;
export const whyRemoved = (peer: number, by: number, tick: number): string => `removed=${peer}&by=${by}&tick=${tick}`;

/** Return the query for why peer `by` does not list `peer`. A running peer may just be unknown to `by`, not removed. */
export const whyUnlisted = (peer: number, by: number, { peers, tick }: Snapshot): string =>
  ["failed", "left"].includes(peers[peer - 1]!.state)
    ? whyRemoved(peer, by, tick)
    : `listed=${peer}&by=${by}&tick=${tick}`;
