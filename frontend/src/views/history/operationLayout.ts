/**
 * Layout of the history of a key: time from left to right, one lane per coordinator.
 *
 * Time is not to scale: only the order matters. Ticks get the width that the labels of the bars need, and long gaps
 * are compressed.
 */
import { answerOf, meaningOf, endingOf, OUTCOME_WORDS } from "../../run/operations";
import { type Disturbance, type OperationView } from "../../wire";

// --- time axis: edge n is the boundary before tick n, and the position of snapshot n ---

/** Edges with their positions in pixels; both ascending. */
export interface EdgeAxis {
  readonly edges: readonly number[];
  readonly places: readonly number[];
}

/** Minimum distance `room` between two edges, in pixels. */
export interface AxisConstraint {
  readonly from: number;
  readonly to: number;
  readonly room: number;
}

/** Width of a gap without events: logarithmic in its ticks. */
const gapWidth = (ticks: number): number => 6 + 7 * Math.log2(1 + ticks);
/** Limits by which gaps shrink to avoid scrolling, and grow to fill the width. */
const MIN_GAP_FACTOR = 0.4;
const MAX_GAP_FACTOR = 2.5;

/** Return an axis that satisfies all `constraints`, as close to `width` as possible. */
export function layoutAxis(constraints: readonly AxisConstraint[], width: number, scale = 1): EdgeAxis {
  const edges = [...new Set(constraints.flatMap(({ from, to }) => [from, to]))].sort((a, b) => a - b);
  const ending = new Map<number, AxisConstraint[]>(edges.map((edge) => [edge, []]));
  for (const one of constraints) ending.get(one.to)!.push(one);
  const positionsFor = (share: number): number[] => {
    const places = new Map<number, number>();
    let [last, place] = [edges[0] ?? 0, 0];
    for (const edge of edges) {
      if (edge > last) place += share * scale * gapWidth(edge - last);
      for (const { from, room } of ending.get(edge)!) place = Math.max(place, (places.get(from) ?? place) + room);
      places.set(edge, place);
      last = edge;
    }
    return [...places.values()];
  };
  let places = positionsFor(1);
  if (places.at(-1)! > width) places = positionsFor(MIN_GAP_FACTOR);
  const factor = Math.max(1, Math.min(MAX_GAP_FACTOR, width / Math.max(1, places.at(-1) ?? 1)));
  return { edges, places: places.map((place) => place * factor) };
}

export const axisLength = ({ places }: EdgeAxis): number => places.at(-1) ?? 0;
/** Return the position of any edge, interpolated if necessary. */
export const placeOf = ({ edges, places }: EdgeAxis, edge: number): number => interpolate(edges, places, edge);
export const edgeAt = ({ edges, places }: EdgeAxis, place: number): number =>
  Math.round(interpolate(places, edges, place));

/** Piecewise linear interpolation. */
function interpolate(from: readonly number[], to: readonly number[], value: number): number {
  let [low, high] = [0, from.length - 1];
  if (high < 0 || value <= from[0]!) return to[0] ?? 0;
  if (value >= from[high]!) return to[high]!;
  while (high - low > 1) {
    const middle = (low + high) >> 1;
    if (from[middle]! <= value) low = middle;
    else high = middle;
  }
  const share = (value - from[low]!) / (from[high]! - from[low]!);
  return to[low]! + share * (to[high]! - to[low]!);
}

// --- operations: bars in lanes, and points of their linearization ---

export interface OperationBar {
  readonly operation: OperationView;
  readonly text: string;
  /** Row, counted over all lanes. */
  readonly row: number;
  readonly from: number;
  readonly to: number;
  /** Without an answer: it may take effect later than the bar ends. */
  readonly open: boolean;
  /** Number in the linearization, from 1; null: not part of it. `point`: its position. */
  readonly number: number | null;
  readonly point: number;
}

export interface PeerLane {
  /** The coordinator. */
  readonly peer: number;
  readonly row: number;
  /** Maximum number of concurrent operations. */
  readonly rows: number;
}

/** Value of a single copy in the order of the linearization; null: no such key. */
export interface CopyValue {
  readonly value: string | null;
  readonly from: number;
  readonly to: number;
}

export interface OperationScene {
  readonly axis: EdgeAxis;
  readonly lanes: readonly PeerLane[];
  /** In order of start. */
  readonly bars: readonly OperationBar[];
  /** The linearized ones, in their order. */
  readonly order: readonly OperationBar[];
}

/** Width of a letter, padding of a bar's label, and minimum width of a bar, in pixels. */
export const LETTER = 7.8;
const [LABEL_PADDING, MIN_BAR] = [14, 18];
/** Longer labels are truncated. */
const MAX_LETTERS = 28;
/** Distance between two numbers of the linearization, if there is room. */
const NUMBER_GAP = 16;

/**
 * Lay out the operations on one key, sorted by start, up to edge `end`.
 *
 * `zoom`: 1 leaves room for all labels. `scale`: factor of all sizes. `first`: operations whose lanes are on top.
 */
export function layoutOperations(
  operations: readonly OperationView[],
  order: readonly number[],
  end: number,
  width: number,
  zoom = 1,
  scale = 1,
  first: readonly number[] = [],
): OperationScene {
  const some = operations.map((operation) => ({
    operation,
    text: truncate(operationLabel(operation), MAX_LETTERS),
    until: operation.ended === null ? end : operation.ended + 1,
    open: operation.outcome !== "success" && operation.outcome !== "failure",
  }));
  const constraints = some.map(({ operation, text, until }) => {
    const room = scale * Math.max(MIN_BAR, zoom * (LABEL_PADDING + LETTER * text.length));
    return { from: operation.started, to: until, room };
  });
  const axis = layoutAxis([...constraints, { from: end, to: end, room: 0 }], width, scale * Math.min(1, zoom));
  const shapes = some.map(({ until, ...one }) => ({
    ...one,
    from: placeOf(axis, one.operation.started),
    to: placeOf(axis, until),
  }));
  const known = new Map(shapes.map((shape) => [shape.operation.transaction, shape]));
  const numbers = new Map(order.map((transaction, i) => [transaction, i + 1]));
  const ordered = order.flatMap((transaction) => known.get(transaction) ?? []);
  const places = pointsOf(ordered, axisLength(axis), NUMBER_GAP * scale);
  const points = new Map(ordered.map(({ operation }, i) => [operation.transaction, places[i]!]));
  const bars: OperationBar[] = [];
  const lanes: PeerLane[] = [];
  let row = 0;
  const above = first.flatMap((transaction) => known.get(transaction)?.operation.coordinator ?? []);
  const others = operations.map(({ coordinator }) => coordinator).sort((a, b) => a - b);
  for (const peer of new Set([...above, ...others])) {
    const ends: number[] = [];
    for (const shape of shapes.filter(({ operation }) => operation.coordinator === peer)) {
      const { transaction } = shape.operation;
      const point = points.get(transaction) ?? shape.from;
      const free = ends.findIndex((until) => until <= shape.from);
      const at = free < 0 ? ends.length : free;
      ends[at] = Math.max(shape.to, point);
      bars.push({ ...shape, row: row + at, number: numbers.get(transaction) ?? null, point });
    }
    lanes.push({ peer, row, rows: ends.length });
    row += ends.length;
  }
  bars.sort((a, b) => a.operation.started - b.operation.started || a.operation.transaction - b.operation.transaction);
  return {
    axis,
    lanes,
    bars,
    order: bars.filter(({ number }) => number !== null).sort((a, b) => a.number! - b.number!),
  };
}

/**
 * Return the points at which linearized operations take effect: in the middle of the possible interval.
 *
 * A point is not before the start of any earlier operation, nor after the end of any later one.
 */
function pointsOf(order: readonly Pick<OperationBar, "from" | "to" | "open">[], end: number, apart: number): number[] {
  const latest = order.map(() => end);
  for (let i = order.length - 1; i >= 0; i--) {
    const after = latest[i + 1] ?? end;
    latest[i] = order[i]!.open ? after : Math.min(after, order[i]!.to);
  }
  let [earliest, before] = [0, -Infinity];
  return order.map(({ from, to }, i) => {
    earliest = Math.max(earliest, from);
    const until = Math.min(latest[i]!, Math.max(to, earliest + apart));
    const point = Math.min(until, Math.max((earliest + until) / 2, before + apart));
    return (before = Math.max(before, earliest, point));
  });
}

/** Return the values of a single copy between the writes, up to `end`; only a workload's model would know its own. */
export function copyValues(order: readonly OperationBar[], end: number): CopyValue[] {
  const writes = order.filter(
    ({ operation }) => !operation.request && meaningOf(operation).writes && operation.outcome !== "failure",
  );
  return writes.map(({ operation, point }, i) => ({
    value: meaningOf(operation).deletes ? null : operation.value,
    from: point,
    to: Math.max(point, writes[i + 1]?.point ?? end),
  }));
}

// --- texts ---

/** Truncate a text. */
export const truncate = (text: string, letters: number): string =>
  text.length <= letters ? text : letters < 3 ? "" : `${text.slice(0, letters - 1)}…`;

/** Label of an operation: kind, value, and outcome if it is not a success. */
export function operationLabel(operation: OperationView): string {
  const { kind, operands = [], value, outcome } = operation;
  const { stores, needs_key, compares } = meaningOf(operation);
  const request = [kind, ...operands, ...(stores ? [value ?? ""] : [])].join(" ");
  if (outcome === "success") return answerOf(operation) === null ? request : `${request} → ${value}`;
  if (outcome === "failure")
    return `${request}: ${compares ? OUTCOME_WORDS.failure.label : needs_key ? "no such key" : "exists"}`;
  return outcome === null ? `${request} …` : `${request}: ${OUTCOME_WORDS[endingOf(operation)].label}`;
}

/** Describe the place of an operation in the linearization. `wrong`: it is part of a contradiction. */
export const describeOrder = ({ number }: OperationBar, wrong: boolean): string =>
  wrong ? "part of the contradiction" : number === null ? "not in the order" : `number ${number} in the order`;

/** Describe the coordinator and the ticks of an operation. */
export function describeTicks({ coordinator, started, ended }: OperationView): string {
  return `via peer ${coordinator}, ${ended === null ? `from tick ${started} on` : `ticks ${started} to ${ended}`}`;
}

/** Maximum number of operations in the diagram. */
export const MAX_OPERATIONS = 1000;

/** Return up to `MAX_OPERATIONS` around index `at`. The range changes in large steps, so that the diagram is stable. */
export function operationsAround(operations: readonly OperationView[], at: number): readonly OperationView[] {
  const first = Math.floor(Math.max(0, at - MAX_OPERATIONS / 4) / (MAX_OPERATIONS / 2)) * (MAX_OPERATIONS / 2);
  return operations.length > MAX_OPERATIONS ? operations.slice(first, first + MAX_OPERATIONS) : operations;
}

// --- labels of the time axis ---

export interface TickLabel {
  readonly tick: number;
  readonly place: number;
  readonly anchor: "start" | "end";
}

/** Return labels for the starts and ends of operations, as far as they do not overlap. */
export function labelsOf(bars: readonly OperationBar[], scale = 1): TickLabel[] {
  const taken: (readonly [number, number])[] = [];
  const labels: TickLabel[] = [];
  const add = (tick: number, place: number, anchor: "start" | "end") => {
    const width = scale * (6 + LETTER * String(tick).length);
    const [from, to] = anchor === "start" ? [place, place + width] : [place - width, place];
    if (taken.some(([a, b]) => from < b && a < to)) return;
    taken.push([from, to]);
    labels.push({ tick, place, anchor });
  };
  for (const { operation, from } of bars) add(operation.started, from, "start");
  for (const { operation, to } of bars) if (operation.ended !== null) add(operation.ended, to, "end");
  return labels;
}

// --- disturbances: bands above and behind the lanes ---

export interface DisturbanceBand {
  readonly disturbance: Disturbance;
  readonly text: string;
  readonly row: number;
  readonly from: number;
  readonly to: number;
}

export interface Bands {
  readonly shown: readonly DisturbanceBand[];
  readonly rows: number;
  /** Number of hidden bands. */
  readonly more: number;
}

/** Maximum number of rows of bands. */
const MAX_BAND_ROWS = 4;

/** Place the bands so that their labels, which may be longer, do not overlap. */
export function layoutBands(disturbances: readonly Disturbance[], axis: EdgeAxis, end: number, scale = 1): Bands {
  const ends: number[] = [];
  const shown: DisturbanceBand[] = [];
  let more = 0;
  for (const disturbance of disturbances) {
    const { says, title, since, until } = disturbance;
    const [from, to] = [placeOf(axis, since), placeOf(axis, until ?? end)];
    if (to <= from) continue;
    const roomFor = (text: string) => scale * (BAND_ICON + LETTER * text.length);
    const text = roomFor(says) <= to - from ? says : title;
    const free = ends.findIndex((last) => last <= from);
    const row = free < 0 ? ends.length : free;
    if (row < MAX_BAND_ROWS) {
      ends[row] = Math.max(to, from + roomFor(text));
      shown.push({ disturbance, text, row, from, to });
    } else more++;
  }
  return { shown, rows: ends.length, more };
}
/** Width of the icon before the label, in pixels. */
const BAND_ICON = 20;
