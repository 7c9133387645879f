/** Lists the legend entries for the symbols that one ring draws. */
import { ON_DISCS } from "../faultShapes";
import type { KeyCircle } from "../keyCircle";
import { voteMark } from "../peerMarks";
import type { RingInput } from "../ringContent";
import type { RingShapes } from "../ringShapes";
import type { RingTexts } from "../ringTexts";
import { faultEntries, type LegendEntry, markEntries, peerEntries, shapeEntries, shapesOfCopies } from "./entries";

/**
 * Return the entries for everything but the messages, which `RecentMessages` tracks.
 *
 * @param hasFocalPeer Whether a peer is selected or under the mouse.
 */
export function listDrawnEntries(
  input: RingInput,
  shapes: RingShapes,
  keyCircle: KeyCircle,
  texts: RingTexts,
  hasFocalPeer: boolean,
): LegendEntry[] {
  const { appearances, followed, side, tears } = input;
  const drawnPeers = shapes.appearances.filter((_, i) => !shapes.nodes[i]!.isAbsent);
  // Some replies have a line but no mark at their replica. The legend still needs their entries.
  const replyMarks = texts.replyLines.map(({ vote }) => voteMark(vote));
  const hasVirtualNodes = keyCircle.hasKeys && Boolean(input.keys.virtualNodes?.length);
  const faultEffects = input.faults.map(({ does }) => does).filter((does) => !ON_DISCS.includes(does));
  return [
    ...peerEntries(drawnPeers, input.isLocalView),
    ...markEntries([...[...shapes.marks.values()].flat(), ...replyMarks]),
    ...shapeEntries({
      ...(followed && shapesOfCopies(followed)),
      place: shapes.keyPlace,
      way: shapes.replicaArc,
      unknown: texts.replyLines.some(({ delivery }) => delivery === "unknown"),
      seats: texts.caption?.seats.length,
      keys: keyCircle.hasKeys,
      lacking: keyCircle.lacking.length,
      ...Object.fromEntries(keyCircle.damageGroups.map(({ shape }) => [shape, true])),
      positions: hasVirtualNodes && (hasFocalPeer || followed),
      path: shapes.hops.length,
      pointers: appearances.some(({ pointers }) => pointers),
      arrow: appearances.some(({ arrows }) => arrows?.length),
      tear: side || tears.length,
    }),
    ...faultEntries(faultEffects),
  ];
}
