/** Measures the progress of failure detection: how many live members suspect the crashed peers or have removed them. */
import { NOT_LISTED, type PeerView, type PropertyChange, type Snapshot } from "../wire";
import { ageOf, type DetectorLimits } from "./peers";
import { plural } from "./phrasing";

export interface Detection {
  readonly crashed: readonly number[];
  /** The number of live members. */
  readonly observers: number;
  /** The number of members that have removed all crashed peers. */
  readonly removed: number;
  /** The number of members that have noticed all crashes, but have not removed all crashed peers yet. */
  readonly suspecting: number;
  /** Whether at least one member has removed at least one crashed peer. */
  readonly isRemoving: boolean;
  /** A label for each member, such as "suspects 4". There are none in a large group, or once detection is complete. */
  readonly notes: ReadonlyMap<number, string>;
}

/** The largest group whose member lists are read. With more peers, that would be slow and the labels illegible. */
const MAX_READ_LISTS = 50;

/** Return the crashed peers that some member still lists, together with the peers that crashed last. */
export function recentlyCrashed(peers: readonly PeerView[]): PeerView[] {
  const crashed = peers.filter(({ state }) => state === "failed");
  const last = crashed.reduce((latest, { since }) => Math.max(latest, since), 0);
  return crashed.filter(({ known_by, since }) => known_by > 0 || since === last);
}

/** Return the property change at which every member first listed all others, or undefined if that has not happened. */
export const findAllJoined = (properties: readonly PropertyChange[]): PropertyChange | undefined =>
  properties.find(({ name, standing }) => name === "completeness" && standing === "holds");

/** Return whether any of these peers crashed before all peers had joined. Some members may never have listed it. */
export function crashedWhileJoining(crashed: readonly PeerView[], properties: readonly PropertyChange[]): boolean {
  const joined = findAllJoined(properties);
  if (joined) return crashed.some(({ since }) => since < joined.tick);
  return properties.some(({ name }) => name === "completeness");
}

const nameFew = (peers: readonly number[]): string =>
  peers.length > 2 ? plural(peers.length, "peer") : peers.join(", ");

/** Count the members that suspect or have removed the `crashed` peers. Returns null if either group is empty. */
export function findDetection(shown: Snapshot, crashed: readonly PeerView[], limits: DetectorLimits): Detection | null {
  const members = shown.peers.filter(({ state }) => state === "member");
  if (!crashed.length || !members.length) return null;
  const [numbers, observers] = [crashed.map(({ peer }) => peer), members.length];
  const notes = new Map<number, string>();
  const isRemoving = crashed.some(({ known_by }) => known_by < observers);

  if (shown.ages === null || shown.peers.length > MAX_READ_LISTS) {
    // Without the member lists, we estimate from the crashed peer that the fewest members have noticed.
    const fewest = (count: (peer: PeerView) => number) => Math.max(0, Math.min(observers, ...crashed.map(count)));
    const removed = fewest(({ known_by }) => observers - known_by);
    const noticed = fewest(({ known_by, suspected_by }) => observers - known_by + suspected_by);
    return { crashed: numbers, observers, removed, suspecting: noticed - removed, isRemoving, notes };
  }

  let [removed, suspecting] = [0, 0];
  for (const { peer, since } of members) {
    const unlisted = numbers.filter((other) => ageOf(shown, peer, other) === NOT_LISTED);
    const suspected = numbers.filter((other) => !unlisted.includes(other) && ageOf(shown, peer, other) > limits.t_fail);
    if (unlisted.length === numbers.length) removed++;
    else if (unlisted.length + suspected.length === numbers.length) suspecting++;
    // A member that started after a crash may never have listed that peer.
    const gone = unlisted.filter((other) => shown.peers[other - 1]!.since >= since);
    if (gone.length) notes.set(peer, `removed ${nameFew(gone)}`);
    else if (suspected.length) notes.set(peer, `suspects ${nameFew(suspected)}`);
  }
  return {
    crashed: numbers,
    observers,
    removed,
    suspecting,
    isRemoving,
    notes: removed === observers ? new Map() : notes,
  };
}
