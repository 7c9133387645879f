/** Reads the attributes of a user's node, such as `role` or `term`, and chooses which of them to show on the ring. */
import { type AttributeChange, ROLE_ATTRIBUTES, type Snapshot, TERM_ATTRIBUTES } from "../wire";

/** The history of one attribute on all peers. */
export interface Track {
  readonly name: string;
  /** The changes of the attribute for each peer number, oldest first. */
  readonly changes: ReadonlyMap<number, readonly AttributeChange[]>;
  /** Maps each value's text to an index, in order of first appearance. It is empty if all values are numbers. */
  readonly words: ReadonlyMap<string, number>;
  /** Whether the attribute has had more than one value. */
  readonly varies: boolean;
  /** The tick from which changes were no longer recorded, or Infinity if all were recorded. */
  readonly until: number;
}

/** Format a value as Python prints it, such as `True` or `None`. */
export const valueText = (value: AttributeChange["value"]): string =>
  value === true ? "True" : value === false ? "False" : String(value ?? "None");

/** Shorten `text` to at most `maxLength` characters, ending with "…" if it was cut. */
export const clip = (text: string, maxLength: number): string =>
  text.length > maxLength ? `${text.slice(0, maxLength - 1)}…` : text;

/** Look up a name that the user chose. Inherited properties, such as `constructor`, are ignored. */
const getOwn = <T>(record: Readonly<Record<string, T>> | undefined, name: string): T | undefined =>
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
const isRoleOrTerm = (track: Track): boolean => isRole(track) || TERM_ATTRIBUTES.includes(track.name);

/**
 * Group `changes` into one history per attribute, omitting attributes that were always None.
 *
 * Role and term come first, then attributes that vary, and then constants. `cutOff` gives each track's `until`.
 */
export function tracksOf(changes: readonly AttributeChange[], cutOff: Readonly<Record<string, number>>): Track[] {
  const tracks = [...groupBy(changes, ({ name }) => name)].flatMap(([name, attributeChanges]): Track[] => {
    const values = [...new Set(attributeChanges.map(({ value }) => value))].filter((value) => value !== null);
    const words = new Map(
      values.every((value) => typeof value === "number") ? [] : values.map((value, i) => [valueText(value), i]),
    );
    const until = getOwn(cutOff, name) ?? Infinity;
    return values.length
      ? [{ name, changes: groupBy(attributeChanges, ({ peer }) => peer), words, varies: values.length > 1, until }]
      : [];
  });
  const known = [...ROLE_ATTRIBUTES, ...TERM_ATTRIBUTES];
  const rank = (track: Track) =>
    isRoleOrTerm(track) ? known.indexOf(track.name) : known.length + Number(!track.varies);
  return tracks.sort((a, b) => rank(a) - rank(b));
}

/** Return the names of up to two attributes to show on the ring by default, preferring the role and the term. */
export const defaultRingAttributes = (tracks: readonly Track[]): string[] =>
  tracks
    .filter((track) => isRoleOrTerm(track) || (track.varies && !isSize(track)))
    .slice(0, 2)
    .map(({ name }) => name);

/** Return the names of all attributes that any peer has in the snapshot. */
export const attributeNames = ({ attributes }: Snapshot): string[] => [...new Set(attributes.flatMap(Object.keys))];

/** Return a peer's attribute value as text, or undefined if it has none. Sizes such as `len(log)` need `tracks`. */
export function attributeAt(
  shown: Snapshot,
  peer: number,
  name: string,
  tracks: readonly Track[] = [],
): string | undefined {
  const size = tracks.find((track) => track.name === name && isSize(track) && shown.tick <= track.until);
  if (!size) return getOwn(shown.attributes[peer - 1], name);
  return size.changes
    .get(peer)
    ?.findLast(({ tick }) => tick < shown.tick)
    ?.value?.toString();
}

/** Group the peers that have the attribute `name` by its value, as [value, peer numbers] pairs. */
export function peersByValue(shown: Snapshot, name: string, tracks: readonly Track[] = []): [string, number[]][] {
  const groups = groupBy(
    shown.peers.map(({ peer }) => peer),
    (peer) => attributeAt(shown, peer, name, tracks),
  );
  return [...groups].filter((group): group is [string, number[]] => group[0] !== undefined);
}

/** Return the name and value of a peer's term attribute, such as `term 3`, or "" if it has none. */
export function termOf(shown: Snapshot, peer: number): string {
  const name = TERM_ATTRIBUTES.find((name) => attributeAt(shown, peer, name) !== undefined);
  return name ? `${name} ${attributeAt(shown, peer, name)}` : "";
}

/** Return the peers whose attribute named `role` is "leader", or null if no peer is a leader, follower or candidate. */
export function leadersOf(shown: Snapshot, role: string | undefined): number[] | null {
  const groups = role ? peersByValue(shown, role) : [];
  if (!groups.some(([word]) => /^(leader|follower|candidate)$/i.test(word))) return null;
  return groups.flatMap(([word, peers]) => (/^leader$/i.test(word) ? peers : []));
}
