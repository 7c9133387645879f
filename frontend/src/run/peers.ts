/** Appearance of peers: their actual state, or one observer's local view. */
import { type KeyView, NOT_LISTED, type PeerView, type RunInfo, type Snapshot, type TimerView } from "../wire";

export type Status =
  "waiting" | "joining" | "alive" | "suspected" | "crashed" | "removed" | "leaving" | "left" | "self" | "unlisted";

export interface PeerAppearance {
  readonly status: Status;
  /** Share of the live members that suspect this peer, 0 to 1. */
  readonly suspicion: number;
  /** Text beside the peer; empty if it is healthy. */
  readonly note: string;
  /** The note begins with the status, so nothing needs both. */
  readonly notesStatus?: boolean;
  /** Ticks per turn of the peer; 0: paused. */
  readonly pace?: number;
  /** Draw it faded. */
  readonly isFaded?: boolean;
  /** Of a user's node: lines above the note, and the value that colours its disc. */
  readonly attributes?: readonly string[];
  readonly tint?: { readonly word: string; readonly color: string; readonly isUsual: boolean };
  /** Its node has a look of its own, whose label comes first in `attributes`. */
  readonly hasLook?: boolean;
  /** The timer that is drawn around it, and the peers that it points at. */
  readonly arc?: TimerView | null | undefined;
  readonly arrows?: readonly number[] | undefined;
  /** By peer, the names of the pointers that are drawn while it is selected. */
  readonly pointers?: Readonly<Record<string, string>> | undefined;
}

export type DetectorLimits = Pick<RunInfo, "t_fail" | "t_cleanup"> & Partial<Pick<RunInfo, "node">>;

/** Address of a peer, in the course's format. */
export const address = (peer: number): string => `${peer}.0.0.0:0`;

/** Label of a peer's state. */
export const stateLabel = (state: PeerView["state"]): string => (state === "failed" ? "crashed" : state);

export function isUp(peer: PeerView): boolean {
  return peer.state === "member" || peer.state === "joining" || peer.state === "leaving";
}

const memberCount = (peers: readonly PeerView[]): number =>
  peers.reduce((sum, peer) => sum + (peer.state === "member" ? 1 : 0), 0);

/** Number of live members besides `peer`. */
export const others = (peer: PeerView, peers: readonly PeerView[], members = memberCount(peers)): number =>
  members - (peer.state === "member" ? 1 : 0);

export function actualAppearance(
  peer: PeerView,
  peers: readonly PeerView[],
  limits?: DetectorLimits,
  members = memberCount(peers),
): PeerAppearance {
  const observers = Math.max(others(peer, peers, members), peer.suspected_by);
  const suspicion = observers ? peer.suspected_by / observers : 0;
  switch (peer.state) {
    case "waiting":
      return { status: "waiting", suspicion: 0, note: "" };
    case "joining":
      return { status: "joining", suspicion: 0, note: "joining", notesStatus: true };
    case "leaving":
      return { status: "leaving", suspicion, note: "leaving", notesStatus: true };
    case "left":
      return { status: "left", suspicion, note: `left at ${peer.since}`, notesStatus: true };
    case "failed":
      return peer.known_by === 0 && limits?.node?.lists !== null
        ? { status: "removed", suspicion: 0, note: "removed by all", notesStatus: true }
        : {
            status: "crashed",
            suspicion,
            note: suspicion ? describeDetection(peer, observers) : `crashed at ${peer.since}`,
            notesStatus: !suspicion,
          };
    case "member":
      return peer.suspected_by
        ? {
            status: "suspected",
            suspicion,
            note: [describePace(peer), suspectedBy(peer, observers)].filter(Boolean).join(", "),
            notesStatus: peer.pace === 1,
            pace: peer.pace,
          }
        : { status: "alive", suspicion: 0, note: describePace(peer), pace: peer.pace };
  }
}

/** Describe the pace of a peer; empty if it takes a turn every tick. */
export function describePace({ pace }: PeerView): string {
  if (pace === 1) return "";
  return pace === 0 ? "paused" : `slow, ${fraction(pace)} pace`;
}

const FRACTIONS: Readonly<Record<number, string>> = { 2: "½", 3: "⅓", 4: "¼", 5: "⅕", 6: "⅙", 8: "⅛" };

/** Format 1/`parts`. */
const fraction = (parts: number): string => FRACTIONS[parts] ?? `1/${parts}`;

const suspectedBy = (peer: PeerView, observers: number): string => `suspected by ${peer.suspected_by}/${observers}`;

/** Once the first members have removed a peer, fewer suspect it, which would read like a recovery. */
const describeDetection = (peer: PeerView, observers: number): string =>
  peer.known_by < observers ? `listed by ${peer.known_by}/${observers}` : suspectedBy(peer, observers);

/** Appearance of a member in the local view of an observer. `age`: ticks since its last heartbeat. */
export function observedAppearance(
  observer: number,
  member: number,
  age: number,
  limits: DetectorLimits,
): PeerAppearance {
  if (observer === member) return { status: "self", suspicion: 0, note: "observer" };
  if (age === NOT_LISTED) return { status: "unlisted", suspicion: 0, note: "not listed" };
  if (age > limits.t_fail)
    return {
      status: "suspected",
      suspicion: 1,
      note: limits.node?.lists === "node" ? "suspected" : `silent for ${age}`,
      notesStatus: limits.node?.lists === "node",
    };
  return { status: "alive", suspicion: 0, note: "" };
}

/** Appearance of all peers in the local views on one side of a partition. */
export function sideAppearances(snapshot: Snapshot, side: readonly number[], limits: DetectorLimits): PeerAppearance[] {
  const here = new Set(side);
  const observers = snapshot.peers.filter((peer) => here.has(peer.peer) && isUp(peer));
  return snapshot.peers.map((peer) => {
    const ages = observers
      .filter(({ peer: other }) => other !== peer.peer)
      .map(({ peer: other }) => ageOf(snapshot, other, peer.peer));
    const known_by = ages.filter((age) => age !== NOT_LISTED).length;
    const suspected_by = ages.filter((age) => age !== NOT_LISTED && age > limits.t_fail).length;
    if (here.has(peer.peer)) return actualAppearance({ ...peer, known_by, suspected_by }, observers, limits);
    return { status: "unlisted", suspicion: suspected_by / Math.max(1, known_by), note: "" };
  });
}

const decoded = new WeakMap<Snapshot, Uint8Array>();
/** The last ages that were decoded: in a large cluster many snapshots in a row have the same. */
let latest = { text: "", bytes: new Uint8Array() as Uint8Array };

/** Ages of heartbeats as bytes: one row per observer, one column per member. null: not in the snapshot. */
export function agesOf(snapshot: Snapshot): Uint8Array | null {
  if (snapshot.ages === null) return null;
  let bytes = decoded.get(snapshot) ?? (latest.text === snapshot.ages ? latest.bytes : undefined);
  if (!bytes) {
    // A plain loop: with 1,000 peers and more this is a million bytes, once a second.
    const text = atob(snapshot.ages);
    bytes = new Uint8Array(text.length);
    for (let i = 0; i < text.length; i++) bytes[i] = text.charCodeAt(i);
    latest = { text: snapshot.ages, bytes };
  }
  if (!decoded.has(snapshot)) decoded.set(snapshot, bytes);
  return bytes;
}

/** Number of peers that share a row and a column of the ages; 1: each pair has its own. */
export const blockOf = (snapshot: Snapshot): number =>
  Math.max(1, Math.ceil(snapshot.peers.length / snapshot.ages_side));

/** The first and the last peer of a row or column of the ages. */
export function peersOf(snapshot: Snapshot, index: number): readonly [number, number] {
  const block = blockOf(snapshot);
  return [index * block + 1, Math.min(snapshot.peers.length, (index + 1) * block)];
}

/**
 * Ticks since the last heartbeat of `member` that `observer` knows; `NOT_LISTED` if it does not list the member.
 *
 * In a large cluster, the greatest age in the block of the two.
 */
export function ageOf(snapshot: Snapshot, observer: number, member: number): number {
  const block = blockOf(snapshot);
  const index = (peer: number) => Math.floor((peer - 1) / block);
  return agesOf(snapshot)?.[index(observer) * snapshot.ages_side + index(member)] ?? NOT_LISTED;
}

/** Appearance of every peer: its actual state, or the local view of `observer`. */
export function peerAppearances(snapshot: Snapshot, observer: number | null, limits: DetectorLimits): PeerAppearance[] {
  const members = memberCount(snapshot.peers);
  return snapshot.peers.map((peer) =>
    observer === null
      ? actualAppearance(peer, snapshot.peers, limits, members)
      : observedAppearance(observer, peer.peer, ageOf(snapshot, observer, peer.peer), limits),
  );
}

/** Whether a replica of a key has no copy, or some peer has an old one. */
export const lacksCopy = ({ replicas, holders, stale }: KeyView): boolean =>
  stale.length > 0 || replicas.some((peer) => !holders.includes(peer));

/** A snapshot has the copies of running peers only, so these may well have one. */
export const crashedReplicas = ({ replicas }: KeyView, { peers }: Pick<Snapshot, "peers">): number[] =>
  replicas.filter((peer) => peers[peer - 1]?.state === "failed");
