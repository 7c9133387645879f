/**
 * Places the spans of one lane in rows, so that no bars or labels overlap, however many spans there are.
 *
 * 1. A bar reaches from the first tick of its span to the last. It is never shortened to make room.
 * 2. A label is inside its bar if it fits there. Otherwise it follows the bar, and keeps clear of the next bar. At the
 *    end of the lane, it may precede the bar.
 * 3. A span goes into the first row with room for it. If there is none, it is merged with the last box of a row, as in
 *    "5 faults". A merged bar reaches from the first start to the last end.
 * 4. Each box gets the longest label that fits.
 *
 * The time is linear in the number of spans, and the result does not depend on the cursor.
 */
import { groupBy } from "../../run/attributes";
import { MergedSpans } from "./spanLabels";
import type { Span, SpanLane } from "./spans";

/** One span, or several merged spans, at its place in the lane. All positions are in SVG units. */
export interface SpanBox {
  readonly spans: readonly Span[];
  readonly row: number;
  /** The positions of the first and the last tick, limited to the lane. An open span ends at the newest tick. */
  readonly left: number;
  readonly right: number;
  /** Whether the span has not ended at `right`. An arrowhead then follows the bar. */
  readonly goesOn: boolean;
  /** The position of the first suspicion of a crashed peer, or null if none is shown. */
  readonly suspicion: number | null;
  /** The label, or "" if the lane is too narrow for any. */
  readonly label: string;
  readonly side: "inside" | "after" | "before";
  readonly labelLeft: number;
  readonly labelWidth: number;
}

export interface LaneLayout {
  readonly rowCount: number;
  /** The boxes, sorted by their start. */
  readonly boxes: readonly SpanBox[];
}

export interface LaneFrame {
  /** The positions of the lane's ends. */
  readonly left: number;
  readonly right: number;
  readonly xOf: (tick: number) => number;
  /** Returns the newest tick. It is called only for open spans, so that other lanes are not laid out in each tick. */
  readonly getLiveTick: () => number;
  /** Returns the width of a label, including its sign and padding. */
  readonly widthOf: (label: string) => number;
  /** A text that begins each label. */
  readonly prefix: string;
}

// These sizes are in SVG units.
export const ARROW_WIDTH = 6;
export const SUSPICION_WIDTH = 8;
const MIN_BAR_WIDTH = 3;
/** The space between a label outside its bar and any other box. It shows which bar the label belongs to. */
const CLEARANCE = 10;
/** If more faults of one kind are in sight, as under churn, they share a row. A few picked names would mislead. */
const MAX_SEPARATE_FAULTS = 12;

type Label = Pick<SpanBox, "label" | "side" | "labelLeft" | "labelWidth">;

/** A box whose label has not been chosen yet. */
class Bar extends MergedSpans {
  left = Infinity;
  right = -Infinity;
  goesOn = false;
  /** Whether the label is only a noun or the number of spans. This is the last resort in a narrow lane. */
  isTerse = false;
  private knownReach: number | undefined;
  /** The value of `reach` when `isFreeAt` last measured it. Spans may have been added since. */
  private earlierReach = -Infinity;

  constructor(private readonly frame: LaneFrame) {
    super();
  }

  override add(span: Span): void {
    super.add(span);
    const { left, right, xOf, getLiveTick } = this.frame;
    const end = xOf(span.to ?? getLiveTick());
    this.left = Math.min(this.left, Math.max(left, xOf(span.from)));
    this.right = Math.max(this.right, Math.min(right, end), this.left + MIN_BAR_WIDTH);
    this.goesOn ||= span.to === null || end > right;
    this.knownReach = undefined;
  }

  override listLabels(): readonly string[] {
    if (!this.isTerse) return super.listLabels();
    const { spans, noun } = this;
    return spans.length > 1 ? [`×${spans.length}`] : [noun ?? spans[0]!.kind];
  }

  /** The right end of the drawing, including the arrowhead. */
  get tip(): number {
    return this.goesOn ? this.right + ARROW_WIDTH : this.right;
  }

  /** The position from which the row is free, if the box has its shortest label. */
  get reach(): number {
    this.knownReach ??= this.findInside() ? this.tip : this.tip + this.shortestWidth + CLEARANCE;
    return this.knownReach;
  }

  /** Return whether another bar can begin at the position `x` of the same row. */
  isFreeAt(x: number): boolean {
    // Measuring the label after each of thousands of spans would be slow, and merging a few more does no harm.
    const isCrowded = this.spans.length > MAX_SEPARATE_FAULTS;
    if (x < this.tip || (isCrowded && x < this.earlierReach)) return false;
    this.earlierReach = this.reach;
    return this.reach <= x;
  }

  get suspicion(): number | null {
    const { suspectedAt } = this.spans[0]!;
    if (this.spans.length > 1 || suspectedAt === undefined) return null;
    const x = this.frame.xOf(suspectedAt);
    const isInSight = this.left <= x && x <= this.right;
    if (!isInSight || this.right - this.left < SUSPICION_WIDTH) return null;
    return Math.max(this.left + SUSPICION_WIDTH / 2, Math.min(x, this.right - SUSPICION_WIDTH / 2));
  }

  private get shortestWidth(): number {
    const { widthOf, prefix } = this.frame;
    return Math.min(...this.listLabels().map((label) => widthOf(prefix + label)));
  }

  /** Return the best label that fits into the bar, or beside it between the positions `from` and `to`. */
  findLabel(from: number, to: number): Label | undefined {
    return this.findInside() ?? this.findBetween("after", this.tip, to) ?? this.findBetween("before", from, this.left);
  }

  private findInside(): Label | undefined {
    const { left, right, suspicion } = this;
    if (suspicion === null) return this.findBetween("inside", left, right);
    return (
      this.findBetween("inside", suspicion + SUSPICION_WIDTH / 2, right) ??
      this.findBetween("inside", left, suspicion - SUSPICION_WIDTH / 2)
    );
  }

  private findBetween(side: Label["side"], from: number, to: number): Label | undefined {
    const { widthOf, prefix } = this.frame;
    // Rounding must not take away the room that `reach` has reserved.
    const room = to - from + 1e-6;
    for (const words of this.listLabels()) {
      const label = prefix + words;
      const labelWidth = widthOf(label);
      if (labelWidth <= room) return { label, side, labelLeft: side === "before" ? to - labelWidth : from, labelWidth };
    }
    return undefined;
  }
}

/** Return the bar that takes a span for which no row has room. Faults of one kind stay together, such as crashes. */
function chooseBarToJoin(rows: readonly Bar[][], { noun }: Span): Bar {
  const lastBars = rows.map((row) => row.at(-1)!);
  const alike = lastBars.findLast((bar) => bar.noun === noun);
  return alike ?? lastBars.reduce((earliest, bar) => (bar.right <= earliest.right ? bar : earliest));
}

function fillRows(spans: readonly Span[], frame: LaneFrame, maxRows: number): Bar[][] {
  const { xOf } = frame;
  const visible = spans.filter(({ from, to }) => xOf(from) <= frame.right && (to === null || xOf(to) >= frame.left));
  const byNoun = groupBy(visible, ({ noun }) => noun);
  const rows: Bar[][] = [];
  for (const span of visible) {
    const left = xOf(span.from);
    const isCrowded = byNoun.get(span.noun)!.length > MAX_SEPARATE_FAULTS;
    const sharedRow = isCrowded ? rows.find((row) => row.at(-1)!.noun === span.noun) : undefined;
    const usableRows = sharedRow ? [sharedRow] : rows;
    const freeRow = usableRows.find((row) => row.at(-1)!.isFreeAt(left));
    if (!freeRow && (sharedRow || rows.length === maxRows)) {
      chooseBarToJoin(usableRows, span).add(span);
      continue;
    }
    const bar = new Bar(frame);
    bar.add(span);
    if (freeRow) freeRow.push(bar);
    else rows.push([bar]);
  }
  return rows;
}

/** Return the leftmost position for a label that precedes the bar at `index`. */
function roomBefore(row: readonly Bar[], index: number, frame: LaneFrame): number {
  const previous = row[index - 1];
  return previous ? Math.max(previous.reach, previous.tip + CLEARANCE) : frame.left;
}

/** Merge the last bars of `row` until the last label has room before the end of the lane. */
function mergeAtEnd(row: Bar[], frame: LaneFrame): void {
  while (row.length > 1 && !row.at(-1)!.findLabel(roomBefore(row, row.length - 1, frame), frame.right)) {
    for (const span of row.pop()!.spans) row.at(-1)!.add(span);
  }
}

function labelRow(bars: Bar[], row: number, frame: LaneFrame): SpanBox[] {
  mergeAtEnd(bars, frame);
  const boxes: SpanBox[] = [];
  let limit = frame.right;
  for (let index = bars.length - 1; index >= 0; index--) {
    const bar = bars[index]!;
    const { spans, left, right, goesOn, suspicion } = bar;
    const noLabel: Label = { label: "", side: "inside", labelLeft: left, labelWidth: 0 };
    const from = roomBefore(bars, index, frame);
    bar.isTerse = !bar.findLabel(from, limit);
    const label = bar.findLabel(from, limit) ?? noLabel;
    boxes.push({ spans, row, left, right, goesOn, suspicion, ...label });
    limit = Math.min(left, label.labelLeft) - CLEARANCE;
  }
  return boxes;
}

/** Lay out those `spans` that are in view, in at most `maxRows` rows. `spans` must be sorted by their start. */
export function layoutSpans(spans: readonly Span[], frame: LaneFrame, maxRows = 1): LaneLayout {
  const rows = fillRows(spans, frame, maxRows);
  const boxes = rows.flatMap((bars, row) => labelRow(bars, row, frame));
  return { rowCount: Math.max(1, rows.length), boxes: boxes.sort((a, b) => a.left - b.left || a.row - b.row) };
}

/**
 * Lay out several lanes in at most `maxRows` rows together. Each lane gets at least one row.
 *
 * If the lanes need more rows, the highest lane gives one up. Of equally high lanes, the first does.
 */
export function shareRows(
  lanes: readonly SpanLane[],
  frameOf: (lane: SpanLane) => LaneFrame,
  maxRows: number,
): LaneLayout[] {
  const layouts = lanes.map((lane) => layoutSpans(lane.spans, frameOf(lane), maxRows - lanes.length + 1));
  const counts = layouts.map(({ rowCount }) => rowCount);
  for (let excess = counts.reduce((sum, count) => sum + count, 0) - maxRows; excess > 0; excess--) {
    counts[counts.indexOf(Math.max(...counts))]!--;
  }
  return lanes.map((lane, i) =>
    counts[i] === layouts[i]!.rowCount ? layouts[i]! : layoutSpans(lane.spans, frameOf(lane), counts[i]),
  );
}
