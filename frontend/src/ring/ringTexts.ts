/**
 * Fits the texts of a ring among its shapes.
 *
 * The caption is placed first, then the values of the followed key, and then the labels of marks. The values and labels
 * avoid everything that was placed before them.
 */
import type { KeyView } from "../wire";
import type { Caption } from "./caption";
import { type CaptionLayout, layoutCaption } from "./captionLayout";
import { type Link, type ReplyLine, replyLines } from "./connectors";
import { type CopyLayout, layoutCopies } from "./copyTags";
import { boxesOfFaults } from "./faultShapes";
import type { KeyCircle } from "./keyCircle";
import { damageLabels, keyLocator, keysLabel, lackingLabel, MARK_RADIUS } from "./keyMarks";
import { type MarkLabel, type PlacedLabel, placeMarkLabels } from "./labelPlacement";
import { linkLabels, roundMarkLabels, statusLabels } from "./markLabels";
import { isStopped, stopOf } from "./peerMarks";
import { hasLooks, type RingInput } from "./ringContent";
import { peerMarkPosition } from "./ringLayout";
import type { RingShapes } from "./ringShapes";
import { type Box, boxAround, boxesAlong, boxOfLabel } from "./tags";

/** A ring with a smaller radius has no space for both a caption and the labels of a `_look_` method. */
const SMALL_RADIUS_EM = 11;
/** The space that a small round mark needs around its center. */
const ROUND_MARK_RADIUS_EM = 0.7;
/** The space that an arc needs around a peer's disc. */
const ARC_WIDTH_EM = 0.4;
/** Where an arrow has its label, as a fraction of its line. */
const ARROW_LABEL_SHARE = 0.45;
/** The center is kept free of values even without a caption, because a story draws its own caption there. */
const CENTER_EM = { width: 10, height: 7 };
/** The box around the top left corner that the menu of the followed key may cover. */
const KEY_MENU_EM = { width: 26, height: 4 };

export interface RingTexts {
  readonly caption: Caption | null;
  readonly captionLayout: CaptionLayout | null;
  /** The lines of the operation's replies. They are drawn only together with its caption. */
  readonly replyLines: readonly ReplyLine[];
  /** The tags of the followed key, or null if there is no such key. */
  readonly copies: CopyLayout | null;
  /** The areas that the shapes, the reply lines and the peers' labels cover. */
  readonly obstacles: readonly Box[];
}

/** Return the caption to draw, or null if it would hide something more important. */
export function chooseCaption(input: RingInput, shapes: RingShapes, pointers: readonly Link[]): Caption | null {
  const { caption, operation, followed, selected, style } = input;
  if (!caption) return null;
  const isNeutral = caption.tone === "plain" && !operation;
  const isCrossedByLines = shapes.faults.chords.length > 0 || pointers.length > 0;
  if (isNeutral && isCrossedByLines) return null;

  const hasSpace = !hasLooks(input) || shapes.frame.radius > SMALL_RADIUS_EM * shapes.frame.em;
  const isAlarming = caption.tone === "wrong" || followed?.damage !== undefined;
  const isRequested = selected !== null || style.isStill;
  return hasSpace || isAlarming || isRequested ? caption : null;
}

/** Place `caption`, which `chooseCaption` has returned, and the values of the followed key. */
export function layoutTexts(
  input: RingInput,
  shapes: RingShapes,
  keyCircle: KeyCircle,
  caption: Caption | null,
): RingTexts {
  const { operation, path, followed } = input;
  const { frame, nodes, keyPlace } = shapes;
  const captionLayout = caption && layoutCaption(caption, frame);
  const lines = operation && caption && !path.length ? replyLines(operation, nodes, frame) : [];
  const obstacles = listObstacles(shapes, keyCircle, lines);
  const center = { x: frame.cx, y: frame.cy, width: CENTER_EM.width * frame.em, height: CENTER_EM.height * frame.em };
  const taken = [...obstacles, ...boxesOfCaption(captionLayout), center];
  const copies = followed && layoutCopies(followed, keyPlace, nodes, frame, taken);
  return { caption, captionLayout, replyLines: lines, copies, obstacles };
}

/** Place the words that explain the marks, such as "refused" or "cut link". */
export function layoutMarkLabels(
  input: RingInput,
  shapes: RingShapes,
  keyCircle: KeyCircle,
  texts: RingTexts,
  pointers: readonly Link[],
): PlacedLabel[] {
  const { operation, followed, style } = input;
  const { frame, nodes, faults } = shapes;
  if (!style.hasMarkLabels) return [];
  const wanted = [
    ...damageLabels(keyCircle.damageGroups, keyLocator(frame, shapes.shifted), frame),
    ...roundMarkLabels(shapes.marks, texts.replyLines, operation?.ended === null, nodes, frame),
    ...statusLabels(shapes.appearances, shapes.labels, nodes, frame),
    ...linkLabels(faults, frame),
    ...keyLabels(input, shapes, keyCircle),
  ];
  const hasKeyMenu = followed !== null && !style.isStill && frame.hasLabels;
  const keyMenu = { x: 0, y: 0, width: KEY_MENU_EM.width * frame.em, height: KEY_MENU_EM.height * frame.em };
  const taken = [
    ...(hasKeyMenu ? [keyMenu] : []),
    ...texts.obstacles,
    ...(texts.copies?.boxes ?? []),
    ...boxesOfFaults(faults, frame),
    ...[...shapes.hops, ...pointers].map(({ line }) => boxAround(line.at(ARROW_LABEL_SHARE), frame.em)),
  ];
  const discs = nodes.filter(({ isDisc }) => isDisc);
  return placeMarkLabels(wanted, taken, boxesOfCaption(texts.captionLayout), discs, frame);
}

/** Return the label of the keys that are not damaged. During an operation there is none, because they are background. */
function keyLabels({ keys, operation }: RingInput, { frame, shifted }: RingShapes, keyCircle: KeyCircle): MarkLabel[] {
  if (!keyCircle.hasKeys || operation) return [];
  const locate = keyLocator(frame, shifted);
  const positionsOf = (views: readonly KeyView[]) => views.map(({ position }) => position);
  if (keyCircle.lacking.length) {
    const areAllListed = keys.listed.length >= keys.count;
    return [lackingLabel(positionsOf(keyCircle.lacking), areAllListed, locate, frame)];
  }
  return keyCircle.damageGroups.length ? [] : [keysLabel(positionsOf(keys.listed), locate, frame)];
}

const boxesOfCaption = (layout: CaptionLayout | null): Box[] => (layout ? [...layout.rows, ...layout.seats] : []);

function listObstacles(shapes: RingShapes, keyCircle: KeyCircle, lines: readonly ReplyLine[]): Box[] {
  const { frame, nodes, appearances, marks, labels, hops } = shapes;
  const markRadius = ROUND_MARK_RADIUS_EM * frame.em;
  const discs = nodes.filter(({ isDisc }) => isDisc);
  const discBoxes = discs.map((disc) => {
    // A peer with any status other than "alive" may have an arc around its disc.
    const margin = appearances[disc.peer - 1]!.status === "alive" ? 1 : ARC_WIDTH_EM * frame.em;
    return boxAround(disc, disc.r + margin);
  });
  const marksAtDiscs = discs.flatMap((disc) =>
    (marks.get(disc.peer) ?? []).map((_, i) => boxAround(peerMarkPosition(disc, i, frame), markRadius)),
  );
  const marksOnLines = lines.flatMap(({ delivery, line }, i) =>
    isStopped(delivery) ? boxAround(line.at(stopOf(i)), markRadius) : [],
  );
  const arrows = [...lines, ...hops].flatMap(({ line }) => boxesAlong(line, frame));
  const locate = keyLocator(frame, shapes.shifted);
  const damageMarks = keyCircle.damageGroups.flatMap(({ positions }) =>
    positions.map((position) => boxAround(locate(position), MARK_RADIUS * frame.em)),
  );
  return [...discBoxes, ...marksAtDiscs, ...marksOnLines, ...labels.map(boxOfLabel), ...arrows, ...damageMarks];
}
