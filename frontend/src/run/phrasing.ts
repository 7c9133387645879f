/** Builds the English phrases and sentences that describe peers, keys, messages and operations. */
import { lastTickOf } from "../routing/routes";
import {
  type Check,
  type KeyView,
  type Mark,
  type NodeInfo,
  type OperationView,
  type PeerView,
  type Snapshot,
  type Unknown,
} from "../wire";
import { endingOf, meaningOf } from "./operations";
import { NOT_LISTED } from "../wire";
import { confirmedKeys } from "./history";
import { CUT, HELD, LOST } from "./messages";
import { conceptsOf } from "./node";
import { address, type DetectorLimits, FULL_PACE, others, PAUSED_PACE } from "./peers";

/** Write a count with separators, such as "1,200". Ticks and the numbers of peers have none. */
export const formatCount = (n: number): string => n.toLocaleString("en");

/** Return a count with its noun, such as "1 peer" or "1,200 peers". */
export const plural = (n: number, singular: string, many = `${singular}s`): string =>
  `${formatCount(n)} ${n === 1 ? singular : many}`;

/** Join items as in "1, 2 and 3". `last` is the word before the last item. */
export const joinWords = (items: readonly (string | number)[], last = "and"): string =>
  items.length > 1 ? `${items.slice(0, -1).join(", ")} ${last} ${items.at(-1)}` : items.join("");

/** Name peers as in "peer 3" or "peers 3 and 5". If there are more than `most`, only count them, as in "7 peers". */
export const namePeers = (peers: readonly number[], most = 5): string =>
  peers.length > most ? plural(peers.length, "peer") : `${peers.length > 1 ? "peers" : "peer"} ${joinWords(peers)}`;

/** Name peers by ranges, as in "peers 1–5 and 8". If that needs more than four ranges, only count them ("7 peers"). */
export function peerRanges(peers: readonly number[]): string {
  const all = new Set(peers);
  const ranges = peers
    .filter((peer) => !all.has(peer - 1))
    .sort((a, b) => a - b)
    .map((first) => {
      let last = first;
      while (all.has(last + 1)) last++;
      return last > first ? `${first}–${last}` : first;
    });
  return ranges.length > 4
    ? plural(peers.length, "peer")
    : `${peers.length > 1 ? "peers" : "peer"} ${joinWords(ranges)}`;
}

export const capitalize = (text: string): string => text.charAt(0).toUpperCase() + text.slice(1);

/** A description of each kind of data that a log replay cannot show. */
export const UNKNOWN_TEXTS: Record<Unknown, string> = {
  messages: "messages, message loss and partitions",
  ages: "the ages of heartbeats, and therefore which peers are suspected",
  positions: "positions on the ring (peers and keys are drawn evenly spaced)",
  keys: "which copies exist (the page shows the peers that answered as replicas, and only the copies that they confirmed)",
};

/** The default for `unknown`. A simulated run lacks no data. */
const ALL_KNOWN: ReadonlySet<Unknown> = new Set();

/** Format a ring position as an integer on the node's ring if that ring is small, and otherwise as a fraction of 1. */
export const positionText = (position: number, node: NodeInfo | null): string =>
  node?.ring_size && node.ring_size <= 2 ** 20 ? String(Math.round(position * node.ring_size)) : position.toFixed(4);

/** Describe a peer's state, the data that it stores, and how many other peers list or suspect it. */
export function describePeer(
  peer: PeerView,
  peers: readonly PeerView[],
  unknown: ReadonlySet<Unknown> = ALL_KNOWN,
  node: NodeInfo | null = null,
): string {
  const has = conceptsOf(node);
  const observers = Math.max(others(peer, peers), peer.suspected_by, peer.known_by);
  const suspects = unknown.has("ages") ? "" : `, ${formatCount(peer.suspected_by)} suspect it`;
  const listed = has.lists
    ? ` ${formatCount(peer.known_by)} of ${plural(observers, "live peer")} list it${suspects}.`
    : "";
  const stores = has.clients
    ? `, stores ${has.ring ? plural(peer.copies, "copy", "copies") : plural(peer.copies, "key")}`
    : "";
  const since = `since tick ${peer.since}`;
  switch (peer.state) {
    case "waiting":
      return "Has not started yet.";
    case "joining":
      return `Joining${has.gossip ? " through the introducer" : ""} ${since}.`;
    case "member":
      return `${has.gossip ? "Member" : "Running"} ${since}${stores}.${listed}${paceSentence(peer.pace)}`;
    case "leaving":
      return `Leaving${node ? "" : " and transferring its keys"} ${since}.`;
    case "left":
      return `Left gracefully at tick ${peer.since}.${listed}`;
    case "failed":
      return peer.known_by || !has.lists
        ? `Crashed at tick ${peer.since}.${listed}`
        : `Crashed at tick ${peer.since}; every live peer has removed it.`;
  }
}

function paceSentence(pace: number): string {
  if (pace === FULL_PACE) return "";
  return pace === PAUSED_PACE
    ? " Paused: it takes no turns, and its messages wait."
    : ` Slow: one turn every ${pace} ticks.`;
}

/** Explain why `observer` trusts, suspects or removes `member`, whose last heartbeat is `age` ticks old. */
export function explainAge(
  observer: number,
  member: number,
  age: number,
  limits: DetectorLimits,
  unknown: ReadonlySet<Unknown> = ALL_KNOWN,
): string {
  if (observer === member) return `Peer ${observer} itself.`;
  if (age === NOT_LISTED) return `Peer ${observer} does not list peer ${member}.`;
  if (unknown.has("ages"))
    return `Peer ${observer} lists peer ${member}. The log does not contain the age of the heartbeat.`;
  if (limits.node?.lists === "node" && limits.node.writes_log) return `Peer ${observer} lists peer ${member}.`;
  if (limits.node?.lists === "node")
    return `Peer ${observer} ${age > limits.t_fail ? "suspects" : "trusts"} peer ${member}.`;
  const seen = `The last heartbeat was ${plural(age, "tick")} ago`;
  if (age > limits.t_cleanup)
    return `${seen}. That is more than T_cleanup = ${limits.t_cleanup}, so peer ${observer} removes peer ${member}.`;
  if (age > limits.t_fail)
    return `${seen}. That is more than T_fail = ${limits.t_fail}, so peer ${observer} suspects peer ${member}.`;
  return `${seen}. That is within T_fail = ${limits.t_fail}, so peer ${observer} trusts peer ${member}.`;
}

/**
 * Explain a cell of a large cluster's heartbeat matrix, which covers ranges of peers. `age` is the greatest age in it.
 */
export function explainBlock(
  observers: readonly [number, number],
  members: readonly [number, number],
  age: number,
  limits: DetectorLimits,
): string {
  const pair = `P${range(observers).slice(1)} about ${range(members)}`;
  if (age === NOT_LISTED) return `${pair}: at least one of these members is missing from an observer's member list.`;
  if (limits.node?.lists === "node")
    return `${pair}: ${age > limits.t_fail ? "at least one" : "no"} member is suspected.`;
  const worst = `${pair}: the oldest heartbeat is ${plural(age, "tick")} old`;
  if (age > limits.t_cleanup) return `${worst}, over T_cleanup = ${limits.t_cleanup}.`;
  if (age > limits.t_fail) return `${worst}, over T_fail = ${limits.t_fail}: at least one member is suspected.`;
  return `${worst}, within T_fail = ${limits.t_fail}.`;
}

const range = ([first, last]: readonly [number, number]): string =>
  first === last ? `peer ${first}` : `peers ${first} to ${last}`;

/** Describe how many of a key's replicas have its newest version. `crashed` lists the replicas that are down. */
export function describeKey(
  key: KeyView,
  unknown: ReadonlySet<Unknown> = ALL_KNOWN,
  crashed: readonly number[] = [],
): string {
  const wanted = key.replicas.length;
  const held = key.replicas.filter((peer) => key.holders.includes(peer)).length;
  if (unknown.has("keys")) return `In the log, ${plural(key.holders.length, "peer")} confirmed the newest value.`;
  if (!wanted)
    return `The newest value is on ${plural(key.holders.length, "peer")}${key.stale.length ? `, and a different value is on ${plural(key.stale.length, "peer")}` : ""}.`;
  if (held === wanted) return `All ${wanted} replicas have the newest version.`;
  const lacking = key.replicas.filter((peer) => !key.holders.includes(peer) && !crashed.includes(peer));
  const missing = lacking.length ? `. It is missing on ${lacking.map((peer) => `peer ${peer}`).join(", ")}` : "";
  const down = crashed.length
    ? `. ${capitalize(namePeers(crashed))} ${crashed.length > 1 ? "have" : "has"} crashed`
    : "";
  return `${held} of ${wanted} replicas have the newest version${missing}${down}.`;
}

/** Explain why a snapshot shows no copy of a key. */
export function describeAbsence(name: string, shown: Snapshot, operations: readonly OperationView[]): string {
  const at = `at tick ${lastTickOf(shown.tick)}`;
  const listed = shown.keys?.length ?? 0;
  if (listed < shown.key_count)
    return `This key is not shown ${at}. The page shows only ${formatCount(listed)} of ${plural(shown.key_count, "key")}.`;
  if (shown.unknown.includes("keys")) return `No peer had confirmed this key ${at}.`;
  if (confirmedKeys(operations).has(name))
    return `Missing: no running peer has a copy ${at}, although a client was told that the key was stored.`;
  const deleted = operations.some(
    (operation) => operation.key === name && meaningOf(operation).deletes && operation.outcome === "success",
  );
  return deleted ? `Deleted: no running peer has a copy ${at}.` : `Not stored ${at}.`;
}

/** Describe a message by its kind, its addresses and its delivery outcome (`fate`), such as `LOST`. */
export function describeMessage(kind: string, source: number, target: number, fate: number): string {
  const endings: Record<number, string> = { [LOST]: ", lost", [CUT]: ", cut", [HELD]: ", delayed on its way" };
  const end = endings[fate] ?? "";
  return `${kind}: ${address(source)} → ${address(target)}${end}`;
}

export function outcomeText(operation: OperationView): string {
  if (!operation.outcome) return "running";
  return endingOf(operation) === "gave-up" ? "failure" : operation.outcome;
}

export const verdict = (check: Check): "passed" | "failed" | "pending" =>
  check.passed === null ? "pending" : check.passed ? "passed" : "failed";

/** Return a screen reader announcement for new timeline marks. Up to three are read out, and more are counted. */
export function announce(marks: readonly Mark[]): string {
  const relevant = marks.filter((mark) => mark.lane !== "peer");
  if (!relevant.length) return "";
  if (relevant.length <= 3) return relevant.map((mark) => `Tick ${mark.tick}: ${mark.text}`).join(" ");
  const count = (lane: Mark["lane"], singular: string, many?: string) => {
    const n = relevant.filter((mark) => mark.lane === lane).length;
    return n ? [plural(n, singular, many)] : [];
  };
  const parts = [
    ...count("failure", "crash", "crashes"),
    ...count("error", "error"),
    ...count("role", "change of role", "changes of role"),
    ...count("said", "note from a peer", "notes from peers"),
    ...count("detection", "detection"),
    ...count("operation", "operation"),
    ...count("unserved", "failed operation"),
    ...count("network", "network change"),
    ...count("property", "violation"),
  ];
  return `Up to tick ${relevant.at(-1)!.tick}: ${parts.join(", ")}.`;
}

/** Turn the server's note about a file into a full sentence. The note is written to follow the file's name. */
export const noteSentence = (note: string): string => `${note.startsWith("line ") ? capitalize(note) : `It ${note}`}.`;
