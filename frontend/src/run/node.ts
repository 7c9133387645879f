/** Adapts the dashboard to a user's node: which features the node has, and how its peers are labelled and coloured. */
import { hueColor, namedColor } from "../ui/hues";
import { type CellView, MAX_DETAILED, type NodeInfo, type RowView, type Snapshot } from "../wire";
import { attributeAt, clip, groupBy, isRole, type Track } from "./attributes";
import type { PeerAppearance } from "./peers";

/** The features of the built-in store that a run has. A user's node may have only some of them. */
export interface Concepts {
  /** Whether clients send operations to the peers. */
  readonly clients: boolean;
  /** Whether peers and keys have positions on a ring. */
  readonly positions: boolean;
  /** Whether the ring also assigns a replica set to each key. */
  readonly ring: boolean;
  /** Whether peers have member lists. */
  readonly lists: boolean;
  /** Whether a built-in membership protocol maintains the member lists, using T_fail and T_cleanup. */
  readonly gossip: boolean;
}

/** Return the features of a user's node. If `node` is null, the run uses the built-in store, which has all of them. */
export const conceptsOf = (node: NodeInfo | null): Concepts => ({
  clients: !node || node.operations.length > 0,
  positions: !node || node.uses_ring || Boolean(node.ring_size),
  ring: !node || node.uses_ring,
  lists: !node || node.lists !== null,
  gossip: !node || node.lists === "protocol",
});

/** Return the snapshot without the data of features that the run lacks. Peers without positions are spaced evenly. */
export function restrictTo(has: Concepts, snapshot: Snapshot): Snapshot {
  const shown = has.lists ? snapshot : { ...snapshot, ages: null };
  if (has.ring) return shown;
  return {
    ...shown,
    peers: has.positions ? shown.peers : shown.peers.map((peer, i) => ({ ...peer, position: i / shown.peers.length })),
    keys: shown.keys?.map((key) => ({ ...key, replicas: [] })) ?? null,
  };
}

/** The maximum length of an attribute's name or value beside a peer, in characters. */
const MAX_WORD_LENGTH = 12;

/** Return the appearances with the attributes in `names` added as labels. The first non-numeric one sets the colour. */
export function withAttributes(
  looks: readonly PeerAppearance[],
  shown: Snapshot,
  tracks: readonly Track[],
  names: readonly string[],
): readonly PeerAppearance[] {
  if (!names.length) return looks;
  const tinting = tracks.find(({ name, words }) => words.size && names.includes(name));
  const role = tracks.find(isRole)?.name;
  return looks.map((look, i) => {
    const attributes = names.flatMap((name) => {
      const value = attributeAt(shown, i + 1, name, tracks);
      return value === undefined
        ? []
        : (name === role ? "" : `${clip(name, MAX_WORD_LENGTH)} `) + clip(value, MAX_WORD_LENGTH);
    });
    const word = tinting && attributeAt(shown, i + 1, tinting.name);
    const index = word ? tinting.words.get(word) : undefined;
    if (index === undefined) return { ...look, attributes };
    return {
      ...look,
      attributes,
      tint: { word: clip(word!, MAX_WORD_LENGTH), color: hueColor(index), isUsual: index === 0 },
    };
  });
}

/** Return the appearances with the labels, colours and arrows that the user's node defines for itself added. */
export function withLooks(appearances: readonly PeerAppearance[], { looks }: Snapshot): readonly PeerAppearance[] {
  if (!looks.length) return appearances;
  const [usual] = [...groupBy(looks, ({ color }) => color)].sort((a, b) => b[1].length - a[1].length)[0]!;
  return appearances.map((appearance, i) => {
    const { label, color, arc, arrows, pointers } = looks[i] ?? {};
    if (!label) return { ...appearance, arc };
    const isUsual = looks.length > MAX_DETAILED ? color === usual : color === "gray";
    const tint = color && { tint: { word: label[0] ?? color, color: namedColor(color), isUsual } };
    return {
      ...appearance,
      ...tint,
      hasLook: true,
      arc,
      arrows,
      pointers,
      attributes: [...label, ...(appearance.attributes ?? [])],
    };
  });
}

/** A table with a row of cells for each peer. */
export interface CellTable {
  readonly title: string;
  /** The column names. They are sorted if all end in a number, and are otherwise in order of first appearance. */
  readonly columns: readonly CellView["column"][];
  /** One row per peer, at index `peer - 1`. It is undefined if the peer is down or has no such row. */
  readonly rows: readonly (RowView | undefined)[];
}

/**
 * Return a table with one row of cells per peer, or null if there is nothing to show.
 *
 * A row holds the cells that the node defines for display, or else its first list attribute whose length changes.
 */
export function cellTable({ looks }: Snapshot, tracks: readonly Track[]): CellTable | null {
  const grows = ({ title }: RowView) => tracks.some(({ name, varies }) => varies && name === `len(${title})`);
  const list = looks.flatMap(({ label, lists = [] }) => (label ? [] : lists)).find(grows)?.title;
  const rows = looks.map(({ row, lists }) => row ?? lists?.find(({ title }) => title === list));
  const first = rows.find((row) => row);
  if (!first) return null;
  const columns = [...new Set(rows.flatMap((row) => row?.cells.map(({ column }) => column) ?? []))];
  const isSorted = columns.every((column) => /\d$/.test(String(column)));
  if (isSorted) columns.sort((a, b) => String(a).localeCompare(String(b), "en", { numeric: true }));
  return { title: first.title, columns, rows };
}
