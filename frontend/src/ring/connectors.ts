/** Curved arrows between peers. They bend around the center of the ring, so that the caption there stays readable. */
import { plural } from "../run/phrasing";
import { repliesOf, type Reply } from "../run/replies";
import { type Hop, MAX_PATH, type OperationView } from "../wire";
import { type RingGeometry, type RingNode, toPolar, type Point, polar, TURN } from "./ringLayout";
import { along } from "./ringPaths";

export interface Connector {
  readonly path: string;
  /** Return the point at a fraction of the line, from 0 (start) to 1 (end). */
  at(share: number): Point;
  /** Return the SVG path from a fraction of the line to its end. */
  pathFrom(share: number): string;
  /** Return the SVG path of an arrow head at the start of the line. */
  head(size: number): string;
}

/**
 * Return a curved line from disc `a` to disc `b`. The gap at `a` is larger, to leave space for its halo.
 *
 * @param clear The distance in pixels that the line should keep from the center of the ring.
 * @param isRound Whether to bend the line so far inwards that a label fits on it, even between neighbouring discs.
 */
export function connectorPath(
  frame: RingGeometry,
  a: Point & { r: number },
  b: Point & { r: number },
  clear: number,
  isRound = false,
): Connector {
  const [angleA, angleB] = [toPolar(frame, a).angle, toPolar(frame, b).angle];
  const shorter = ((angleB - angleA + 1.5 * TURN) % TURN) - TURN / 2;
  // A hop of slightly more than half a turn is drawn the long way round, so that it stays away from the next hops.
  const turn = isRound && clear > 0 && shorter > 0.38 * TURN ? shorter - TURN : shorter;
  const straight = frame.radius * Math.cos(turn / 2);
  // If possible, pass on the inner side of the discs that lie between `a` and `b`.
  const deep = Math.max(clear, Math.min(straight * 0.9, frame.radius - 2.3 * a.r));
  const top = polar(
    frame,
    angleA + turn / 2,
    Math.min(deep, frame.radius - (isRound ? a.r + Math.min(2.6 * frame.em, 0.24 * frame.radius) : 1.3 * a.r)),
  );
  const by = { x: 2 * top.x - (a.x + b.x) / 2, y: 2 * top.y - (a.y + b.y) / 2 };
  const edge = (end: Point & { r: number }, away: number): Point => {
    const [dx, dy] = [by.x - end.x, by.y - end.y];
    const reach = (end.r + away * frame.em) / (Math.hypot(dx, dy) || 1);
    return { x: end.x + dx * reach, y: end.y + dy * reach };
  };
  return curve({ from: edge(a, 0.8), by, to: edge(b, 0.5) });
}

/** Return a loop from a disc to itself. It is outside the ring, because the disc's marks and arrows are inside. */
function loopPath({ em }: RingGeometry, { x, y, r, shown }: RingNode): Connector {
  const at = (turn: number, away: number) => polar({ cx: x, cy: y }, shown + turn, r + away * em);
  return curve({ from: at(0.6, 0.15), by: at(0, 2.5), to: at(-0.6, 0.15) });
}

function curve(line: { from: Point; by: Point; to: Point }): Connector {
  const { by, to } = line;
  const text = ({ x, y }: Point) => `${x.toFixed(1)} ${y.toFixed(1)}`;
  return {
    path: `M${text(line.from)}Q${text(by)} ${text(line.to)}`,
    at: (share) => along(line, share),
    pathFrom(share) {
      const control = { x: by.x + (to.x - by.x) * share, y: by.y + (to.y - by.y) * share };
      return `M${text(along(line, share))}Q${text(control)} ${text(to)}`;
    },
    head(size) {
      const [tip, after] = [line.from, along(line, 0.08)];
      const angle = Math.atan2(after.y - tip.y, after.x - tip.x);
      const corner = (by: number) => ({
        x: tip.x + size * Math.cos(angle + by),
        y: tip.y + size * Math.sin(angle + by),
      });
      return `M${text(tip)}L${text(corner(0.5))}L${text(corner(-0.5))}Z`;
    },
  };
}

/** The line that shows the reply of the replica `peer`, or that its reply is still missing. */
export interface ReplyLine extends Reply {
  readonly line: Connector;
}

/** Return a line between each replica and the receiver of its reply, which by default is the coordinator. */
export function replyLines(operation: OperationView, nodes: readonly RingNode[], frame: RingGeometry): ReplyLine[] {
  return repliesOf(operation).flatMap((reply, i) => {
    const { peer, delivery } = reply;
    const target = operation.replies?.find(({ source }) => source === peer)?.target ?? operation.coordinator;
    const [from, to] = [nodes[target - 1], nodes[peer - 1]];
    if (!from || !to || to.isAbsent) return [];
    // The coordinator's own reply counts like any other, so it needs an arrow too.
    if (to === from) return delivery === "arrived" ? { ...reply, line: loopPath(frame, to) } : [];
    return { ...reply, line: connectorPath(frame, from, to, (0.6 + 0.06 * (i % 3)) * frame.radius) };
  });
}

/** An arrow between two peers, with a short label. */
export interface Link {
  readonly source: number;
  readonly target: number;
  readonly text: string;
  /** The curve of the arrow. It starts at the target, because a `Connector` has its head at the start. */
  readonly line: Connector;
}

/**
 * Lay out the `wanted` arrows. Arrows with the same source and target are merged, keeping the first and last label.
 *
 * @param clear The distance that the arrows should keep from the center, as a fraction of the ring's radius.
 */
export function links(
  wanted: readonly Omit<Link, "line">[],
  nodes: readonly RingNode[],
  frame: RingGeometry,
  clear: number,
): Link[] {
  const found = new Map<string, Link>();
  for (const { source, target, text } of wanted) {
    const [from, to, known] = [nodes[source - 1], nodes[target - 1], found.get(`${source} ${target}`)];
    if (!from || !to || from === to || from.isAbsent || to.isAbsent) continue;
    // An arrow in the opposite direction bends further inwards, so that the two do not overlap.
    const clearance = clear - (found.has(`${target} ${source}`) ? 0.12 : 0);
    const line = known?.line ?? connectorPath(frame, to, from, clearance * frame.radius, true);
    const mergedText = known && known.text !== text ? `${known.text.split(",")[0]}, ${text}` : text;
    found.set(`${source} ${target}`, { source, target, text: mergedText, line });
  }
  return [...found.values()];
}

/** Label an operation's messages 1, 2, 3 and so on. Messages of the same tick get the same number. */
export function numbered(path: readonly Hop[]): Omit<Link, "line">[] {
  const ticks = [...new Set(path.map(({ tick }) => tick))];
  return path.map(({ tick, source, target }) => ({ source, target, text: String(ticks.indexOf(tick) + 1) }));
}

/** Return a text such as "3 hops", or "3 messages" unless each message is sent by the receiver of the previous one. */
export function describePath(path: readonly Hop[]): string {
  const isChain = path.every(({ source }, i) => !i || source === path[i - 1]!.target);
  return plural(path.length, isChain ? "hop" : "message") + (path.length < MAX_PATH ? "" : " or more");
}
