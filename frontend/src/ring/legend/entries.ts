/** The texts of the ring's legend, and functions that select the entries for the symbols that a ring shows. */
import type { FollowedKey } from "../../run/followedKey";
import { HELD, IN_FLIGHT, isUnnamed, type MessageRole, roleNames } from "../../run/messages";
import type { PeerAppearance, Status } from "../../run/peers";
import { HUES } from "../../ui/hues";
import { type FaultImpact, MAX_DETAILED, type NodeInfo } from "../../wire";
import type { Flight } from "../flights";
import type { PeerMark } from "../peerMarks";

/** The name of a symbol that the legend draws as a simple SVG path, such as the position of a key or a repair arrow. */
export type Shape = keyof typeof SHAPES;

export type LegendSymbol =
  | { readonly peer: PeerAppearance }
  | { readonly mark: PeerMark }
  | { readonly shape: Shape }
  | { readonly role: MessageRole }
  | { readonly fault: FaultImpact };

export interface LegendEntry {
  /** The unique name of the entry. An element of the ring refers to it in its `data-legend` attribute. */
  readonly name: string;
  readonly label: string;
  /** What the symbol means. It is also the tooltip of the symbol on the ring. */
  readonly help: string;
  readonly symbol: LegendSymbol;
}

type Words = readonly [label: string, help: string];

const STATUSES: Readonly<Record<Status, Words>> = {
  alive: ["alive", "A running peer. Its circle is larger when it holds more keys."],
  waiting: ["not started", "A peer that has not started yet."],
  joining: ["joining", "This peer is running and has asked to join the group. It is not a member yet."],
  suspected: ["suspected", "The length of the orange arc shows the fraction of members that suspect this peer."],
  crashed: ["crashed", "This peer has stopped without telling any other peer."],
  removed: ["crashed and removed", "This peer has crashed, and no live member lists it any more."],
  leaving: ["leaving", "This peer has begun to leave the group on purpose."],
  left: ["left", "This peer has left the group on purpose."],
  self: ["observer", "The ring shows this peer's member list. The list may be wrong."],
  unlisted: ["on another side", "The network is split, and this peer is in another part of it."],
};
/** The texts that replace those in `STATUSES` while the ring shows one observer's member list. */
const LOCAL_STATUSES: Readonly<Partial<Record<Status, Words>>> = {
  alive: ["listed", "The observer lists this peer."],
  suspected: ["suspected", "The observer still lists this peer, but suspects that it has crashed."],
  unlisted: ["not listed", "The observer does not list this peer."],
};

const PEER_MARKS: Readonly<Record<string, Words>> = {
  client: ["coordinator", "The client has sent its request to this peer, which asks the replicas."],
  yes: ["answered", "This replica has stored or read its copy. An arrow head shows that its reply has arrived."],
  no: ["refused", "This replica has refused the operation, for example because it does not have the key."],
  replied: [
    "answered, no change",
    "This replica's reply has arrived, but it has not changed its copy. That happens in the first round of a write, or if the replica has a newer copy.",
  ],
  underway: ["reply on its way", "This replica has sent a reply, which the coordinator has not received yet."],
  "lost-reply": ["reply lost", "This replica has sent a reply, but the network lost it, or its receiver had crashed."],
  late: ["too late", "The operation ended before this replica's reply could arrive."],
  ignored: [
    "not counted",
    "This reply has arrived, but does not count. For example, the replica expects a newer write.",
  ],
  waiting: ["no answer", "This replica has not replied to the latest request. The request may not have reached it."],
  rank: ["replica 1, 2, 3", "The replicas of the selected key, in clockwise order. Replica 1 is the primary."],
  differs: ["differs", "This peer has a different state in the other run."],
  initial: [
    "attribute",
    "The letter on a peer is the first letter of an attribute's value. The peer's colour also depends on this value.",
  ],
};

const SHAPES = {
  place: ["key", "The ring position of the key that you follow. It is a hash of the key's name."],
  way: [
    "its replicas",
    "This arc goes clockwise from the key to its last replica. The peers on this arc should hold the key.",
  ],
  newest: ["value", "The value that this peer holds for the key. It is the newest value."],
  stale: ["old value", "This peer holds an old value for the key. A newer write has replaced it."],
  missing: ["no copy", "This peer is a replica of the key, but has no copy of it."],
  gone: ["value at a crashed peer", "The value that this peer held when it crashed."],
  repair: ["repair", "A copy is on its way to a replica that lacks it."],
  seats: [
    "quorum",
    "A filled circle is a reply that has arrived. Each empty circle means that one more reply is needed.",
  ],
  unknown: ["arrival unknown", "This replica has logged a result. The run does not record whether its reply arrived."],
  keys: ["keys", "Each short line is one key, at its position on the ring. Click a line to follow that key."],
  lacking: ["key lacks a copy", "A replica of this key has no copy, or has an old copy."],
  "key-missing": [
    "missing key",
    "A client was told that this key is stored. Now no running peer has it, or a read does not find it.",
  ],
  "key-wrong": [
    "wrong value",
    "This key has a value that a later write has replaced, or a read of it gets a wrong answer.",
  ],
  "key-returned": ["back after a delete", "A client was told that this key is deleted, but the key exists again."],
  "key-restored": ["restored key", "This key was damaged a short time ago, and is no longer damaged."],
  positions: ["virtual node", "Each peer has several positions on the ring. This mark is one of them."],
  path: ["message", "A message involved in the event shown. The numbers give the order of the hops."],
  pointers: [
    "pointer",
    "A pointer from one peer to another, such as an entry in a finger table. Select a peer to see its pointers.",
  ],
  arrow: ["the node's own arrow", "The node's code draws this arrow in its method _look_."],
  lost: ["lost", "A message that does not arrive, because it was lost or its link is cut."],
  held: ["held", "A message that is delayed on its way."],
  tear: ["split", "No message crosses this line."],
} as const satisfies Record<string, Words>;

const ROLES: Readonly<Partial<Record<MessageRole, string>>> = {
  gossip: "A message about the members, such as a list of heartbeats.",
  query: "The coordinator asks a replica for its copy.",
  write: "The coordinator sends a replica the new copy.",
  reply: "A replica answers the coordinator.",
  repair: "Replicas compare or move their copies. This happens without a request from a client.",
};

const FAULTS: Readonly<Partial<Record<FaultImpact, Words>>> = {
  cuts: ["cut link", "This link is cut, so no message gets through. An arrow means that only one direction is cut."],
  loses: ["message loss", "Some messages are lost."],
  holds: ["delay", "Messages take longer than one tick."],
  alters: ["duplicates or reordering", "Messages arrive twice, or not in the order in which they were sent."],
  skews: ["wrong clock", "The clock of this peer is wrong by the number of ticks shown."],
  crashes: ["future crashes", "An active fault will crash peers later."],
};

/** Return the short name of a fault's effect, such as "cut link", or undefined if `does` is no such effect. */
export const faultName = (does: string): string | undefined => FAULTS[does as FaultImpact]?.[0];

const entry = (name: string, [label, help]: Words, symbol: LegendSymbol): LegendEntry => ({
  name,
  label,
  help,
  symbol,
});
const shapeEntry = (shape: Shape): LegendEntry => entry(shape, SHAPES[shape], { shape });

function peerEntry(name: string, words: Words, look: Partial<PeerAppearance>): LegendEntry {
  return entry(name, words, { peer: { status: "alive", suspicion: 0, note: "", ...look } });
}

/** Return the name of the entry that explains the disc of a peer. */
export function entryNameOf({ status, tint, isFaded }: PeerAppearance): string {
  if (status !== "alive") return `peer ${status}`;
  return isFaded ? "faded" : tint ? `tint ${tint.word}` : "peer alive";
}

/**
 * Return the legend entries for the statuses, colours, timers and speeds that occur among the peers.
 *
 * @param isLocalView Whether `appearances` show one observer's member list instead of the actual state.
 */
export function peerEntries(appearances: readonly PeerAppearance[], isLocalView: boolean): LegendEntry[] {
  const statuses = new Set<Status>();
  const tints = new Map<string, NonNullable<PeerAppearance["tint"]>>();
  const timers = new Set<string>();
  const paces = new Set<number>();
  let hasFaded = false;
  for (const { status, suspicion, tint, hasLook, arc, pace = 1, isFaded } of appearances) {
    if (status !== "alive" || !tint) statuses.add(status);
    if (suspicion) statuses.add("suspected");
    // A peer with a `_look_` has a label that explains its colour, unless the group is too large for labels.
    if (tint && (!hasLook || appearances.length > MAX_DETAILED)) tints.set(tint.word, tint);
    if (arc) timers.add(arc.call.split("(")[0]!);
    // A pace of 0 means paused. All slow peers share one entry, whose symbol is drawn with a pace of 3.
    if (pace !== 1) paces.add(pace && 3);
    hasFaded ||= Boolean(isFaded) && status === "alive";
  }
  const timerTint = { word: "", color: "var(--left)", isUsual: true };
  return [
    ...[...tints.values()]
      .slice(0, HUES.length)
      .map((tint) => peerEntry(`tint ${tint.word}`, [tint.word, "A running peer in this state."], { tint })),
    ...(Object.keys(STATUSES) as Status[])
      .filter((status) => statuses.has(status))
      .map((status) =>
        peerEntry(`peer ${status}`, (isLocalView && LOCAL_STATUSES[status]) || STATUSES[status], {
          status,
          suspicion: status === "suspected" ? 0.4 : 0,
        }),
      ),
    ...(hasFaded
      ? [
          peerEntry("faded", ["not involved", "A running peer that is not involved in the event shown."], {
            isFaded: true,
          }),
        ]
      : []),
    ...[...timers].slice(0, 3).map((call) =>
      peerEntry(`timer ${call}`, [`time until ${call}`, "The arc gets shorter until the node's timer fires."], {
        tint: timerTint,
        arc: { call, ticks: 3, left: 2 },
      }),
    ),
    ...[...paces].map((pace) =>
      pace
        ? peerEntry("slow", ["slow", "This peer runs its code only once every few ticks."], { pace })
        : peerEntry("paused", ["paused", "This peer does not run its code. Messages for it wait until it continues."], {
            pace,
          }),
    ),
  ];
}

/** Return one legend entry for each kind of mark in `marks`, except for faults, which `faultEntries` handles. */
export const markEntries = (marks: readonly PeerMark[]): LegendEntry[] =>
  Object.entries(PEER_MARKS).flatMap(([name, words]) => {
    const mark = marks.find(({ legend }) => legend === name);
    return mark ? entry(name, words, { mark }) : [];
  });

/** Return the legend entries of the shapes that have a truthy value in `isDrawn`. */
export const shapeEntries = (isDrawn: Readonly<Partial<Record<Shape, unknown>>>): LegendEntry[] =>
  (Object.keys(SHAPES) as Shape[]).filter((shape) => isDrawn[shape]).map(shapeEntry);

/** Return which symbols the ring draws for a followed key's copies and repairs, as input for `shapeEntries`. */
export const shapesOfCopies = ({ copies, repairs }: FollowedKey): Partial<Record<Shape, boolean>> => ({
  ...Object.fromEntries(
    copies.filter(({ state, value }) => state !== "gone" || value).map(({ state }) => [state, true]),
  ),
  repair: repairs.length > 0,
});

/** Return one legend entry for each distinct fault effect. */
export const faultEntries = (effects: readonly FaultImpact[]): LegendEntry[] =>
  [...new Set(effects)].map((does) => entry(does, FAULTS[does] ?? [does, "An active fault."], { fault: does }));

/** A kind of message stays in the legend for this many ticks after it was drawn, so that the legend does not flicker. */
const LINGER_TICKS = 12;

/** Tracks which kinds of messages a ring has drawn within the last `LINGER_TICKS` ticks. */
export class RecentMessages {
  private readonly lastDrawn = new Map<string, number>();

  /** Record the messages that are drawn at `tick`, and return the legend entries for all recently drawn kinds. */
  entries(flights: readonly Flight[], tick: number, node: NodeInfo | null): LegendEntry[] {
    for (const { role, kind, fate } of flights) {
      this.lastDrawn.set(node && role !== "gossip" ? `own ${kind}` : role, tick);
      if (fate !== IN_FLIGHT) this.lastDrawn.set(fate === HELD ? "held" : "lost", tick);
    }
    const isRecent = (name: string) => {
      const age = tick - (this.lastDrawn.get(name) ?? -Infinity);
      return age >= 0 && age <= LINGER_TICKS;
    };
    return [
      ...roleNames(node)
        .filter(([role, kind]) => (isRecent(role) || isRecent(`own ${kind}`)) && !isUnnamed(kind, node))
        .map(([role, kind]) =>
          entry(`message ${kind}`, [kind, ROLES[role] ?? "A message of this kind, sent by the node's code."], { role }),
        ),
      ...shapeEntries({ lost: isRecent("lost"), held: isRecent("held") }),
    ];
  }
}
