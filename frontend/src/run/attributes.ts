/** The attributes of users' nodes: over time, at a snapshot, and which of them tell most. */
import { type AttributeChange, ROLE_ATTRIBUTES, type Snapshot, TERM_ATTRIBUTES } from "../wire";

/** One attribute of all peers over time. */
export interface Track {
  readonly name: string;
  /** By peer, in order of time. */
  readonly changes: ReadonlyMap<number, readonly AttributeChange[]>;
  /** Its values, numbered as they first appear; empty if all are numbers. */
  readonly words: ReadonlyMap<string, number>;
  /** It has had more than one value. */
  readonly varies: boolean;
  /** Its changes are missing from this tick on. */
  readonly until: number;
}

/** A value as Python writes it. */
export const valueText = (value: AttributeChange["value"]): string =>
  value === true ? "True" : value === false ? "False" : String(value ?? "None");

export const clip = (text: string, most: number): string => (text.length > most ? `${text.slice(0, most - 1)}…` : text);

/** Look up a user's word, which may be `constructor`. */
const entry = <T>(record: Readonly<Record<string, T>> | undefined, name: string): T | undefined =>
  record && Object.hasOwn(record, name) ? record[name] : undefined;

export function groupBy<T, K>(items: Iterable<T>, keyOf: (item: T) => K): Map<K, T[]> {
  const groups = new Map<K, T[]>();
  for (const item of items) {
    const key = keyOf(item);
    if (!groups.has(key)) groups.set(key, []);
    groups.get(key)!.push(item);
  }
  return groups;
}

const isSize = ({ name }: Track): boolean => name.startsWith("len(");
export const isRole = ({ name, words }: Track): boolean => words.size > 0 && ROLE_ATTRIBUTES.includes(name);
const hasMeaning = (track: Track): boolean => isRole(track) || TERM_ATTRIBUTES.includes(track.name);

/** Return the attributes that have had a value: role and term, then those that vary, then constants. */
export function tracksOf(changes: readonly AttributeChange[], cutOff: Readonly<Record<string, number>>): Track[] {
  const tracks = [...groupBy(changes, ({ name }) => name)].flatMap(([name, some]): Track[] => {
    const values = [...new Set(some.map(({ value }) => value))].filter((value) => value !== null);
    const words = new Map(
      values.every((value) => typeof value === "number") ? [] : values.map((value, i) => [valueText(value), i]),
    );
    const until = entry(cutOff, name) ?? Infinity;
    return values.length
      ? [{ name, changes: groupBy(some, ({ peer }) => peer), words, varies: values.length > 1, until }]
      : [];
  });
  const known = [...ROLE_ATTRIBUTES, ...TERM_ATTRIBUTES];
  const rank = (track: Track) => (hasMeaning(track) ? known.indexOf(track.name) : known.length + Number(!track.varies));
  return tracks.sort((a, b) => rank(a) - rank(b));
}

/** Names to write on the ring until the user chooses. */
export const tellingNames = (tracks: readonly Track[]): string[] =>
  tracks
    .filter((track) => hasMeaning(track) || (track.varies && !isSize(track)))
    .slice(0, 2)
    .map(({ name }) => name);

/** Names of all attributes in a snapshot. */
export const attributeNames = ({ attributes }: Snapshot): string[] => [...new Set(attributes.flatMap(Object.keys))];

/** Return an attribute of a peer, if it has it. Sizes, such as `len(log)`, are only in `tracks`. */
export function attributeAt(
  shown: Snapshot,
  peer: number,
  name: string,
  tracks: readonly Track[] = [],
): string | undefined {
  const size = tracks.find((track) => track.name === name && isSize(track) && shown.tick <= track.until);
  if (!size) return entry(shown.attributes[peer - 1], name);
  return size.changes
    .get(peer)
    ?.findLast(({ tick }) => tick < shown.tick)
    ?.value?.toString();
}

/** Return the peers that have an attribute, by its value. */
export function peersByValue(shown: Snapshot, name: string, tracks: readonly Track[] = []): [string, number[]][] {
  const groups = groupBy(
    shown.peers.map(({ peer }) => peer),
    (peer) => attributeAt(shown, peer, name, tracks),
  );
  return [...groups].filter((group): group is [string, number[]] => group[0] !== undefined);
}

/** Such as `term 3`; empty if the peer has none. */
export function termOf(shown: Snapshot, peer: number): string {
  const name = TERM_ATTRIBUTES.find((name) => attributeAt(shown, peer, name) !== undefined);
  return name ? `${name} ${attributeAt(shown, peer, name)}` : "";
}

/** Return the peers whose `role` is leader; null if the peers elect none. */
export function leadersOf(shown: Snapshot, role: string | undefined): number[] | null {
  const groups = role ? peersByValue(shown, role) : [];
  if (!groups.some(([word]) => /^(leader|follower|candidate)$/i.test(word))) return null;
  return groups.flatMap(([word, peers]) => (/^leader$/i.test(word) ? peers : []));
}
