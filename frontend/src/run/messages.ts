/** Roles and fates of messages, shared by all views that draw them. */
import { type Hue, hueAt } from "../ui/hues";
import { type NodeInfo, OPERATIONS } from "../wire";

/** Also the name of a colour. Each kind of a user's node has a hue. */
export type MessageRole = "gossip" | "query" | "write" | "reply" | "repair" | Hue;

/** Roles of the store's messages; all other kinds are gossip. An operation has a query round and a write round. */
const ROLES: Readonly<Record<string, MessageRole>> = {
  ...Object.fromEntries(Object.keys(OPERATIONS).map((kind) => [kind, "query"] as const)),
  write: "write",
  reply: "reply",
  digest: "repair",
  offer: "repair",
  answer: "repair",
  transfer: "repair",
  "hand-over-request": "repair",
  "hand-over": "repair",
  term: "repair",
  relay: "repair",
  "leave-transfer": "repair",
  "leave-reply": "repair",
};

/** Labels of the roles, the most frequent last. */
const ROLE_NAMES: readonly (readonly [MessageRole, string])[] = [
  ["query", "query"],
  ["write", "write"],
  ["reply", "reply"],
  ["repair", "stabilisation"],
  ["gossip", "gossip"],
];

/** Return the roles in a run, with their labels. */
export function roleNames(node: NodeInfo | null): typeof ROLE_NAMES {
  if (!node) return ROLE_NAMES;
  const own = ownKinds(node).map((kind, i) => [hueAt(i), kind] as const);
  return hasTwoLayers(node) ? [...own, ["gossip", "membership"]] : own;
}

/** Whether there are membership messages besides those that the node is about. */
export const hasTwoLayers = (node: NodeInfo): boolean =>
  node.lists === "protocol" || (node.gossip.length > 0 && node.messages.length > 0);

/** Whether all its messages are membership messages, as in the course's first assignment. */
export const onlyGossips = (node: NodeInfo): boolean => node.gossip.length > 0 && !node.messages.length;

export const ownKinds = (node: NodeInfo): readonly string[] => (onlyGossips(node) ? node.gossip : node.messages);

/** The kinds of messages in C++ whose own cannot be told; most solutions send none. */
export const isUnnamed = (kind: string, node: NodeInfo | null): boolean =>
  Boolean(node?.gossip.length) && /^MP[12]$/.test(kind);

/** A node may use any word, so only the layer tells its messages from those of the membership protocol. */
export function roleOf(kind: string, node: NodeInfo | null = null, isMembership = false): MessageRole {
  if (node && (!isMembership || onlyGossips(node))) return hueAt(ownKinds(node).indexOf(kind));
  return node ? "gossip" : (ROLES[kind] ?? "gossip");
}

/** Values of `fates` in a `MessageWindow`. */
const LOST = 1;
export const CUT = 2;
export const HELD = 3;

/** Drawn as the end of a message's line: an arrow head, a cross, a bar, or open while the message is held. */
export type MessageFate = "arrives" | "lost" | "cut" | "held";

export const sentIn = (id: string): number => parseInt(id, 10);
export const isGossip = (id: string): boolean => id.includes("m");
export const isCopy = (id: string): boolean => id.includes("+");

export function fateOf(fate: number, arrival: number | null): MessageFate {
  if (fate === LOST) return "lost";
  if (fate === CUT) return "cut";
  return arrival === null && fate === HELD ? "held" : "arrives";
}
