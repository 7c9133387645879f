/** The data of the timeline. A span is a named range of ticks, such as a test or a fault, and a lane groups spans. */

/**
 * How a span stands at the cursor. "ahead" has not begun, "open" has no answer yet, and "plain" needs none.
 *
 * A fault that has begun is "active" or "over".
 */
export type SpanResult = "bad" | "doubtful" | "open" | "active" | "over" | "ahead" | "good" | "plain";

/** The signs that show a result without colour. */
export const SIGNS: Readonly<Record<SpanResult, string>> = {
  bad: "✕",
  doubtful: "!",
  open: "…",
  active: "",
  over: "",
  ahead: "",
  good: "✓",
  plain: "",
};

export type SpanKind = "test" | "operation" | "fault" | "yours" | "role" | "leader" | "note" | "problem";

export interface SpanAnswer {
  /** The first tick at which this answer is shown. */
  readonly since: number;
  readonly result: SpanResult;
  /** A sentence, or "" if the title says everything. */
  readonly text: string;
}

export interface Span {
  readonly kind: SpanKind;
  readonly from: number;
  /** The last tick, or null if the span has not ended. */
  readonly to: number | null;
  /** The possible labels, the longest first. There is at least one. */
  readonly labels: readonly string[];
  /** The full name, as a sentence. */
  readonly title: string;
  /** The number of things that the span stands for, such as the operations of a batch. */
  readonly count: number;
  /** The answers in order of time. Before the first one, the span is "ahead". */
  readonly answers: readonly SpanAnswer[];
  /** For a fault, its kind in a word, such as "crash" or "split". */
  readonly noun?: string;
  /** For a crash, the tick in which the peer was first suspected. */
  readonly suspectedAt?: number | undefined;
}

export interface SpanLane {
  readonly name: string;
  /** The text beside the lane, if `name` is too long for that. */
  readonly shortName?: string;
  /** The spans, sorted by their first tick. */
  readonly spans: readonly Span[];
  /** For a lane of faults, who has made them. "scenario" includes the course's tests. */
  readonly faultsOf?: "scenario" | "user";
}

const AHEAD: SpanAnswer = { since: 0, result: "ahead", text: "" };
const WORST_FIRST: readonly SpanResult[] = ["bad", "doubtful", "open", "active", "over", "ahead", "plain", "good"];

export const byStart = (a: Span, b: Span): number => a.from - b.from;

export const answerAt = ({ answers }: Span, tick: number): SpanAnswer =>
  answers.findLast(({ since }) => since <= tick) ?? AHEAD;

/** Return the result that `spans` show together at `tick`. A success never hides a failure or a missing answer. */
export function resultAt(spans: readonly Span[], tick: number): SpanResult {
  const results = new Set<SpanResult>();
  for (const span of spans) results.add(answerAt(span, tick).result);
  const worst = WORST_FIRST.find((result) => results.has(result))!;
  return worst === "ahead" && results.size > 1 ? "open" : worst;
}

/** Describe a span in full, as in "Tick 150 to 174: Test 1: Read a key. Passed." */
export function describeSpan(span: Span, tick: number): string {
  const { from, to, title } = span;
  let ticks = `Tick ${from} to ${to}`;
  if (to === null) ticks = `From tick ${from}`;
  if (to === from) ticks = `Tick ${from}`;
  return `${ticks}: ${title} ${answerAt(span, tick).text}`.trim();
}

/** Return at most `maxCount` lanes. If there are more, the last lanes without faults are combined into one. */
export function foldLanes(lanes: readonly SpanLane[], maxCount: number): readonly SpanLane[] {
  const excess = lanes.length - maxCount;
  if (excess <= 0) return lanes;
  const folded = lanes.filter(({ faultsOf }) => !faultsOf).slice(-excess - 1);
  const name = folded.map((lane) => lane.name).join(", ");
  const combined = { name, shortName: "Other", spans: folded.flatMap(({ spans }) => spans).sort(byStart) };
  return lanes.map((lane) => (lane === folded[0] ? combined : lane)).filter((lane) => !folded.includes(lane));
}

/** Return the tick to which a click on merged `spans` goes. Repeated clicks visit each of them. */
export function findNextStart(spans: readonly Span[], tick: number): number {
  const first = spans[0]!.from;
  if (!spans.some(({ from }) => from === tick)) return first;
  return spans.find(({ from }) => from > tick)?.from ?? first;
}
