/**
 * Texts about the code coverage of a failure search. A "gap" is code that never ran, or a condition that never varied.
 */
import type { CodeCoverage, Gap } from "../wire";

const KINDS: Record<Gap["kind"], string> = {
  "never-reached": "never reached",
  "always-true": "always true",
  "always-false": "always false",
};

export const gapKind = ({ kind }: Gap): string => KINDS[kind];

/** Return the note that the editor shows next to a coverage gap, such as "never reached" or "always true: x > 0". */
export const gapNote = (gap: Gap): string =>
  gap.kind === "never-reached" ? gapKind(gap) : `${gapKind(gap)}: ${gap.text}`;

/** Return the source location of a coverage gap, such as "node.py:12" or "node.py:12-15". */
export const gapLocation = ({ file, line, last_line }: Gap): string =>
  `${file}:${line}${last_line > line ? `-${last_line}` : ""}`;

/** Return a summary of how many lines ran, and how many conditions were seen both true and false. */
export function codeCounts({ lines, reached_lines, conditions, varied_conditions }: CodeCoverage): string {
  const varied = conditions ? ` Conditions tested as both true and false: ${varied_conditions} of ${conditions}.` : "";
  return `Lines reached: ${reached_lines} of ${lines}.${varied}`;
}
