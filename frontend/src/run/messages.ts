/** Roles and fates of messages, shared by all views that draw them. */

export type MessageRole = "gossip" | "query" | "write" | "reply" | "repair";

/** Roles of the store's messages; all other kinds are gossip. An operation has a query round and a write round. */
const ROLES: Readonly<Record<string, MessageRole>> = {
  create: "query",
  read: "query",
  update: "query",
  delete: "query",
  write: "write",
  reply: "reply",
  digest: "repair",
  offer: "repair",
  answer: "repair",
  transfer: "repair",
  "hand-over-request": "repair",
  "hand-over": "repair",
  "leave-transfer": "repair",
  "leave-reply": "repair",
};

/** Labels of the roles, the most frequent last. */
export const ROLE_NAMES: readonly (readonly [MessageRole, string])[] = [
  ["query", "query"],
  ["write", "write"],
  ["reply", "reply"],
  ["repair", "stabilisation"],
  ["gossip", "gossip"],
];

export const roleOf = (kind: string): MessageRole => ROLES[kind] ?? "gossip";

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
