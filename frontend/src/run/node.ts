/** What a run of a user's node has of our store's concepts, and how its peers look. */
import { hueColor } from "../ui/hues";
import type { NodeInfo, Snapshot } from "../wire";
import { attributeAt, clip, isRole, type Track } from "./attributes";
import type { PeerAppearance } from "./peers";

export interface Concepts {
  /** Clients ask for keys. */
  readonly clients: boolean;
  /** Keys have positions and replica sets. */
  readonly ring: boolean;
  readonly lists: boolean;
  /** One of our protocols keeps the lists, by T_fail and T_cleanup. */
  readonly gossip: boolean;
}

export const conceptsOf = (node: NodeInfo | null): Concepts => ({
  clients: !node || node.operations.length > 0,
  ring: !node || node.uses_ring,
  lists: !node || node.lists !== null,
  gossip: !node || node.lists === "protocol",
});

/** Return a snapshot without what the run does not have. Without a ring, peers stand evenly and in order. */
export function restrictTo(has: Concepts, snapshot: Snapshot): Snapshot {
  const shown = has.lists ? snapshot : { ...snapshot, ages: null };
  if (has.ring) return shown;
  return {
    ...shown,
    peers: shown.peers.map((peer, i) => ({ ...peer, position: i / shown.peers.length })),
    keys: shown.keys?.map((key) => ({ ...key, replicas: [] })) ?? null,
  };
}

/** Characters of a name or a value beside a peer. */
const MAX_WORD = 12;

/** Add the attributes `names` to the appearances of peers. The first that has words colours them. */
export function withAttributes(looks: readonly PeerAppearance[], shown: Snapshot, tracks: readonly Track[], names: readonly string[]): readonly PeerAppearance[] {
  if (!names.length) return looks;
  const tinting = tracks.find(({ name, words }) => words.size && names.includes(name));
  const role = tracks.find(isRole)?.name;
  return looks.map((look, i) => {
    const attributes = names.flatMap((name) => {
      const value = attributeAt(shown, i + 1, name, tracks);
      return value === undefined ? [] : (name === role ? "" : `${clip(name, MAX_WORD)} `) + clip(value, MAX_WORD);
    });
    const word = tinting && attributeAt(shown, i + 1, tinting.name);
    const index = word ? tinting.words.get(word) : undefined;
    if (index === undefined) return { ...look, attributes };
    return { ...look, attributes, tint: { word: clip(word!, MAX_WORD), color: hueColor(index), isUsual: index === 0 } };
  });
}
