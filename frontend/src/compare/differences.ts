/** Finds the differences between two runs, and describes each with one text for run A and one for run B. */
import { attributeAt } from "../run/attributes";
import type { LossBand } from "../run/history";
import { ageOf, blockSizeOf, stateLabel, FULL_PACE, PAUSED_PACE } from "../run/peers";
import { plural } from "../run/phrasing";
import { type Comparison, NOT_LISTED, type KeyView, type Mark, type PeerView, type Snapshot } from "../wire";

/** The differences in one peer or key, named by `what`. `a[i]` and `b[i]` describe the same aspect in the two runs. */
export interface SnapshotDifference<T> {
  readonly what: T;
  readonly a: readonly string[];
  readonly b: readonly string[];
}

/** The maximum number of peers that a text names. For more peers, it gives only their number. */
const MAX_LISTED = 6;

/** Return the peers whose state, speed, member list, suspicions, copy count or attributes differ in two snapshots. */
export function peerDifferences(a: Snapshot, b: Snapshot): SnapshotDifference<number>[] {
  const differences: SnapshotDifference<number>[] = [];
  const peerCount = Math.max(a.peers.length, b.peers.length);
  const [listedA, listedB] = [memberLists(a), memberLists(b)];
  for (let peer = 1; peer <= peerCount; peer++) {
    const pairs = [
      ...stateDifferences(a.peers[peer - 1], b.peers[peer - 1]),
      ...listDifferences(listedA(peer), listedB(peer), peerCount),
      ...attributeDifferences(a, b, peer),
    ];
    if (pairs.length)
      differences.push({ what: peer, a: pairs.map(([left]) => left), b: pairs.map(([, right]) => right) });
  }
  return differences;
}

type TextPair = readonly [string, string];

function stateDifferences(a: PeerView | undefined, b: PeerView | undefined): TextPair[] {
  if (!a || !b) return [[a ? stateLabel(a.state) : "does not exist", b ? stateLabel(b.state) : "does not exist"]];
  const pairs: TextPair[] = [];
  const addIfDifferent = (left: string, right: string) => left !== right && pairs.push([left, right]);
  addIfDifferent(stateLabel(a.state), stateLabel(b.state));
  addIfDifferent(pace(a), pace(b));
  addIfDifferent(`suspected by ${a.suspected_by || "none"}`, `suspected by ${b.suspected_by || "none"}`);
  addIfDifferent(copyCount(a), copyCount(b));
  return pairs;
}

function attributeDifferences(a: Snapshot, b: Snapshot, peer: number): TextPair[] {
  // A crashed peer has no attributes, so all of them would be reported as different.
  if (a.peers[peer - 1]?.state !== b.peers[peer - 1]?.state) return [];
  const text = (shown: Snapshot, name: string) => `${name} ${attributeAt(shown, peer, name) ?? "is not set"}`;
  return Object.keys({ ...a.attributes[peer - 1], ...b.attributes[peer - 1] })
    .map((name): TextPair => [text(a, name), text(b, name)])
    .filter(([left, right]) => left !== right);
}

const pace = ({ pace }: PeerView): string =>
  pace === FULL_PACE ? "normal speed" : pace === PAUSED_PACE ? "paused" : `one turn every ${pace} ticks`;

const copyCount = ({ copies }: PeerView): string => `stores ${plural(copies, "copy", "copies")}`;

/** Return a function that gives a peer's member list, or null if the snapshot does not contain that list. */
function memberLists(snapshot: Snapshot): (peer: number) => ReadonlySet<number> | null {
  if (snapshot.ages === null || blockSizeOf(snapshot) > 1) return () => null;
  const numbers = snapshot.peers.map((peer) => peer.peer);
  return (peer) =>
    peer > numbers.length ? null : new Set(numbers.filter((other) => ageOf(snapshot, peer, other) !== NOT_LISTED));
}

function listDifferences(a: ReadonlySet<number> | null, b: ReadonlySet<number> | null, peerCount: number): TextPair[] {
  if (!a || !b) return [];
  const onlyIn = (members: ReadonlySet<number>, other: ReadonlySet<number>) => {
    const peers: number[] = [];
    for (let peer = 1; peer <= peerCount; peer++) if (members.has(peer) && !other.has(peer)) peers.push(peer);
    return peers;
  };
  const [onlyA, onlyB] = [onlyIn(a, b), onlyIn(b, a)];
  if (!onlyA.length && !onlyB.length) return [];
  const words = (more: number[], fewer: number[]) =>
    [more.length ? `lists ${describePeers(more)}` : "", fewer.length ? `does not list ${describePeers(fewer)}` : ""]
      .filter(Boolean)
      .join(", ");
  return [[words(onlyA, onlyB), words(onlyB, onlyA)]];
}

const describePeers = (peers: readonly number[]): string =>
  peers.length > MAX_LISTED ? `${peers.length} peers` : peers.join(", ");

/** Return the keys that differ in value, copies or replica set. */
export function keyDifferences(a: readonly KeyView[], b: readonly KeyView[]): SnapshotDifference<string>[] {
  const [inA, inB] = [new Map(a.map((key) => [key.key, key])), new Map(b.map((key) => [key.key, key]))];
  const differences: SnapshotDifference<string>[] = [];
  for (const name of new Set([...inA.keys(), ...inB.keys()])) {
    const pairs = keyPairs(inA.get(name), inB.get(name));
    if (pairs.length)
      differences.push({ what: name, a: pairs.map(([left]) => left), b: pairs.map(([, right]) => right) });
  }
  return differences.sort((difference, other) => (difference.what < other.what ? -1 : 1));
}

function keyPairs(a: KeyView | undefined, b: KeyView | undefined): TextPair[] {
  if (!a || !b) return [[a ? `= ${a.value}` : "does not exist", b ? `= ${b.value}` : "does not exist"]];
  const pairs: TextPair[] = [];
  const addIfDifferent = (left: string, right: string) => left !== right && pairs.push([left, right]);
  addIfDifferent(`= ${a.value}`, `= ${b.value}`);
  addIfDifferent(describeHolders(a.holders), describeHolders(b.holders));
  addIfDifferent(
    a.stale.length ? `stale ${describeHolders(a.stale)}` : "no stale copies",
    b.stale.length ? `stale ${describeHolders(b.stale)}` : "no stale copies",
  );
  addIfDifferent(replicaSet(a.replicas), replicaSet(b.replicas));
  return pairs;
}

const replicaSet = (peers: readonly number[]): string =>
  peers.length ? `replica set ${peers.join(", ")}` : "no replica set";
const describeHolders = (peers: readonly number[]): string => (peers.length ? `on ${peers.join(", ")}` : "no copies");

/** A setting, with its value in each run. */
export interface SettingValues {
  readonly name: string;
  readonly values: readonly string[];
}

/** Return the settings that differ between runs. `comparisons` compares the first run with each of the others. */
export function settingsOf(comparisons: readonly Comparison[]): SettingValues[] {
  const first = new Map(comparisons.flatMap(({ settings }) => settings).map(({ name, a }) => [name, a]));
  return [...first].map(([name, a]) => ({
    name,
    values: [a, ...comparisons.map(({ settings }) => settings.find((setting) => setting.name === name)?.b ?? a)],
  }));
}

/** Peers or keys with the same difference. */
export interface DifferenceGroup<T> {
  readonly what: readonly T[];
  readonly a: string;
  readonly b: string;
}

/** Group the peers or keys that have the same difference. The largest group comes first. */
export function groupDifferences<T>(differences: readonly SnapshotDifference<T>[]): DifferenceGroup<T>[] {
  const groups = new Map<string, { what: T[]; a: string; b: string }>();
  for (const { what, a, b } of differences)
    a.forEach((left, i) => {
      const [right, key] = [b[i]!, `${left}\n${b[i]}`];
      const group = groups.get(key) ?? { what: [], a: left, b: right };
      group.what.push(what);
      groups.set(key, group);
    });
  return [...groups.values()].sort((group, other) => other.what.length - group.what.length);
}

/** An event that only one of two runs has. */
export interface ExclusiveEvent {
  readonly letter: "A" | "B";
  readonly tick: number;
  readonly text: string;
}

/** Merge the marks that only run A has with those that only run B has, sorted by tick and labelled with their run. */
export const eventsOf = (a: readonly Mark[], b: readonly Mark[]): ExclusiveEvent[] =>
  [
    ...a.map(({ tick, text }) => ({ letter: "A" as const, tick, text })),
    ...b.map(({ tick, text }) => ({ letter: "B" as const, tick, text })),
  ].sort((event, other) => event.tick - other.tick);

/** Return the marks that both runs have, given all `marks` of one run and the `exclusive` ones that only it has. */
export function sharedMarks(marks: readonly Mark[], exclusive: readonly Mark[]): Mark[] {
  const key = (mark: Mark) => `${mark.tick} ${mark.lane} ${mark.text}`;
  const exclusiveKeys = new Set(exclusive.map(key));
  return marks.filter((mark) => !exclusiveKeys.has(key(mark)));
}

/** Split the spans in which two runs lose messages into the ticks with losses in both runs, and in only one. */
export function splitBands(a: readonly LossBand[], b: readonly LossBand[]) {
  const both: LossBand[] = [];
  const onlyA: LossBand[] = [];
  const onlyB: LossBand[] = [];
  const edges = [...new Set([...a, ...b].flatMap(({ from, to }) => [from, to]))].sort((x, y) => x - y);
  for (const [index, to] of edges.slice(1).entries()) {
    const from = edges[index]!;
    const [inA, inB] = [a, b].map((bands) => bands.find((band) => band.from <= from && from < band.to));
    if (inA && inB) both.push({ from, to, share: Math.min(inA.share, inB.share) });
    else if (inA) onlyA.push({ ...inA, from, to });
    else if (inB) onlyB.push({ ...inB, from, to });
  }
  return { both, onlyA, onlyB };
}
