/** Labels for the course's checks that fit on one line beside the ring. */
import type { Check } from "../../wire";

/** Short names of the membership checks, by the part of the id after the scenario, such as `join` in `single.join`. */
const MEMBERSHIP_NAMES: Readonly<Record<string, string>> = {
  join: "All peers join",
  completeness: "Crashed peers are removed",
  accuracy: "No live peer is removed",
};

/** The text to append to "Read" or "Update", by the number of the step in the course's read and update tests. */
const STEP_SUFFIXES: Readonly<Record<string, string>> = {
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
  return (verb && STEP_SUFFIXES[part] ? verb + STEP_SUFFIXES[part] : MEMBERSHIP_NAMES[part]) ?? title;
}

/**
 * Return the note for the check that will be decided next.
 *
 * The course's grader counts an operation's log lines until the next operation begins. So a read or update check stays
 * undecided after the answer has arrived, and its note explains why.
 */
export const describeNext = ({ id, tick }: Check): string =>
  /^(read|update)\./.test(id) ? `Next: reads the log until ${tick}` : "Next";
