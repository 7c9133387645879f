/** Classifies messages by their role and their delivery outcome, for all views that draw messages. */
import { type Hue, hueAt } from "../ui/hues";
import { type NodeInfo, OPERATIONS } from "../wire";

/** The purpose of a message, which also names its colour. Each message kind of a user's node gets its own `Hue`. */
export type MessageRole = "gossip" | "query" | "write" | "reply" | "repair" | Hue;

/** The role of each message kind of the built-in store. All other kinds are gossip. */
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

/** The label of each role, with the most frequent role last. */
const ROLE_NAMES: readonly (readonly [MessageRole, string])[] = [
  ["query", "query"],
  ["write", "write"],
  ["reply", "reply"],
  ["repair", "stabilisation"],
  ["gossip", "gossip"],
];

/** Return [role, label] pairs for the messages of a user's `node`, or of the built-in store if `node` is null. */
export function roleNames(node: NodeInfo | null): typeof ROLE_NAMES {
  if (!node) return ROLE_NAMES;
  const nodeRoles = ownKinds(node).map((kind, i) => [hueAt(i), kind] as const);
  return hasTwoLayers(node) ? [...nodeRoles, ["gossip", "membership"]] : nodeRoles;
}

/** Return whether the node's peers send membership messages as well as a separate layer of application messages. */
export const hasTwoLayers = (node: NodeInfo): boolean =>
  node.lists === "protocol" || (node.gossip.length > 0 && node.messages.length > 0);

/** Return whether a node sends only membership messages, as in the course's first assignment. */
export const onlyGossips = (node: NodeInfo): boolean => node.gossip.length > 0 && !node.messages.length;

/** Return the node's message kinds that each get their own colour. */
export const ownKinds = (node: NodeInfo): readonly string[] => (onlyGossips(node) ? node.gossip : node.messages);

/** Return whether `kind` is "MP1" or "MP2", the placeholders for C++ messages whose real kind is unknown. */
export const isUnnamed = (kind: string, node: NodeInfo | null): boolean =>
  Boolean(node?.gossip.length) && /^MP[12]$/.test(kind);

/** Return the role of a message kind. A user's node may use any kind name, so pass `isMembership` to give the layer. */
export function roleOf(kind: string, node: NodeInfo | null = null, isMembership = false): MessageRole {
  if (node && (!isMembership || onlyGossips(node))) return hueAt(ownKinds(node).indexOf(kind));
  return node ? "gossip" : (ROLES[kind] ?? "gossip");
}

/** The delivery outcomes in the `fates` of a `MessageWindow`: on its way, lost by chance, cut off, or held back. */
export const IN_FLIGHT = 0;
export const LOST = 1;
export const CUT = 2;
export const HELD = 3;

/**
 * A message's delivery outcome. Its line ends in an arrowhead (arrives), a cross (lost), a bar (cut) or nothing (held).
 */
export type MessageFate = "arrives" | "lost" | "cut" | "held";

/** Return the tick in which a message was sent. A message id is `<tick><m or s><number>`, such as `40m7`. */
export const sentIn = (id: string): number => parseInt(id, 10);
export const isGossip = (id: string): boolean => id.includes("m");
/** Return whether a message id belongs to a duplicate that a fault has made. */
export const isCopy = (id: string): boolean => id.includes("+");

/** Return the outcome to draw for a numeric delivery outcome. A held message that has an `arrival` tick "arrives". */
export function fateOf(fate: number, arrival: number | null): MessageFate {
  if (fate === LOST) return "lost";
  if (fate === CUT) return "cut";
  return arrival === null && fate === HELD ? "held" : "arrives";
}
