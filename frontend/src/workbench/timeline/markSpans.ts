/** Builds the spans for single events: violations, exceptions, and the roles and notes of a user's node. */
import type { Mark } from "../../wire";
import type { Span, SpanAnswer, SpanKind } from "./spans";

/** A problem is red wherever the cursor is, so that the user can find it from any tick. */
const PROBLEM: readonly SpanAnswer[] = [{ since: 0, result: "bad", text: "" }];
const PLAIN: readonly SpanAnswer[] = [{ since: 0, result: "plain", text: "" }];

function spanOfMark({ tick, text, brief }: Mark, kind: SpanKind, labels: readonly string[]): Span {
  const answers = kind === "problem" ? PROBLEM : PLAIN;
  return { kind, from: tick, to: tick, labels, title: brief || text, count: 1, answers };
}

/** Return a span for each exception and violation, except for the properties in `exempt`. */
export function problemSpans(marks: readonly Mark[], exempt: readonly string[]): Span[] {
  const spans: Span[] = [];
  for (const mark of marks) {
    const { lane, detail } = mark;
    if (lane === "error") spans.push(spanOfMark(mark, "problem", [`error in ${detail}`, "error"]));
    if (lane === "property" && !exempt.includes(detail))
      spans.push(spanOfMark(mark, "problem", [`${detail} violated`, detail]));
  }
  return spans;
}

function spanOfRole(mark: Mark): Span {
  const { peer, detail, count } = mark;
  // The detail may be longer than the role, as in "leader in term 3".
  const role = detail.split(" ")[0]!;
  const labels = peer === null ? [`${count} peers: ${detail}`, role] : [`peer ${peer}: ${detail}`, `${role} ${peer}`];
  return spanOfMark(mark, role.toLowerCase() === "leader" ? "leader" : "role", labels);
}

/** Return a span for each change of a role, and for each sentence of `Node.say`. */
export function roleSpans(marks: readonly Mark[]): Span[] {
  const spans: Span[] = [];
  for (const mark of marks) {
    if (mark.lane === "role") spans.push(spanOfRole(mark));
    if (mark.lane === "said") spans.push(spanOfMark(mark, "note", [mark.text, "note"]));
  }
  return spans;
}
