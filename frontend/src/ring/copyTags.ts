/** Lays out the tags of the followed key: its name, the value that each peer holds, and the value of each repair. */
import { clip } from "../run/attributes";
import type { Copy, FollowedKey } from "../run/followedKey";
import { type Connector, connectorPath } from "./connectors";
import { MAX_HIGHLIGHTED, type Point, type RingGeometry, type RingNode, toPolar } from "./ringLayout";
import { type Box, boxAround, boxesAlong, placeTags, type Tag } from "./tags";
import { textWidth } from "./textWidth";

/** Where the followed key is marked on the ring. */
export type KeyPlace = Point & { readonly angle: number };

export interface CopyTag extends Tag {
  /** The state of a copy, "carried" for the value of a repair, or "name" for the key's name. */
  readonly kind: Copy["state"] | "carried" | "name";
  /** The peer that holds or receives the value. It is 0 for the key's name. */
  readonly peer: number;
  readonly text: string;
}

export interface CopyLayout {
  readonly tags: readonly CopyTag[];
  /** One arrow per replica that is being repaired. Each line starts at that replica, where the arrow head is. */
  readonly repairs: readonly { readonly target: number; readonly line: Connector }[];
  /** The areas that the tags, the arrows and the key's mark cover. */
  readonly boxes: readonly Box[];
}

function textOf({ state, value }: Copy, maxLetters: number): string {
  if (state === "missing") return "no copy";
  if (state !== "stale") return clip(value ?? "", maxLetters);
  return value === null ? "old" : `old: ${clip(value, maxLetters - 2)}`;
}

/**
 * Return the tags and repair arrows of a key.
 *
 * @param place Where the key is marked, or null if it has no position.
 * @param obstacles The areas of the picture that the tags should not cover.
 */
export function layoutCopies(
  followed: FollowedKey,
  place: KeyPlace | null,
  nodes: readonly RingNode[],
  frame: RingGeometry,
  obstacles: readonly Box[],
): CopyLayout {
  const { em } = frame;
  const maxLetters = frame.hasLabels ? 14 : 9;
  const measure = (text: string, margin = 0.45) => ({
    text,
    width: (textWidth(text, true) + 2 * margin) * em,
    height: (1.1 + margin) * em,
  });
  const sources = new Map(followed.repairs.map(({ source, target }) => [target, source]));
  const repairs = [...sources].map(([target, source]) => ({
    target,
    line: connectorPath(frame, nodes[target - 1]!, nodes[source - 1]!, 0.62 * frame.radius),
  }));

  const wanted: CopyTag[] = [];
  for (const copy of followed.copies.length > MAX_HIGHLIGHTED ? [] : followed.copies) {
    const { x, y, r, shown } = nodes[copy.peer - 1]!;
    const text = textOf(copy, maxLetters);
    const halo = copy.state === "gone" ? 0.4 * em : 2;
    if (text) wanted.push({ x, y, r: r + halo, angle: shown, kind: copy.state, peer: copy.peer, ...measure(text) });
  }
  for (const { target, line } of repairs) {
    const at = line.at(0.5);
    const inwards = toPolar(frame, at).angle + Math.PI;
    const text = clip(followed.value ?? "", maxLetters);
    wanted.push({ ...at, r: 2, angle: inwards, kind: "carried", peer: target, ...measure(text) });
  }
  const drawn = repairs.flatMap(({ line }) => boxesAlong(line, frame));
  if (place) {
    // The tag with the key's name is optional, because the caption in the middle of the ring also shows the name.
    const name = measure(clip(followed.key, maxLetters), 0.1);
    wanted.push({ ...place, r: 0.7 * em, kind: "name", peer: 0, isOptional: true, ...name });
    drawn.push(boxAround(place, 0.6 * em));
  }
  const discs = nodes.filter(({ isDisc }) => isDisc);
  const tags = placeTags(wanted, [...obstacles, ...drawn], frame, discs);
  return { tags, repairs, boxes: [...drawn, ...tags] };
}
