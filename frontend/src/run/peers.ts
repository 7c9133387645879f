/** Decides how each peer is drawn, either in its actual state or as one observer's member list has it. */
import { type KeyView, NOT_LISTED, type PeerView, type RunInfo, type Snapshot, type TimerView } from "../wire";

export type Status =
  "waiting" | "joining" | "alive" | "suspected" | "crashed" | "removed" | "leaving" | "left" | "self" | "unlisted";

export interface PeerAppearance {
  readonly status: Status;
  /** The fraction of the live members that suspect this peer, from 0 to 1. */
  readonly suspicion: number;
  /** The text to show beside the peer. It is empty if the peer is healthy. */
  readonly note: string;
  /** Whether `note` already states the status, so that a view need not show both. */
  readonly notesStatus?: boolean;
  /** The peer takes one turn every `pace` ticks. 0 means that it is paused. */
  readonly pace?: number;
  /** Whether to draw the peer faded. */
  readonly isFaded?: boolean;
  /** For a user's node, the lines of text to show above the note. */
  readonly attributes?: readonly string[];
  /** For a user's node, the colour of the peer's disc and the value that it stands for. */
  readonly tint?: { readonly word: string; readonly color: string; readonly isUsual: boolean };
  /** Whether the node defines its own label, which then comes first in `attributes`. */
  readonly hasLook?: boolean;
  /** The timer to draw as an arc around the peer. */
  readonly arc?: TimerView | null | undefined;
  /** The peers to draw arrows to. */
  readonly arrows?: readonly number[] | undefined;
  /** The label of the pointer to each target peer. Pointers are only drawn while this peer is selected. */
  readonly pointers?: Readonly<Record<string, string>> | undefined;
}

/** The values of a peer's `pace` that mean that it is paused, and that it takes a turn in every tick. */
export const PAUSED_PACE = 0;
export const FULL_PACE = 1;

export type DetectorLimits = Pick<RunInfo, "t_fail" | "t_cleanup"> & Partial<Pick<RunInfo, "node">>;

/** Return a peer's address in the course's format, such as `3.0.0.0:0`. */
export const address = (peer: number): string => `${peer}.0.0.0:0`;

/** Return the word that the page shows for a peer's state. "failed" is shown as "crashed". */
export const stateLabel = (state: PeerView["state"]): string => (state === "failed" ? "crashed" : state);

export function isUp(peer: PeerView): boolean {
  return peer.state === "member" || peer.state === "joining" || peer.state === "leaving";
}

const memberCount = (peers: readonly PeerView[]): number =>
  peers.reduce((sum, peer) => sum + (peer.state === "member" ? 1 : 0), 0);

/** Return the number of live members other than `peer`. Pass the total as `members` to avoid counting it again. */
export const others = (peer: PeerView, peers: readonly PeerView[], members = memberCount(peers)): number =>
  members - (peer.state === "member" ? 1 : 0);

/** Return how to draw a peer in its actual state, including how many members suspect it. */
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
            notesStatus: peer.pace === FULL_PACE,
            pace: peer.pace,
          }
        : { status: "alive", suspicion: 0, note: describePace(peer), pace: peer.pace };
  }
}

/** Return a label for a paused or slowed peer, or "" if the peer takes a turn in every tick. */
export function describePace({ pace }: PeerView): string {
  if (pace === FULL_PACE) return "";
  return pace === PAUSED_PACE ? "paused" : `slow, ${formatOneOver(pace)} speed`;
}

const FRACTIONS: Readonly<Record<number, string>> = { 2: "½", 3: "⅓", 4: "¼", 5: "⅕", 6: "⅙", 8: "⅛" };

const formatOneOver = (parts: number): string => FRACTIONS[parts] ?? `1/${parts}`;

const suspectedBy = (peer: PeerView, observers: number): string => `suspected by ${peer.suspected_by}/${observers}`;

/**
 * Once removals begin, count the members that still list the peer. A falling suspicion count would look like recovery.
 */
const describeDetection = (peer: PeerView, observers: number): string =>
  peer.known_by < observers ? `listed by ${peer.known_by}/${observers}` : suspectedBy(peer, observers);

/** Return how to draw `member` as `observer` sees it. `age` is the age of the member's last heartbeat in ticks. */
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

/** Return how to draw every peer as the peers on one `side` of a partition see it. */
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
/** The ages that were decoded last. In a large cluster, many consecutive snapshots share the same ages. */
let latest = { text: "", bytes: new Uint8Array() as Uint8Array };

/** Decode the matrix of heartbeat ages (a row per observer, a column per member), or return null if there is none. */
export function agesOf(snapshot: Snapshot): Uint8Array | null {
  if (snapshot.ages === null) return null;
  let bytes = decoded.get(snapshot) ?? (latest.text === snapshot.ages ? latest.bytes : undefined);
  if (!bytes) {
    // A plain loop is fastest. With 1,000 peers or more, it decodes a million bytes every second.
    const text = atob(snapshot.ages);
    bytes = new Uint8Array(text.length);
    for (let i = 0; i < text.length; i++) bytes[i] = text.charCodeAt(i);
    latest = { text: snapshot.ages, bytes };
  }
  if (!decoded.has(snapshot)) decoded.set(snapshot, bytes);
  return bytes;
}

/** Return how many peers share one row or column of the heartbeat age matrix. This is 1 except in large clusters. */
export const blockSizeOf = (snapshot: Snapshot): number =>
  Math.max(1, Math.ceil(snapshot.peers.length / snapshot.ages_side));

/** Return the first and the last peer that row or column `index` of the heartbeat age matrix covers. */
export function peersOf(snapshot: Snapshot, index: number): readonly [number, number] {
  const block = blockSizeOf(snapshot);
  return [index * block + 1, Math.min(snapshot.peers.length, (index + 1) * block)];
}

/**
 * Return the age in ticks of the newest heartbeat that `observer` has of `member`, or `NOT_LISTED` if it has none.
 *
 * A large cluster stores one age per block of peers, so the result is then the greatest age in that block.
 */
export function ageOf(snapshot: Snapshot, observer: number, member: number): number {
  const block = blockSizeOf(snapshot);
  const index = (peer: number) => Math.floor((peer - 1) / block);
  return agesOf(snapshot)?.[index(observer) * snapshot.ages_side + index(member)] ?? NOT_LISTED;
}

/** Return how to draw each peer as `observer` sees it, or in its actual state if `observer` is null. */
export function peerAppearances(snapshot: Snapshot, observer: number | null, limits: DetectorLimits): PeerAppearance[] {
  const members = memberCount(snapshot.peers);
  return snapshot.peers.map((peer) =>
    observer === null
      ? actualAppearance(peer, snapshot.peers, limits, members)
      : observedAppearance(observer, peer.peer, ageOf(snapshot, observer, peer.peer), limits),
  );
}

/** Return whether a replica lacks the newest version of a key, or any peer holds an outdated version. */
export const lacksCopy = ({ replicas, holders, stale }: KeyView): boolean =>
  stale.length > 0 || replicas.some((peer) => !holders.includes(peer));

/** Return a key's crashed replicas. They may still have a copy, because a snapshot only lists running peers' copies. */
export const crashedReplicas = ({ replicas }: KeyView, { peers }: Pick<Snapshot, "peers">): number[] =>
  replicas.filter((peer) => peers[peer - 1]?.state === "failed");
