/** Draws messages on a canvas as dots that fly along curves from sender to receiver. */
import { filterMessages } from "../run/messageRows";
import { HELD, IN_FLIGHT, type MessageRole, roleOf } from "../run/messages";
import { HUES } from "../ui/hues";
import type { MessageView, NodeInfo } from "../wire";
import type { RingGeometry, RingNode, Point } from "./ringLayout";
import { along, bend } from "./ringPaths";

/** The animation of one message. It follows a curve from `from` to `to`, whose control point is `by`. */
export interface Flight {
  readonly role: MessageRole;
  readonly kind: string;
  readonly source: number;
  readonly target: number;
  /** The delivery outcome: `IN_FLIGHT`, `LOST`, `CUT` or `HELD`. */
  readonly fate: number;
  readonly from: Point;
  readonly by: Point;
  readonly to: Point;
  readonly start: number;
  readonly duration: number;
}

/** The maximum number of messages drawn per tick. If there are more, only every n-th message is drawn. */
export const MAX_FLIGHTS = 900;

/**
 * Return the animations for the messages of one tick. `start` and `duration` are in milliseconds.
 *
 * Messages that a peer sends to itself, and messages from or to a peer that is not drawn, are skipped.
 */
export function createFlights(
  messages: MessageView,
  nodes: readonly RingNode[],
  frame: RingGeometry,
  start: number,
  duration: number,
  node: NodeInfo | null = null,
): Flight[] {
  const every = Math.ceil(messages.kinds.length / MAX_FLIGHTS);
  const flights: Flight[] = [];
  for (let i = 0; i < messages.kinds.length; i += every) {
    const [source, target, kind] = [messages.sources[i]!, messages.targets[i]!, messages.kinds[i]!];
    const [from, to] = [nodes[source - 1], nodes[target - 1]];
    if (!from || !to || source === target || from.isAbsent || to.isAbsent) continue;
    const by = bend(frame, from, to);
    flights.push({
      role: roleOf(kind, node, i < messages.membership),
      kind,
      source,
      target,
      fate: messages.fates[i]!,
      from,
      by,
      to,
      start,
      duration,
    });
  }
  return flights;
}

/**
 * Return the messages that may belong to an operation, without background traffic such as gossip and repairs.
 *
 * A snapshot does not record the operation of a message, so we keep the messages among the operation's `peers`. If
 * `peers` is empty, they are unknown, and all other messages are kept.
 */
export function withoutBackground(
  messages: MessageView,
  peers: ReadonlySet<number>,
  node: NodeInfo | null,
): MessageView {
  const kept = filterMessages(messages, ({ kind, source, target, isMembership }) => {
    const role = roleOf(kind, node, isMembership);
    const isBackground = isMembership || role === "gossip" || role === "repair";
    const isAmongPeers = !peers.size || (peers.has(source) && peers.has(target));
    return isAmongPeers && !isBackground;
  });
  return { ...kept, every: 1 };
}

/** The fraction of its curve at which a lost or cut message stops. */
const STOP_FRACTION = 0.62;
/** The fraction of its curve at which a delayed message waits. */
const WAIT_FRACTION = 0.5;
const stopOf = ({ fate }: Flight): number => (fate === IN_FLIGHT ? 1 : fate === HELD ? WAIT_FRACTION : STOP_FRACTION);

/** Return the fraction of its curve that a message has travelled at the time `now`, in milliseconds. */
export function progress(flight: Flight, now: number): number {
  const t = Math.min(1, Math.max(0, (now - flight.start) / flight.duration));
  return Math.min(t * t * (3 - 2 * t), stopOf(flight));
}

/** Return the message whose curve is nearest to a point, or null if no curve is within `reach` pixels. */
export function flightAt(flights: readonly Flight[], { x, y }: Point, reach = 5): Flight | null {
  let best: Flight | null = null;
  let closest = reach;
  for (const flight of flights) {
    for (let t = 0.08; t < 0.95; t += 0.06) {
      const p = along(flight, t);
      const distance = Math.hypot(p.x - x, p.y - y);
      if (distance < closest) [closest, best] = [distance, flight];
    }
  }
  return best;
}

export type FlightColors = Readonly<Record<MessageRole | "lost", string>>;

/**
 * The style of each message role, in drawing order. `line` is a width and `dot` a radius, both in pixels before
 * scaling. If a role has more than `crowd` messages, their lines become fainter.
 */
const STYLES: readonly (readonly [MessageRole, { line: number; alpha: number; dot: number; crowd?: number }])[] = [
  ["gossip", { line: 0.75, alpha: 0.35, dot: 2, crowd: 60 }],
  ["reply", { line: 1, alpha: 0.45, dot: 2.75 }],
  ["repair", { line: 1.5, alpha: 0.5, dot: 3.5 }],
  ["query", { line: 1.25, alpha: 0.55, dot: 3.5 }],
  ["write", { line: 2.25, alpha: 0.6, dot: 4.5 }],
  ...HUES.map((hue) => [hue, { line: 1.25, alpha: 0.55, dot: 3, crowd: 15 }] as const),
];

/** Return the colour of each message role. `token` returns the theme's colour with a given name. */
export const flightColors = (token: (name: string) => string): FlightColors =>
  Object.fromEntries([["lost", token("failed")], ...STYLES.map(([role]) => [role, token(role)])]) as FlightColors;

/**
 * Draw the messages as they appear at the time `now`, in milliseconds.
 *
 * @param dots Whether to draw a moving dot on each curve.
 * @param unit The scale factor for line widths and dot sizes.
 */
export function paint(
  context: CanvasRenderingContext2D,
  flights: readonly Flight[],
  now: number,
  colors: FlightColors,
  dots: boolean,
  unit: number,
): void {
  for (const [role, { line, alpha, dot, crowd = Infinity }] of STYLES) {
    const roleFlights = flights.filter((flight) => flight.role === role);
    if (!roleFlights.length) continue;
    const share = Math.max(0.25, Math.min(1, crowd / roleFlights.length));
    context.strokeStyle = context.fillStyle = colors[role];
    stroke(
      context,
      roleFlights.filter(({ fate }) => fate === IN_FLIGHT),
      line * unit,
      alpha * share,
      ({ from, by, to }) => {
        context.moveTo(from.x, from.y);
        context.quadraticCurveTo(by.x, by.y, to.x, to.y);
      },
    );
    if (dots) paintDots(context, roleFlights, now, dot * unit);
    // Held messages are hollow dots.
    const waiting = roleFlights.filter(
      (flight) => flight.fate === HELD && (!dots || progress(flight, now) >= WAIT_FRACTION),
    );
    stroke(context, waiting, 1.25 * unit, 1, (flight) => circle(context, along(flight, WAIT_FRACTION), 3 * unit));
  }
  paintLost(
    context,
    flights.filter(({ fate }) => fate !== IN_FLIGHT && fate !== HELD),
    now,
    colors.lost,
    dots,
    unit,
  );
}

function stroke(
  context: CanvasRenderingContext2D,
  flights: readonly Flight[],
  width: number,
  alpha: number,
  trace: (flight: Flight) => void,
): void {
  context.lineWidth = width;
  context.globalAlpha = alpha;
  context.beginPath();
  flights.forEach(trace);
  context.stroke();
  context.globalAlpha = 1;
}

function circle(context: CanvasRenderingContext2D, { x, y }: Point, radius: number): void {
  context.moveTo(x + radius, y);
  context.arc(x, y, radius, 0, 7);
}

function paintDots(context: CanvasRenderingContext2D, flights: readonly Flight[], now: number, size: number): void {
  context.beginPath();
  for (const flight of flights) {
    const t = progress(flight, now);
    if (t < stopOf(flight)) circle(context, along(flight, t), size);
  }
  context.fill();
}

/** Draw lost and cut messages as dashed lines that end in a small cross. */
function paintLost(
  context: CanvasRenderingContext2D,
  flights: readonly Flight[],
  now: number,
  colour: string,
  dots: boolean,
  unit: number,
): void {
  const arm = 3 * unit;
  context.strokeStyle = colour;
  const ended = dots ? flights.filter((flight) => progress(flight, now) >= STOP_FRACTION) : flights;
  stroke(context, ended, 1.25 * unit, 0.8, (flight) => {
    const p = along(flight, STOP_FRACTION);
    context.moveTo(p.x - arm, p.y - arm);
    context.lineTo(p.x + arm, p.y + arm);
    context.moveTo(p.x + arm, p.y - arm);
    context.lineTo(p.x - arm, p.y + arm);
  });
  context.setLineDash([3 * unit, 3 * unit]);
  stroke(context, flights, 1.25 * unit, 0.3, (flight) => {
    context.moveTo(flight.from.x, flight.from.y);
    for (let t = 0.1; t < STOP_FRACTION; t += 0.1) {
      const p = along(flight, t);
      context.lineTo(p.x, p.y);
    }
  });
  context.setLineDash([]);
}
