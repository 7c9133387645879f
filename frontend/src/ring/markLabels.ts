/** Chooses the words beside the marks of the ring, so that the picture can be read without its legend. */
import { groupBy } from "../run/attributes";
import type { PeerAppearance, Status } from "../run/peers";
import type { ReplyLine } from "./connectors";
import type { FaultDrawing } from "./faultShapes";
import type { Anchor, MarkLabel } from "./labelPlacement";
import { faultName } from "./legend/entries";
import { isStopped, type PeerMark, stopOf, voteMark } from "./peerMarks";
import type { PeerLabel } from "./peerLabels";
import { peerMarkPosition, type Point, type RingGeometry, type RingNode, toPolar } from "./ringLayout";

type Words = Pick<MarkLabel, "text" | "tone">;

/** If there are more marks of one kind, only one of them gets a label. */
const MAX_REPEATED = 2;
/** Marks of one kind share a label if they are closer together than this. */
const SHARED_DISTANCE_EM = 3;

/** The words for the small round marks, by the name of their legend entry. The most important come first. */
const MARK_WORDS: Readonly<Record<string, Words>> = {
  no: { text: "refused", tone: "bad" },
  "lost-reply": { text: "reply lost", tone: "bad" },
  late: { text: "too late", tone: "quiet" },
  ignored: { text: "not counted", tone: "quiet" },
  differs: { text: "differs", tone: "accent" },
};

/** The words for a peer's disc, by its status. The most important come first. */
const STATUS_WORDS: Readonly<Partial<Record<Status, Words>>> = {
  crashed: { text: "crashed", tone: "bad" },
  suspected: { text: "suspected", tone: "doubtful" },
  removed: { text: "removed", tone: "quiet" },
  leaving: { text: "leaving", tone: "quiet" },
  left: { text: "left", tone: "quiet" },
  joining: { text: "joining", tone: "quiet" },
  self: { text: "observer", tone: "quiet" },
  unlisted: { text: "not listed", tone: "quiet" },
};

/** Return a label for each of a few marks. Many marks, or marks that are close together, share one label. */
function labelEach(name: string, words: Words, anchors: readonly Anchor[], { em }: RingGeometry): MarkLabel[] {
  if (anchors.length > MAX_REPEATED) return [{ name, ...words, anchors }];
  const groups: Anchor[][] = [];
  for (const anchor of anchors) {
    const isClose = ({ x, y }: Anchor) => Math.hypot(x - anchor.x, y - anchor.y) < SHARED_DISTANCE_EM * em;
    const group = groups.find((members) => members.some(isClose));
    if (group) group.push(anchor);
    else groups.push([anchor]);
  }
  return groups.map((group) => ({ name, ...words, anchors: group }));
}

/** Return an anchor whose label goes towards the center of the ring. */
export const inwardAnchor = (frame: RingGeometry, { x, y }: Point, r: number): Anchor => ({
  x,
  y,
  r,
  angle: toPolar(frame, { x, y }).angle + Math.PI,
});

/**
 * Return the labels of the small round marks, which are beside a peer or at the end of a reply's line.
 *
 * @param isWaiting Whether the operation is still in progress, so that more replies may come.
 */
export function roundMarkLabels(
  marks: ReadonlyMap<number, readonly PeerMark[]>,
  lines: readonly ReplyLine[],
  isWaiting: boolean,
  nodes: readonly RingNode[],
  frame: RingGeometry,
): MarkLabel[] {
  const found: { name: string; at: Point }[] = [];
  for (const [peer, ofPeer] of marks) {
    const node = nodes[peer - 1];
    if (!node?.isDisc) continue;
    // The coordinator's marks form one row, whose end has space for one label.
    const isCoordinator = ofPeer.some(({ name }) => name === "client");
    if (isCoordinator) found.push({ name: "client", at: peerMarkPosition(node, ofPeer.length - 1, frame) });
    else ofPeer.forEach(({ legend }, i) => found.push({ name: legend, at: peerMarkPosition(node, i, frame) }));
  }
  lines.forEach(({ vote, delivery, line }, i) => {
    if (isStopped(delivery)) found.push({ name: voteMark(vote).legend, at: line.at(stopOf(i)) });
  });
  const byName = groupBy(found, ({ name }) => name);
  const anchorsOf = (name: string) =>
    (byName.get(name) ?? []).map(({ at }) => inwardAnchor(frame, at, 0.75 * frame.em));
  const silent: Words = { text: isWaiting ? "no answer yet" : "no answer", tone: "quiet" };
  const labels = [
    ...labelEach("client", { text: "asks", tone: "accent" }, anchorsOf("client"), frame),
    ...labelEach("waiting", silent, anchorsOf("waiting"), frame),
    ...Object.entries(MARK_WORDS).flatMap(([name, words]) => labelEach(name, words, anchorsOf(name), frame)),
    // These replies are the normal case, so one label is enough.
    { name: "underway", text: "on its way", tone: "quiet", anchors: anchorsOf("underway") } as const,
    { name: "yes", text: "answered", tone: "quiet", anchors: [...anchorsOf("yes"), ...anchorsOf("replied")] } as const,
  ];
  for (const name of byName.keys()) {
    const text = faultName(name);
    if (text) labels.push({ name, text, tone: "doubtful", anchors: anchorsOf(name) });
  }
  return labels;
}

/** Return labels for the statuses that no note beside a peer explains, as in a small ring or a large cluster. */
export function statusLabels(
  appearances: readonly PeerAppearance[],
  notes: readonly PeerLabel[],
  nodes: readonly RingNode[],
  frame: RingGeometry,
): MarkLabel[] {
  const explained = new Set(notes.filter(({ hasNote }) => hasNote).map(({ peer }) => appearances[peer - 1]!.status));
  const notable = nodes.filter(({ peer, isAbsent }) => !isAbsent && appearances[peer - 1]!.note);
  const byStatus = groupBy(notable, ({ peer }): string => appearances[peer - 1]!.status);
  return Object.entries(STATUS_WORDS).flatMap(([status, words]) => {
    if (explained.has(status as Status)) return [];
    const anchors = (byStatus.get(status) ?? []).map(({ x, y, r, shown }) => ({
      x,
      y,
      r: r + 0.4 * frame.em,
      // A label that is level with its disc is the least likely to be read as a neighbour's.
      angle: Math.sign(Math.sin(shown)) * (Math.PI / 2),
    }));
    return labelEach(status, words, anchors, frame);
  });
}

/** Return one label for each kind of faulty link. */
export function linkLabels({ chords }: FaultDrawing, frame: RingGeometry): MarkLabel[] {
  return [...groupBy(chords, ({ fault }) => fault.does)].flatMap(([name, ofKind]) => {
    const text = faultName(name);
    const anchors = ofKind.map(({ icon }) => inwardAnchor(frame, icon, 0.9 * frame.em));
    return text ? { name, text, tone: "doubtful", anchors } : [];
  });
}
