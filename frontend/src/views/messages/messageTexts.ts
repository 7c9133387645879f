/** Builds the texts of the message view, and finds the periods in which peers were down, paused or slow. */
import { fateOf, isCopy, sentIn, type MessageRole } from "../../run/messages";
import { formatCount, plural } from "../../run/phrasing";
import type { Mark, MessageWindow, RunInfo } from "../../wire";
import type { TickRange } from "./messageLayout";

// --- intervals ---

/** A period in which a peer was down, paused or slow. */
export interface PeerInterval {
  readonly peer: number;
  readonly how: "down" | "paused" | "slow";
  readonly from: number;
  /** The first tick after the period, or null if it has not ended. */
  readonly to: number | null;
}

const STARTS: readonly Mark["kind"][] = ["restarted", "restarted-with-disk", "joined"];

/**
 * Return the periods in which peers were down.
 *
 * A period lasts from a crash or departure until the peer starts again.
 */
export function downIntervals(marks: readonly Mark[]): PeerInterval[] {
  const down = new Map<number, number>();
  const intervals: PeerInterval[] = [];
  for (const { lane, kind, peer, tick } of marks) {
    if (peer === null) continue;
    if (lane === "failure") down.set(peer, tick);
    else if (STARTS.includes(kind) && down.has(peer)) {
      intervals.push({ peer, how: "down", from: down.get(peer)!, to: tick });
      down.delete(peer);
    }
  }
  return [...intervals, ...[...down].map(([peer, from]) => ({ peer, how: "down" as const, from, to: null }))];
}

/** Return whether `peer` was down in `tick`. */
export const isDown = (intervals: readonly PeerInterval[], peer: number, tick: number): boolean =>
  intervals.some(
    (interval) =>
      interval.how === "down" && interval.peer === peer && interval.from <= tick && tick < (interval.to ?? Infinity),
  );

/** The actions that end a peer's current pause or slowdown. */
const PACE_CHANGING_VERBS = ["PAUSE", "SLOW", "RESUME", "FAIL", "KILL"];

/** Return the periods in which peers were paused or slow, according to the scenario's and the user's actions. */
export function paceIntervals({ faults, injected }: Pick<RunInfo, "faults" | "injected">): PeerInterval[] {
  const open = new Map<number, PeerInterval>();
  const done: PeerInterval[] = [];
  const endInterval = (peer: number, tick: number) => {
    const interval = open.get(peer);
    if (interval) done.push({ ...interval, to: Math.min(tick, interval.to ?? tick) });
    open.delete(peer);
  };
  for (const { tick, verb, peers, until } of [...faults, ...injected].sort((a, b) => a.tick - b.tick)) {
    const peer = peers[0]!;
    if (verb === "HEAL") [...open.keys()].forEach((openPeer) => endInterval(openPeer, tick));
    else if (PACE_CHANGING_VERBS.includes(verb)) endInterval(peer, tick);
    if (verb === "PAUSE" || verb === "SLOW")
      open.set(peer, { peer, how: verb === "PAUSE" ? "paused" : "slow", from: tick, to: until });
  }
  return [...done, ...open.values()];
}

// --- texts ---

/**
 * Describe the delivery outcome of the message at index `row`, such as "lost" or "arrives in tick 12, 2 ticks late".
 */
export function describeFate(
  { ids, targets, fates, arrivals }: MessageWindow,
  row: number,
  intervals: readonly PeerInterval[],
): string {
  const [arrival, sent] = [arrivals[row]!, sentIn(ids[row]!)];
  const fate = fateOf(fates[row]!, arrival);
  if (fate === "lost") return "lost";
  if (fate === "cut") return "cut off by the network";
  if (fate === "held") return "delayed, has not arrived";
  if (arrival === null) return "in flight";
  if (isDown(intervals, targets[row]!, arrival)) return `arrives in tick ${arrival}, while the receiver is down`;
  const late = arrival - sent > 1 ? `, ${plural(arrival - sent - 1, "tick")} late` : "";
  return `arrives in tick ${arrival}${late}`;
}

/** The start of a message's tooltip, which names the round of the operation that the message belongs to. */
const ROUND_TEXTS: Partial<Record<MessageRole, string>> = {
  query: "Query round. ",
  write: "Write round. ",
};

export interface TooltipText {
  readonly title: string;
  readonly text: string;
}

/** Return the keys in the message at index `row` as a text such as "a, b, 3 more", or "" if it has no keys. */
export function keysOf({ keys, more_keys }: MessageWindow, row: number): string {
  const more = more_keys[row]!;
  return [...keys[row]!, ...(more ? [`${more} more`] : [])].join(", ");
}

/** Return the tooltip of the message at index `row` in `messages`. */
export function describeRow(
  messages: MessageWindow,
  row: number,
  intervals: readonly PeerInterval[],
  role: MessageRole,
): TooltipText {
  const id = messages.ids[row]!;
  const [keys, transaction] = [keysOf(messages, row), messages.transactions[row]!];
  const about = [keys && `key ${keys}`, transaction && `transaction ${transaction}`].filter(Boolean).join(", ");
  const fate = describeFate(messages, row, intervals);
  const round = ROUND_TEXTS[role] ?? "";
  return {
    title: `${messages.kinds[row]}: peer ${messages.sources[row]} → peer ${messages.targets[row]}`,
    text: `${round}Sent in tick ${sentIn(id)}, ${fate}${isCopy(id) ? "; duplicated by a fault" : ""}${about ? `; ${about}` : ""}.`,
  };
}

/** Return the first and last tick in `span` for which messages are loaded, or null if there is no such tick. */
export function ticksIn({ first, until }: MessageWindow, span: TickRange): readonly [number, number] | null {
  const [from, to] = [Math.max(first, Math.floor(span.first)), Math.min(until, Math.ceil(span.until)) - 1];
  return from <= to ? [from, to] : null;
}

/**
 * Describe how many messages were sent in `span`, and whether only a sample is drawn. Return "" if no tick is loaded.
 */
export function describeAmount(messages: MessageWindow, span: TickRange): string {
  const { counts, every, first } = messages;
  const ticks = ticksIn(messages, span);
  if (!ticks) return "";
  const total = counts.slice(ticks[0] - first, ticks[1] + 1 - first).reduce((sum, count) => sum + count, 0);
  const where = `in ticks ${ticks.join(" to ")}`;
  if (every > 1)
    return `${plural(total, "message")} ${where}. Only 1 in ${formatCount(every)} is shown. Zoom in or filter to see more.`;
  return `${plural(total, "message")} ${where}`;
}
