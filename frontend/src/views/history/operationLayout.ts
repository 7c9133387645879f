/**
 * Computes the layout of the diagram of a key's operations. Time runs to the right, and each coordinator has a lane.
 *
 * The time axis is not to scale, because only the order of events matters. Ticks are made as wide as the labels of the
 * bars need, and long gaps are compressed. The axis is defined by edges: edge n is the boundary just before tick n,
 * where snapshot n is taken.
 */
import { answerOf, meaningOf, endingOf, OUTCOME_WORDS } from "../../run/operations";
import { type Disturbance, type OperationView } from "../../wire";

// --- time axis ---

/** A time axis. The tick boundary `edges[i]` is drawn at `places[i]` pixels. Both lists are in ascending order. */
export interface EdgeAxis {
  readonly edges: readonly number[];
  readonly places: readonly number[];
}

/** Requires the tick boundaries `from` and `to` to be at least `room` pixels apart. */
export interface AxisConstraint {
  readonly from: number;
  readonly to: number;
  readonly room: number;
}

/** Return the width in pixels of a period without events. It grows logarithmically with the number of ticks. */
const gapWidth = (ticks: number): number => 6 + 7 * Math.log2(1 + ticks);
/** The factor by which gaps shrink if the axis would otherwise need scrolling. */
const MIN_GAP_FACTOR = 0.4;
/** The largest factor by which the axis is stretched to fill the available width. */
const MAX_GAP_FACTOR = 2.5;

/** Return a time axis that satisfies all `constraints`, and whose length is close to `width` pixels if possible. */
export function layoutAxis(constraints: readonly AxisConstraint[], width: number, scale = 1): EdgeAxis {
  const edges = [...new Set(constraints.flatMap(({ from, to }) => [from, to]))].sort((a, b) => a - b);
  const ending = new Map<number, AxisConstraint[]>(edges.map((edge) => [edge, []]));
  for (const constraint of constraints) ending.get(constraint.to)!.push(constraint);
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

/** Return the length of the axis in pixels. */
export const axisLength = ({ places }: EdgeAxis): number => places.at(-1) ?? 0;
/** Return the x position in pixels of the boundary before tick `edge`, interpolated if the axis does not list it. */
export const placeOf = ({ edges, places }: EdgeAxis, edge: number): number => interpolate(edges, places, edge);
/** Return the tick boundary that is nearest to the x position `place`, in pixels. */
export const edgeAt = ({ edges, places }: EdgeAxis, place: number): number =>
  Math.round(interpolate(places, edges, place));

/** Map `value` from the ascending list `from` to the list `to` by linear interpolation, clamped at both ends. */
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

/** The bar of one operation. `from` and `to` are x positions in pixels. */
export interface OperationBar {
  readonly operation: OperationView;
  readonly text: string;
  /** The index of the bar's row in the whole diagram, not within its lane. */
  readonly row: number;
  readonly from: number;
  readonly to: number;
  /** Whether the operation has no answer, so that it may take effect after the end of its bar. */
  readonly open: boolean;
  /** The operation's number in the linearization, starting at 1, or null if it is not part of the linearization. */
  readonly number: number | null;
  /** The x position at which that number is drawn, where the operation takes effect. */
  readonly point: number;
}

export interface PeerLane {
  /** The peer that coordinates the operations in this lane. */
  readonly peer: number;
  readonly row: number;
  /** The number of rows in the lane. Operations that overlap get separate rows. */
  readonly rows: number;
}

/** The value that a single copy would hold between two x positions. It is null while the key does not exist. */
export interface CopyValue {
  readonly value: string | null;
  readonly from: number;
  readonly to: number;
}

export interface OperationScene {
  readonly axis: EdgeAxis;
  readonly lanes: readonly PeerLane[];
  /** All bars, sorted by the tick in which their operation started. */
  readonly bars: readonly OperationBar[];
  /** The bars that are part of the linearization, in that order. */
  readonly order: readonly OperationBar[];
}

/** The width of a letter, in pixels. */
export const LETTER = 7.8;
/** The padding of a bar's label, and the minimum width of a bar, in pixels. */
const [LABEL_PADDING, MIN_BAR] = [14, 18];
/** Longer labels are truncated. */
const MAX_LETTERS = 28;
/** The preferred distance between two numbers of the linearization, in pixels. */
const NUMBER_GAP = 16;

/**
 * Return the time axis, lanes and bars for the operations on one key.
 *
 * @param operations The operations, sorted by their start.
 * @param order Transaction numbers in the order of the linearization.
 * @param end The number of ticks computed. Bars of running operations end there.
 * @param width The available width in pixels.
 * @param zoom The factor for the widths of bars. At 1, every label fits.
 * @param scale The factor for all sizes.
 * @param first Transaction numbers of the operations whose lanes go on top.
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
  const drafts = operations.map((operation) => ({
    operation,
    text: truncate(operationLabel(operation), MAX_LETTERS),
    until: operation.ended === null ? end : operation.ended + 1,
    open: operation.outcome !== "success" && operation.outcome !== "failure",
  }));
  const constraints = drafts.map(({ operation, text, until }) => {
    const room = scale * Math.max(MIN_BAR, zoom * (LABEL_PADDING + LETTER * text.length));
    return { from: operation.started, to: until, room };
  });
  const axis = layoutAxis([...constraints, { from: end, to: end, room: 0 }], width, scale * Math.min(1, zoom));
  const shapes = drafts.map(({ until, ...draft }) => ({
    ...draft,
    from: placeOf(axis, draft.operation.started),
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
 * Return the x position at which each operation in `order` takes effect, near the middle of its possible interval.
 *
 * A point is never before the start of an earlier operation, nor after the end of a later operation that has an answer.
 * Points are at least `apart` pixels apart where possible.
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

/**
 * Return the values that a single copy would hold if the writes were applied in `order`, up to the x position `end`.
 *
 * A workload's operations are skipped, because only the workload's model defines their effect.
 */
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

/** Shorten `text` to `letters` characters, ending with "…". If it must be cut to fewer than 3, return "". */
export const truncate = (text: string, letters: number): string =>
  text.length <= letters ? text : letters < 3 ? "" : `${text.slice(0, letters - 1)}…`;

/** Return the label of an operation's bar: its kind and value, and the outcome if it did not succeed. */
export function operationLabel(operation: OperationView): string {
  const { kind, operands = [], value, outcome } = operation;
  const { stores, needs_key, compares } = meaningOf(operation);
  const request = [kind, ...operands, ...(stores ? [value ?? ""] : [])].join(" ");
  if (outcome === "success") return answerOf(operation) === null ? request : `${request} → ${value}`;
  if (outcome === "failure")
    return `${request}: ${compares ? OUTCOME_WORDS.failure.label : needs_key ? "no such key" : "exists"}`;
  return outcome === null ? `${request} …` : `${request}: ${OUTCOME_WORDS[endingOf(operation)].label}`;
}

/** Describe an operation's position in the linearization, or if `wrong` is true, that it is part of a contradiction. */
export const describeOrder = ({ number }: OperationBar, wrong: boolean): string =>
  wrong ? "part of the contradiction" : number === null ? "not in the order" : `number ${number} in the order`;

/** Describe the coordinator and the ticks of an operation. */
export function describeTicks({ coordinator, started, ended }: OperationView): string {
  return `via peer ${coordinator}, ${ended === null ? `from tick ${started} on` : `ticks ${started} to ${ended}`}`;
}

/** Maximum number of operations in the diagram. */
export const MAX_OPERATIONS = 1000;

/**
 * Return at most `MAX_OPERATIONS` operations around the index `at`.
 *
 * The window moves in large steps, so that the diagram does not change with every move of the cursor.
 */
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

/** Return the axis labels for the ticks in which operations start or end. Labels that would overlap are omitted. */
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

// --- faults and outages, drawn as bands above and behind the lanes ---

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
  /** The number of bands that did not fit into `MAX_BAND_ROWS` rows. */
  readonly more: number;
}

/** Maximum number of rows of bands. */
const MAX_BAND_ROWS = 4;

/** Return a horizontal band for each fault or outage, in rows such that neither bands nor labels overlap. */
export function layoutBands(disturbances: readonly Disturbance[], axis: EdgeAxis, end: number, scale = 1): Bands {
  const ends: number[] = [];
  const shown: DisturbanceBand[] = [];
  let more = 0;
  for (const disturbance of disturbances) {
    const { says, title, since, until } = disturbance;
    const [from, to] = [placeOf(axis, since), placeOf(axis, until ?? end)];
    if (to <= from) continue;
    const labelWidth = (text: string) => scale * (BAND_ICON + LETTER * text.length);
    const text = labelWidth(says) <= to - from ? says : title;
    const free = ends.findIndex((last) => last <= from);
    const row = free < 0 ? ends.length : free;
    if (row < MAX_BAND_ROWS) {
      ends[row] = Math.max(to, from + labelWidth(text));
      shown.push({ disturbance, text, row, from, to });
    } else more++;
  }
  return { shown, rows: ends.length, more };
}
/** Width of the icon before the label, in pixels. */
const BAND_ICON = 20;
