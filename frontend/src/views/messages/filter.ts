/** The filter of the message view, and its conversions to and from the URL and to a query for the server. */
import { hasTwoLayers, onlyGossips } from "../../run/messages";
import { type NodeInfo, OPERATIONS } from "../../wire";
import type { TickRange } from "./messageLayout";

export interface Filter {
  /** Which messages to show: "store", "membership", "all" or one kind. If it is null, `showOf` picks a default. */
  readonly show: string | null;
  readonly key: string;
  readonly transaction: number | null;
  readonly peer: number | null;
}

/** The default filter, in which nothing is set. */
export const ALL: Filter = { show: null, key: "", transaction: null, peer: null };

/** Values of `show`, with their labels. */
const SHOW_OPTIONS: readonly (readonly [string, string])[] = [
  ["store", "Store messages"],
  ["membership", "Gossip"],
  ["all", "All messages"],
  ...Object.keys(OPERATIONS).map((kind) => [kind, `Only ${kind}`] as const),
  ["write", "Only write"],
  ["reply", "Only reply"],
  ["transfer", "Only transfer"],
  ["hand-over", "Only hand-over"],
  ["digest", "Only digest"],
];

/** The prefix in `show` for a message kind of a user's node. It avoids a clash with a kind named `all` or `store`. */
const NODE_KIND_PREFIX = "on_";
/** The prefix in `show` for a kind of membership message of a user's node. */
const GOSSIP_KIND_PREFIX = "gossip_";

/** Return the choices for `Filter.show` as pairs of value and label. `node` is null for the built-in store. */
export function showOptions(node: NodeInfo | null): typeof SHOW_OPTIONS {
  if (!node) return SHOW_OPTIONS;
  const kinds = node.messages.map((kind) => [NODE_KIND_PREFIX + kind, `Only ${kind}`] as const);
  const gossip = node.gossip.map((kind) => [GOSSIP_KIND_PREFIX + kind, `Only ${kind}`] as const);
  if (onlyGossips(node)) return [["all", "All messages"], ...gossip];
  if (!hasTwoLayers(node)) return [["store", "All messages"], ...kinds];
  return [
    ["store", gossip.length ? "Store messages" : `Messages of ${node.name}`],
    ["membership", "Membership"],
    ["all", "All messages"],
    ...kinds,
    ...gossip,
  ];
}

/** Maximum number of peers for which gossip is shown by default. */
const MAX_WITH_GOSSIP = 5;

/** Return `filter.show`, or if it is not set, "all" for a small cluster and "store" for a larger one. */
export const showOf = (filter: Filter, peers: number): string =>
  filter.show ?? (peers <= MAX_WITH_GOSSIP ? "all" : "store");

/** Return whether the filter selects a single key, transaction or peer. */
export const isNarrow = (filter: Filter): boolean =>
  filter.key !== "" || filter.transaction !== null || filter.peer !== null;

/** Format a filter for the URL, such as `show:all peer:3 key:x transaction:12`. Return null if nothing is set. */
export function writeFilter(filter: Filter): string | null {
  const words = [
    filter.show && `show:${filter.show}`,
    filter.peer !== null && `peer:${filter.peer}`,
    filter.key && `key:${encodeURIComponent(filter.key)}`,
    filter.transaction !== null && `transaction:${filter.transaction}`,
  ].filter(Boolean);
  return words.join(" ") || null;
}

/** Parse the output of `writeFilter`. Unknown words and invalid values are ignored, because users may edit the URL. */
export function readFilter(text: string | null, node: NodeInfo | null = null): Filter {
  const values = new Map((text ?? "").split(/\s+/).map((word) => splitAt(word, word.indexOf(":"))));
  const show = values.get("show") ?? "";
  return {
    show: showOptions(node).some(([name]) => name === show) ? show : node && showOptions(node)[0]![0],
    key: decode(values.get("key") ?? ""),
    transaction: positive(values.get("transaction")),
    peer: positive(values.get("peer")),
  };
}

const splitAt = (word: string, at: number): [string, string] => [word.slice(0, Math.max(0, at)), word.slice(at + 1)];

/** Parse a positive integer of at most nine digits. Return null for any other text. */
export const positive = (text: string | undefined): number | null =>
  text !== undefined && /^[1-9]\d{0,8}$/.test(text) ? Number(text) : null;

function decode(text: string): string {
  try {
    return decodeURIComponent(text);
  } catch {
    return "";
  }
}

/**
 * Return the query string with which `/messages` returns the filtered messages in `span`.
 *
 * @param peers The number of peers.
 * @param computedTicks The number of ticks computed so far. The query does not go beyond them.
 * @param limit The maximum number of messages to return.
 */
export function queryOf(filter: Filter, span: TickRange, peers: number, computedTicks: number, limit: number): string {
  const show = showOf(filter, peers);
  const search = new URLSearchParams();
  const clampTick = (tick: number) => String(Math.max(0, Math.min(computedTicks, tick)));
  search.set("from", clampTick(Math.floor(span.first) - 1));
  search.set("to", clampTick(Math.ceil(span.until)));
  if (show === "store" || show === "membership") search.set("layer", show);
  else if (show.startsWith(NODE_KIND_PREFIX)) {
    search.set("layer", "store");
    search.set("kind", show.slice(NODE_KIND_PREFIX.length));
  } else if (show.startsWith(GOSSIP_KIND_PREFIX)) {
    search.set("layer", "membership");
    search.set("kind", show.slice(GOSSIP_KIND_PREFIX.length));
  } else if (show !== "all") search.set("kind", show);
  if (filter.peer !== null) search.set("peer", String(filter.peer));
  if (filter.key) search.set("key", filter.key);
  if (filter.transaction !== null) search.set("transaction", String(filter.transaction));
  search.set("limit", String(limit));
  return search.toString();
}
