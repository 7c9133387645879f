/**
 * Places the spans of one lane so that no labels overlap, however many spans there are.
 *
 * 1. A label begins where its span begins. It may be longer than the span, and use the room up to the next span.
 * 2. If even its shortest label does not fit there, the span is merged with its neighbours, as in "5 faults".
 * 3. Each box gets the longest label that fits.
 */
import { plural } from "../../run/phrasing";
import { answerAt, byStart, describeSpan, type Span, type SpanKind, type SpanResult } from "./spans";

/** One span, or several merged spans, at its place in the lane. All positions are in SVG units. */
export interface SpanBox {
  readonly spans: readonly Span[];
  /** The position of the first tick. */
  readonly left: number;
  /** The position of the last tick, or null if a span has not ended. It may be beyond `limit`. */
  readonly right: number | null;
  /** The position up to which the box may be drawn without touching the next box. */
  readonly limit: number;
  readonly label: string;
  /** The label's left edge. It is left of the span only at the end of the lane. */
  readonly labelLeft: number;
  readonly labelWidth: number;
}

export interface LaneFrame {
  /** The positions of the lane's ends. */
  readonly left: number;
  readonly right: number;
  readonly xOf: (tick: number) => number;
  /** Returns the width of a label, including its sign and padding. */
  readonly widthOf: (label: string) => number;
}

/** The free space between two boxes, in SVG units. */
const GAP = 2;
/** Up to this many merged spans are named one by one, if there is room. */
const MAX_NAMED = 3;

/** In a merged box, the kind with the highest rank gives the label. */
const KINDS: Readonly<Record<SpanKind, { noun: string; rank: number }>> = {
  yours: { noun: "fault", rank: 1 },
  fault: { noun: "fault", rank: 0 },
  test: { noun: "test", rank: 1 },
  operation: { noun: "operation", rank: 0 },
  leader: { noun: "leader", rank: 2 },
  role: { noun: "change", rank: 1 },
  note: { noun: "note", rank: 0 },
  problem: { noun: "problem", rank: 0 },
};

const SERIOUS: ReadonlySet<SpanResult> = new Set(["bad", "doubtful"]);

const countOf = (spans: readonly Span[]): number => spans.reduce((sum, { count }) => sum + count, 0);

/** Return labels that name each of a few spans, as in "peer 3, peer 5". */
function joinLabels(spans: readonly Span[]): string[] {
  if (spans.length > MAX_NAMED) return [];
  const levels = Math.max(...spans.map(({ labels }) => labels.length));
  const lists = Array.from({ length: levels }, (_, level) =>
    spans.map(({ labels }) => labels.at(level - levels) ?? labels[0]),
  );
  // "2 faults" says more than "crash, crash".
  return lists.filter((names) => new Set(names).size === names.length).map((names) => names.join(", "));
}

/** Return labels that count spans of one kind, as in "5 faults". */
function countLabels(spans: readonly Span[]): readonly string[] {
  const { kind, labels } = spans[0]!;
  if (spans.length === 1) return labels;
  const counted = plural(countOf(spans), KINDS[kind].noun);
  return kind === "yours" ? [`you: ${counted}`, "you"] : [counted];
}

/** Return the possible labels of a box, the best first. */
function labelsOf(spans: readonly Span[]): readonly string[] {
  if (spans.length === 1) return spans[0]!.labels;
  const rank = spans.reduce((highest, { kind }) => Math.max(highest, KINDS[kind].rank), 0);
  const leading = spans.filter(({ kind }) => KINDS[kind].rank === rank);
  const others = spans.length - leading.length;
  const suffix = others ? ` +${others}` : "";
  const counted = countLabels(leading).map((label) => label + suffix);
  // In a list, "you:" would seem to cover the faults of the test, too.
  const isOfBoth = others > 0 && leading[0]!.kind === "yours";
  return isOfBoth ? counted : [...joinLabels(spans), ...counted];
}

interface Group {
  readonly spans: readonly Span[];
  readonly left: number;
  /** The width of the shortest label. */
  readonly needed: number;
}

function groupOf(spans: readonly Span[], { left, xOf, widthOf }: LaneFrame): Group {
  return { spans, left: Math.max(left, xOf(spans[0]!.from)), needed: Math.min(...labelsOf(spans).map(widthOf)) };
}

function mergeNeighbours(spans: readonly Span[], frame: LaneFrame): Group[] {
  const groups: Group[] = [];
  let first = 0;
  while (first < spans.length) {
    let end = first + 1;
    let group = groupOf(spans.slice(first, end), frame);
    // A merged label can be wider than the first one, and then covers further spans.
    for (;;) {
      const reach = group.left + group.needed + GAP;
      while (end < spans.length && frame.xOf(spans[end]!.from) < reach) end++;
      if (end - first === group.spans.length) break;
      group = groupOf(spans.slice(first, end), frame);
    }
    groups.push(group);
    first = end;
  }
  return groups;
}

/** The last label moves left to stay in the lane. Merge the last groups until there is room for that. */
function mergeAtEnd(groups: Group[], frame: LaneFrame): void {
  while (groups.length > 1) {
    const last = groups.at(-1)!;
    const before = groups.at(-2)!;
    if (before.left + before.needed + GAP <= frame.right - last.needed) return;
    groups.splice(-2, 2, groupOf([...before.spans, ...last.spans], frame));
  }
}

function findRight(spans: readonly Span[], { right, xOf }: LaneFrame): number | null {
  if (spans.some(({ to }) => to === null)) return null;
  return Math.min(right, xOf(spans.reduce((last, { to }) => Math.max(last, to!), 0)));
}

/** Return the boxes for those `spans` that are in view, from left to right. `spans` must be sorted by their start. */
export function layoutSpans(spans: readonly Span[], frame: LaneFrame): SpanBox[] {
  const { xOf, widthOf } = frame;
  const visible = spans.filter(({ from, to }) => xOf(from) <= frame.right && (to === null || xOf(to) >= frame.left));
  const groups = mergeNeighbours(visible, frame);
  mergeAtEnd(groups, frame);
  const boxes: SpanBox[] = [];
  let limit = frame.right;
  for (const { spans, left, needed } of groups.toReversed()) {
    const labelLeft = Math.max(frame.left, Math.min(left, limit - needed));
    const room = Math.max(needed, limit - labelLeft);
    const label = labelsOf(spans).find((candidate) => widthOf(candidate) <= room)!;
    boxes.push({ spans, left, right: findRight(spans, frame), limit, label, labelLeft, labelWidth: widthOf(label) });
    limit = labelLeft - GAP;
  }
  return boxes.reverse();
}

/** Return the sentences of a box's tooltip and accessible name. Of many spans, the serious ones are described. */
export function describeBox({ spans }: SpanBox, tick: number): string[] {
  if (spans.length <= MAX_NAMED) return spans.map((span) => describeSpan(span, tick));
  const isImportant = (span: Span) => KINDS[span.kind].rank > 0 || SERIOUS.has(answerAt(span, tick).result);
  const atCursor = spans.filter(({ from }) => from === tick);
  const important = spans.filter(isImportant).slice(0, MAX_NAMED);
  const chosen = new Set([...atCursor, ...important, ...spans.slice(0, MAX_NAMED)]);
  const described = [...chosen].slice(0, MAX_NAMED).sort(byStart);
  const rest = `And ${spans.length - MAX_NAMED} more, up to tick ${spans.at(-1)!.from}.`;
  return [...described.map((span) => describeSpan(span, tick)), rest];
}
