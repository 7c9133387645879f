/** Texts that describe a finding of the failure search in plain words. */

import { capitalize } from "../run/phrasing";

const FAILURES: Readonly<Record<string, string>> = {
  consistency: "A client got a wrong answer",
  durability: "A saved value was lost",
  progress: "A request got no answer",
  replicas: "A key is not on the peers that should have it",
  completeness: "A crash or a join was not noticed",
  detection: "A crash was noticed too late",
  accuracy: "A live peer was considered dead",
  agreement: "The peers disagree on who is alive",
  invariant: "An invariant of the node was violated",
  eventually: "A liveness condition of the node was not met",
  convergence: "The copies of a key stay different",
  code: "The node's code raised an error",
};

/**
 * Return a title for a violated property, such as "A saved value was lost (durability)".
 *
 * The title includes the property's name, because the run's page lists the property under that name.
 */
export const failureTitle = (property: string): string =>
  property in FAILURES ? `${FAILURES[property]} (${property})` : `A guarantee was violated (${property})`;

/**
 * Return a note that the violated `property` does not apply, so that the finding is not a bug.
 *
 * @param reason A sentence that describes the faults under which the property does not apply.
 */
export const explainExemption = (property: string, reason: string): string =>
  `${capitalize(property)} does not apply under these faults, so this is not a bug. ${reason}`;
