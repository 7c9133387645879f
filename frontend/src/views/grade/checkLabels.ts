/** Labels for the course's checks that fit on one line beside the ring. */
import type { Check } from "../../wire";

/** By the part of an id after its scenario, such as `join` in `single.join`. */
const OF_MEMBERSHIP: Readonly<Record<string, string>> = {
  join: "All peers join",
  completeness: "Crashed peers are removed",
  accuracy: "No live peer is removed",
};

/** By the number of the step in the tests of reads and updates. */
const OF_STEPS: Readonly<Record<string, string>> = {
  "2": ", 1 replica down",
  "3.1": ", 2 down: must fail",
  "3.2": " after the repair",
  "4": ", other peer down",
  "5": " a missing key",
};

/** Return the short name of a check, or its title if it has none. */
export function shortNameOf({ id, title }: Check): string {
  const [, test = "", part = ""] = /^(\w+)\.(.*)$/.exec(id) ?? [];
  const verb = { read: "Read", update: "Update" }[test];
  return (verb && OF_STEPS[part] ? verb + OF_STEPS[part] : OF_MEMBERSHIP[part]) ?? title;
}

/** The course counts the log lines of an operation until the next one begins, so a check waits after its answer. */
export const describeNext = ({ id, tick }: Check): string =>
  /^(read|update)\./.test(id) ? `Next: counts the log until ${tick}` : "Next";
