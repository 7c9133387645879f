/** Words for what a search has left out of a node's code. */
import type { CodeCoverage, Gap } from "../wire";

const KINDS: Record<Gap["kind"], string> = {
  "never-reached": "never reached",
  "always-true": "always true",
  "always-false": "always false",
};

export const gapKind = ({ kind }: Gap): string => KINDS[kind];

/** Return the note that stands beside the first line of a gap. */
export const gapNote = (gap: Gap): string =>
  gap.kind === "never-reached" ? gapKind(gap) : `${gapKind(gap)}: ${gap.text}`;

export const gapPlace = ({ file, line, last_line }: Gap): string =>
  `${file}:${line}${last_line > line ? `-${last_line}` : ""}`;

export function codeCounts({ lines, reached_lines, conditions, varied_conditions }: CodeCoverage): string {
  const varied = conditions ? ` Conditions both true and false: ${varied_conditions} of ${conditions}.` : "";
  return `Lines reached: ${reached_lines} of ${lines}.${varied}`;
}
