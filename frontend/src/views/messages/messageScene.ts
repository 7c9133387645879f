/**
 * Computes the positions of the messages and operations in the space-time diagram, and finds the element at a point.
 */
import { requestOf } from "../../run/operations";
import type { Judged } from "../../run/results";
import { type MessageFate, fateOf, HELD, isCopy, isGossip, sentIn, type MessageRole, roleOf } from "../../run/messages";
import { whyMessage, whyOperation, whyRemoved, whySuspected } from "../../run/questions";
import type {
  MessageWindow,
  MembershipChange,
  NodeInfo,
  OperationView,
  MessageRef,
  ExplanationStep,
  Explanation,
} from "../../wire";
import {
  type Axis,
  edgeOf,
  type LaneLayout,
  middleOf,
  peersAt,
  rowAt,
  rowsOf,
  type TickRange,
  tickAt,
  yOf,
} from "./messageLayout";
import { describeRow, type PeerInterval, type TooltipText } from "./messageTexts";

// --- messages as slanted lines ---

/** The line that represents one message, from its sending at (`x1`, `y1`) to its end at (`x2`, `y2`). */
export interface MessageLine {
  readonly id: string;
  /** The index of the message in the `MessageWindow`, or -1 if the line was built from a step of an explanation. */
  readonly row: number;
  readonly role: MessageRole;
  readonly fate: MessageFate;
  /** Whether a fault has delayed the message. */
  readonly isLate: boolean;
  /** Whether the message is an extra copy that a fault has created. */
  readonly isDuplicate: boolean;
  readonly x1: number;
  readonly y1: number;
  readonly x2: number;
  readonly y2: number;
}

/**
 * Return a line for each message whose sender and receiver have lanes. Lost, cut and still held messages end halfway.
 */
export function linesOf(
  messages: MessageWindow,
  lanes: LaneLayout,
  axis: Axis,
  node: NodeInfo | null = null,
): MessageLine[] {
  const lines: MessageLine[] = [];
  for (let row = 0; row < messages.ids.length; row++) {
    const y1 = yOf(lanes, messages.sources[row]!);
    const target = yOf(lanes, messages.targets[row]!);
    if (y1 === undefined || target === undefined) continue;
    const id = messages.ids[row]!;
    const arrival = messages.arrivals[row]!;
    const fate = fateOf(messages.fates[row]!, arrival);
    const sent = sentIn(id);
    const x1 = middleOf(axis, sent);
    const arrivalX = middleOf(axis, arrival ?? sent + 1);
    const share = fate === "arrives" ? 1 : 0.5;
    lines.push({
      id,
      row,
      role: roleOf(messages.kinds[row]!, node, isGossip(id)),
      fate,
      isLate: messages.fates[row] === HELD,
      isDuplicate: isCopy(id),
      x1,
      y1,
      x2: x1 + (arrivalX - x1) * share,
      y2: y1 + (target - y1) * share,
    });
  }
  return lines;
}

/** Return the line nearest to a point, or null if none is within `reach` pixels. In a tie, the later line wins. */
export function lineAt(lines: readonly MessageLine[], x: number, y: number, reach = 6): MessageLine | null {
  let best: MessageLine | null = null;
  let closest = reach;
  for (const line of lines) {
    const distance = distanceTo(line, x, y);
    if (distance <= closest) [closest, best] = [distance, line];
  }
  return best;
}

function distanceTo({ x1, y1, x2, y2 }: MessageLine, x: number, y: number): number {
  const [dx, dy] = [x2 - x1, y2 - y1];
  const square = dx * dx + dy * dy;
  const t = square ? Math.max(0, Math.min(1, ((x - x1) * dx + (y - y1) * dy) / square)) : 0;
  return Math.hypot(x1 + t * dx - x, y1 + t * dy - y);
}

export type ArrowDirection = "before" | "after" | "above" | "below";

/**
 * Return the message that an arrow key selects after `from`, or null if there is none in that direction.
 *
 * "before" and "after" follow the order of sending, and within a tick go from top to bottom. "above" and "below" go to
 * the nearest lane that has a message. If `from` is null, the first or last message is returned.
 */
export function nextMessageLine(
  lines: readonly MessageLine[],
  from: MessageLine | null,
  direction: ArrowDirection,
): MessageLine | null {
  const order = [...lines].sort((a, b) => a.x1 - b.x1 || a.y1 - b.y1 || a.row - b.row);
  if (!from) return (direction === "before" || direction === "above" ? order.at(-1) : order[0]) ?? null;
  const at = order.findIndex((line) => line.id === from.id);
  if (direction === "before" || direction === "after") return order[at + (direction === "after" ? 1 : -1)] ?? null;
  const down = direction === "below";
  let best: MessageLine | null = null;
  const rank = (line: MessageLine) => [Math.abs(line.y1 - from.y1), Math.abs(line.x1 - from.x1)] as const;
  for (const line of order) {
    if (down ? line.y1 <= from.y1 : line.y1 >= from.y1) continue;
    const [lane, time] = rank(line);
    if (!best || lane < rank(best)[0] || (lane === rank(best)[0] && time < rank(best)[1])) best = line;
  }
  return best;
}

// --- messages of an explanation ---

/** The steps of a "Why?" explanation, with the ids of the messages and the peers that they mention. */
export interface ExplainedMessages {
  readonly steps: readonly ExplanationStep[];
  readonly ids: ReadonlySet<string>;
  readonly peers: ReadonlySet<number>;
}

/** Collect the messages and peers that the steps of an explanation mention. */
export function explainedMessages({ steps }: Explanation): ExplainedMessages {
  const messages = steps.flatMap((step) => step.messages);
  return {
    steps,
    ids: new Set(messages.map(({ id }) => id)),
    peers: new Set([
      ...steps.flatMap(({ peers }) => peers),
      ...messages.flatMap(({ source, target }) => [source, target]),
    ]),
  };
}

/**
 * Return the lines for the messages of an explanation.
 *
 * A message that is missing from `lines`, for example because the filter hides it, gets a line built from its step.
 */
export function linesOfExplanation(
  slice: ExplainedMessages,
  lines: readonly MessageLine[],
  lanes: LaneLayout,
  axis: Axis,
): MessageLine[] {
  const shown = lines.filter((line) => slice.ids.has(line.id));
  const known = new Set(shown.map((line) => line.id));
  for (const { part, messages } of slice.steps) {
    for (const message of messages) {
      const [y1, y2] = [yOf(lanes, message.source), yOf(lanes, message.target)];
      if (known.has(message.id) || y1 === undefined || y2 === undefined) continue;
      known.add(message.id);
      shown.push(lineOfStep(message, part === "missing", y1, y2, axis));
    }
  }
  return shown;
}

function lineOfStep({ id }: MessageRef, missing: boolean, y1: number, y2: number, axis: Axis): MessageLine {
  const sent = sentIn(id);
  const x1 = middleOf(axis, sent);
  const share = missing ? 0.5 : 1;
  return {
    id,
    row: -1,
    role: isGossip(id) ? "gossip" : "query",
    fate: missing ? "lost" : "arrives",
    isLate: false,
    isDuplicate: false,
    x1,
    y1,
    x2: x1 + (middleOf(axis, sent + 1) - x1) * share,
    y2: y1 + (y2 - y1) * share,
  };
}

// --- operations, on the lanes of their coordinators ---

/** One bar in the diagram. It represents `count` operations with the same coordinator, kind, ticks and result. */
export interface OperationSpan {
  /** "wrong" for a wrong answer, "expected" for a failure that the course's test requires, and otherwise null. */
  readonly judgement: keyof Judged | null;
  readonly operation: OperationView;
  readonly count: number;
  readonly x1: number;
  readonly x2: number;
  readonly y: number;
}

/** Return the bars for the operations in the visible ticks. Running operations extend to `computedTicks`. */
export function barsOf(
  operations: readonly OperationView[],
  lanes: LaneLayout,
  axis: Axis,
  computedTicks: number,
  judged?: Judged,
): OperationSpan[] {
  const alike = new Map<string, OperationSpan>();
  for (const operation of operations) {
    const { coordinator, kind, started, ended, outcome } = operation;
    const y = yOf(lanes, coordinator);
    if (y === undefined || !overlapsRange(operation, axis.span, computedTicks)) continue;
    const judgement =
      (["wrong", "expected"] as const).find((name) => judged?.[name].has(operation.transaction)) ?? null;
    const name = [coordinator, kind, started, ended, outcome, judgement].join();
    const x2 = ended === null ? edgeOf(axis, computedTicks) : middleOf(axis, ended);
    const known = alike.get(name) ?? { operation, judgement, count: 0, x1: middleOf(axis, started), x2, y };
    alike.set(name, { ...known, count: known.count + 1 });
  }
  return [...alike.values()];
}

const overlapsRange = ({ started, ended }: OperationView, span: TickRange, computedTicks: number): boolean =>
  started < span.until && (ended ?? computedTicks) >= span.first;

/** Return the bar within `reach` pixels of a point, or null. If there are several, return the shortest. */
export function barAt(bars: readonly OperationSpan[], x: number, y: number, reach = 6): OperationSpan | null {
  const hit = bars.filter((bar) => Math.abs(bar.y - y) <= reach && x >= bar.x1 - reach && x <= bar.x2 + reach);
  return hit.sort((a, b) => a.x2 - a.x1 - (b.x2 - b.x1))[0] ?? null;
}

// --- message counts, which replace the lines when peers share lanes ---

/** The number of messages that the peers of one row sent in one tick. */
export interface Cell {
  readonly row: number;
  readonly tick: number;
  readonly sent: number;
  /** How many of the `sent` messages are gossip. */
  readonly gossip: number;
  readonly lost: number;
}

/** Count the messages by tick and by the sender's row. If `messages` is only a sample, the counts are estimates. */
export function cellsOf(messages: MessageWindow, lanes: LaneLayout): Cell[] {
  const rows = rowsOf(lanes);
  const cells = new Map<number, { sent: number; gossip: number; lost: number }>();
  messages.ids.forEach((id, i) => {
    const row = lanes.places.get(messages.sources[i]!);
    if (row === undefined) return;
    const at = sentIn(id) * rows + row;
    const cell = cells.get(at) ?? { sent: 0, gossip: 0, lost: 0 };
    const fate = fateOf(messages.fates[i]!, messages.arrivals[i]!);
    cell.sent += messages.every;
    if (isGossip(id)) cell.gossip += messages.every;
    if (fate === "lost" || fate === "cut") cell.lost += messages.every;
    cells.set(at, cell);
  });
  return [...cells].map(([at, cell]) => ({ row: at % rows, tick: Math.floor(at / rows), ...cell }));
}

/** Return the number of messages in each group of `step` ticks, with the first tick of the group. */
export function countBars(messages: MessageWindow, step: number): { tick: number; count: number }[] {
  const bars = new Map<number, number>();
  messages.counts.forEach((count, i) => {
    const tick = Math.floor((messages.first + i) / step) * step;
    bars.set(tick, (bars.get(tick) ?? 0) + count);
  });
  return [...bars].map(([tick, count]) => ({ tick, count }));
}

// --- hit testing ---

/** Everything that the diagram shows, with its positions. */
export interface MessageScene {
  readonly axis: Axis;
  readonly lanes: LaneLayout;
  readonly messages: MessageWindow | null;
  readonly lines: readonly MessageLine[];
  readonly bars: readonly OperationSpan[];
  readonly cells: readonly Cell[];
  readonly intervals: readonly PeerInterval[];
}

/** The element of the diagram at some point: its tooltip, and what a click on it does. */
export interface Hit {
  readonly tooltip: TooltipText;
  /** The "Why?" question that a click opens, or null if there is none. */
  readonly question: string | null;
  readonly line: MessageLine | null;
}

/**
 * Return the element within `reach` pixels of a point, or null.
 *
 * Suspicions and removals have priority, followed by operations, messages and finally the cells of shared lanes.
 */
export function hitAt(scene: MessageScene, x: number, y: number, reach: number): Hit | null {
  const moment = momentAt(scene, x, y, reach);
  if (moment) return hitMoment(moment);
  const bar = barAt(scene.bars, x, y, reach * 0.75);
  if (bar) return hitOperation(bar);
  const line = lineAt(scene.lines, x, y, reach);
  if (line) return hitLine(scene, line);
  return x >= scene.axis.left ? bandAt(scene, x, y) : null;
}

/** Return the tooltip and the "Why?" question for a message's line. */
export const hitLine = ({ messages, intervals }: MessageScene, line: MessageLine): Hit => ({
  tooltip: describeRow(messages!, line.row, intervals, line.role),
  question: whyMessage(line.id),
  line,
});

function momentAt(
  { messages, lanes, axis }: MessageScene,
  x: number,
  y: number,
  reach: number,
): MembershipChange | null {
  const isNear = (moment: MembershipChange) =>
    moment.how !== "trusts" &&
    Math.abs(middleOf(axis, moment.tick) - x) <= reach &&
    Math.abs((yOf(lanes, moment.observer) ?? -1e9) - y) <= reach;
  return (lanes.block === 1 && messages?.moments.find(isNear)) || null;
}

function hitMoment({ tick, observer, member, how }: MembershipChange): Hit {
  const ask = how === "removes" ? whyRemoved : whySuspected;
  const title =
    how === "removes" ? `Peer ${observer} removes peer ${member}` : `Peer ${observer} suspects peer ${member}`;
  return {
    tooltip: { title, text: `In tick ${tick}. Click for the explanation.` },
    question: ask(member, observer, tick + 1),
    line: null,
  };
}

function hitOperation({ operation, count }: OperationSpan): Hit {
  const { kind, coordinator, started, ended, outcome, transaction } = operation;
  const subject = count > 1 ? `${count} operations: ${kind}` : requestOf(operation);
  const when = ended === null ? `Since tick ${started}, running` : `Tick ${started} to ${ended}: ${outcome}`;
  return {
    tooltip: {
      title: `${subject} through peer ${coordinator}`,
      text: `${when}.${count > 1 ? "" : " Click for the explanation."}`,
    },
    question: count > 1 ? null : whyOperation(transaction),
    line: null,
  };
}

function bandAt({ lanes, axis, cells, messages }: MessageScene, x: number, y: number): Hit | null {
  const row = rowAt(lanes, y);
  if (lanes.block === 1 || row === null) return null;
  const tick = tickAt(axis, x);
  const cell = cells.find((candidate) => candidate.row === row && candidate.tick === tick);
  const [first, last] = peersAt(lanes, row);
  const about = messages && messages.every > 1 ? "About " : "";
  return {
    tooltip: {
      title: `Peers ${first} to ${last}, tick ${tick}`,
      text: `${about}${cell?.sent ?? 0} sent, ${cell?.lost ?? 0} of them lost. Filter by peer to see single messages.`,
    },
    question: null,
    line: null,
  };
}
