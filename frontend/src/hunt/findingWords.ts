/** Texts that describe a finding of the failure search in plain words. */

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
/** The titles of findings that violate no property. */
const OTHER_FAILURES: Readonly<Record<string, string>> = {
  points: "A test of the course lost points",
  audit: "The check of all keys found a problem",
};

/**
 * Return a title for a violated property, such as "A saved value was lost (durability)".
 *
 * The title includes the property's name, because the run's page lists the property under that name.
 */
export const failureTitle = (property: string): string =>
  OTHER_FAILURES[property] ?? `${FAILURES[property] ?? "A guarantee was violated"} (${property})`;
