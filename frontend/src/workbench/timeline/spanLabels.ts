/** Chooses the words for a box of the timeline, which stands for one span or for many merged spans. */
import { plural } from "../../run/phrasing";
import { answerAt, byStart, describeSpan, type Span, type SpanKind, type SpanResult } from "./spans";

/** Up to this many merged spans are named one by one, if there is room. */
const MAX_NAMED = 3;

/** In a merged box, the kind with the highest rank gives the label. */
const KINDS: Readonly<Record<SpanKind, { noun: string; rank: number }>> = {
  yours: { noun: "fault", rank: 0 },
  fault: { noun: "fault", rank: 0 },
  test: { noun: "test", rank: 1 },
  operation: { noun: "operation", rank: 0 },
  leader: { noun: "leader", rank: 3 },
  role: { noun: "change", rank: 2 },
  note: { noun: "note", rank: -1 },
  problem: { noun: "problem", rank: 4 },
};

const SERIOUS: ReadonlySet<SpanResult> = new Set(["bad", "doubtful", "active"]);

/** Return labels that name each of a few spans, as in "other, missing". */
function joinLabels(spans: readonly Span[]): string[] {
  // Faults are only counted, because their names would suggest that each lasts as long as the box.
  if (spans.length > MAX_NAMED || spans[0]!.noun) return [];
  const levels = Math.max(...spans.map(({ labels }) => labels.length));
  const lists = Array.from({ length: levels }, (_, level) =>
    spans.map(({ labels }) => labels.at(level - levels) ?? labels[0]),
  );
  // "2 notes" says more than "note, note".
  return lists.filter((names) => new Set(names).size === names.length).map((names) => names.join(", "));
}

/** The spans that share a box. Adding a span and listing the labels take constant time, even for thousands. */
export class MergedSpans {
  readonly spans: Span[] = [];
  /** The noun that all of the spans have, if there is one. */
  noun: string | undefined;
  /** The spans of the kind with the highest rank, and the sum of their counts. */
  private leading: Span[] = [];
  private leadingCount = 0;

  add(span: Span): void {
    this.noun = !this.spans.length || this.noun === span.noun ? span.noun : undefined;
    this.spans.push(span);
    const lead = KINDS[span.kind].rank - KINDS[(this.leading[0] ?? span).kind].rank;
    if (lead < 0) return;
    if (lead > 0) {
      this.leading = [];
      this.leadingCount = 0;
    }
    this.leading.push(span);
    this.leadingCount += span.count;
  }

  /** Return the possible labels, the best first. */
  listLabels(): readonly string[] {
    const { spans, leading, leadingCount } = this;
    const { kind, labels } = leading[0]!;
    if (spans.length === 1) return labels;
    let counted = [plural(leadingCount, KINDS[kind].noun)];
    if (this.noun === "crash") counted = [plural(leadingCount, "crash", "crashes")];
    const others = spans.length - leading.length;
    const suffix = others ? ` +${others}` : "";
    return [...joinLabels(spans), ...(leading.length === 1 ? labels : counted).map((label) => label + suffix)];
  }
}

/** Return the sentences of a box's tooltip and accessible name. Of many spans, the serious ones are described. */
export function describeSpans(spans: readonly Span[], tick: number): string[] {
  if (spans.length <= MAX_NAMED) return spans.map((span) => describeSpan(span, tick));
  const isImportant = (span: Span) => KINDS[span.kind].rank > 0 || SERIOUS.has(answerAt(span, tick).result);
  const atCursor = spans.filter(({ from }) => from === tick);
  const important = spans.filter(isImportant).slice(0, MAX_NAMED);
  const chosen = new Set([...atCursor, ...important, ...spans.slice(0, MAX_NAMED)]);
  const described = [...chosen].slice(0, MAX_NAMED).sort(byStart);
  const rest = `And ${spans.length - MAX_NAMED} more. The last one begins at tick ${spans.at(-1)!.from}.`;
  return [...described.map((span) => describeSpan(span, tick)), rest];
}
