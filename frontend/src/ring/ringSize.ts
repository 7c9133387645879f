/**
 * Chooses the size of the ring: as large as the picture allows, with a margin for the text around the discs.
 *
 * The margin depends on what is written there, so `chooseMode` decides that first.
 */
import { LABEL_DISTANCE_EM, MIN_DISC_PX, type RingGeometry } from "./ringLayout";
import { textWidth } from "./textWidth";

/** The font grows with the picture, so that this many em fit into its shorter side, within the two limits below. */
const PICTURE_SIDE_EM = 46;
const MIN_FONT_PX = 13;
const MAX_FONT_PX = 28;

/** The ring keeps this radius even if it then leaves the picture. */
const MIN_RADIUS_EM = 4;
/** The distance from the discs to the circle of keys, which lies inside them. */
const KEY_CIRCLE_GAP_EM = 0.7;
/** On a crowded ring, the distance from the circle of peers to the circle of keys. */
const CROWDED_KEY_CIRCLE_INSET_EM = 2;

/** In a cluster with more peers, only highlighted peers are drawn as discs. The others are short strokes. */
const MAX_DISCS = 150;
/** The radius of a disc if there is plenty of space. */
const MAX_DISC_EM = 1.4;
/** The radius of a highlighted peer's disc on a crowded ring. */
const CROWDED_DISC_EM = 0.65;
/** A disc with a smaller radius is too small to contain the peer's number. */
const MIN_NUMBERED_DISC_EM = 1.15;
/** The limit for the sum of all discs' radii, in ring radii. At π, the discs would fill the circle without gaps. */
const MAX_DISC_RADII_SUM = 2.6;

/** The average width of a character. */
const CHARACTER_EM = 0.54;
/** The minimum width that is reserved for a label. */
const MIN_LABEL_EM = 4.9;
/** Labels are omitted in a narrower picture. This is measured in the font before scaling. */
const MIN_WIDTH_FOR_LABELS_EM = 36;
/** Labels are omitted if they would shrink the ring below this share of its largest radius. */
const MIN_SHARE_OF_LARGEST = 0.65;
/** A wide font may shrink the ring down to this share of the estimated radius. Beyond that, the labels shrink. */
const MIN_SHARE_OF_ESTIMATE = 0.85;
/** The smallest radius that is accepted to make space for attributes, in all and for each peer. */
const MIN_RADIUS_FOR_ATTRIBUTES_EM = 4.5;
const MIN_RADIUS_PER_PEER_EM = 0.6;

/** The distance from the circle of discs to the picture's left and right edges, and to its top and bottom edges. */
interface Margin {
  readonly sideEm: number;
  readonly topEm: number;
}

/** The smallest margin for each kind of content around the ring. Long numbers and labels widen the sides. */
const MARGINS = {
  discsOnly: { sideEm: 2.1, topEm: 2.1 },
  tags: { sideEm: 3.6, topEm: 2.4 },
  numbers: { sideEm: 3.6, topEm: 3 },
  notes: { sideEm: LABEL_DISTANCE_EM + MIN_LABEL_EM, topEm: 2.7 },
  attributes: { sideEm: LABEL_DISTANCE_EM + MIN_LABEL_EM, topEm: 4.2 },
} satisfies Record<string, Margin>;
/** The part of the side margin that a number outside its disc cannot use. */
const NUMBER_DISTANCE_EM = 1.8;

/** What the margin is made for: the peers' labels, only their numbers, only value tags, or nothing but the discs. */
type Mode = "labels" | "numbers" | "tags" | "discsOnly";

export interface RingOptions {
  /** The scale factor for text and discs. */
  readonly scale?: number;
  /** Whether to omit the inner circle on which keys are marked. */
  readonly isPlain?: boolean;
  /** Whether to leave space for the values that are shown next to the discs. */
  readonly hasTags?: boolean;
  /** The length of the longest attribute text next to a peer, or 0 if there are no attributes. */
  readonly attributeCharacters?: number;
}

/** Everything that the radius depends on. `width`, `height` and the font size `em` are in pixels. */
interface Picture extends Required<Omit<RingOptions, "scale">> {
  readonly width: number;
  readonly height: number;
  readonly em: number;
  readonly peerCount: number;
}

/** Return the geometry of the largest ring that fits into `width` × `height` pixels together with its labels. */
export function ringGeometry(
  width: number,
  height: number,
  peerCount: number,
  { scale = 1, isPlain = false, hasTags = false, attributeCharacters = 0 }: RingOptions = {},
): RingGeometry {
  const em = scale * unscaledFontSize(width, height);
  const picture = { width, height, em, peerCount, isPlain, hasTags, attributeCharacters };
  const mode = chooseMode(picture);
  const radius = radiusFor(picture, mode);
  const isCrowded = peerCount > MAX_DISCS;
  const disc = isCrowded ? CROWDED_DISC_EM * em : discRadius(picture, radius);
  const keyCircleInset = isCrowded ? CROWDED_KEY_CIRCLE_INSET_EM * em : disc + KEY_CIRCLE_GAP_EM * em;
  return {
    width,
    height,
    cx: width / 2,
    cy: height / 2,
    em,
    radius,
    rim: isPlain ? radius : radius - keyCircleInset,
    disc,
    hasNumbers: fitsNumbersInDiscs(picture),
    hasLabels: mode === "labels",
    isCrowded,
  };
}

function unscaledFontSize(width: number, height: number): number {
  return Math.max(MIN_FONT_PX, Math.min(MAX_FONT_PX, Math.min(width, height) / PICTURE_SIDE_EM));
}

function chooseMode(picture: Picture): Mode {
  if (fitsLabels(picture)) return "labels";
  if (!fitsNumbersInDiscs(picture)) return "numbers";
  return picture.hasTags ? "tags" : "discsOnly";
}

function fitsLabels(picture: Picture): boolean {
  const { width, height, em, peerCount, isPlain, attributeCharacters } = picture;
  const radius = estimateRadiusWithLabels(picture);

  // On a plain ring, attributes are important enough to accept a small radius, as long as the discs still fit.
  const fitsDiscs = radius >= Math.max(MIN_RADIUS_FOR_ATTRIBUTES_EM, MIN_RADIUS_PER_PEER_EM * peerCount) * em;
  if (isPlain && attributeCharacters > 0 && fitsDiscs) return true;

  const isWideEnough = width >= MIN_WIDTH_FOR_LABELS_EM * unscaledFontSize(width, height);
  return isWideEnough && radius >= MIN_SHARE_OF_LARGEST * radiusWithin(picture, MARGINS.discsOnly);
}

/** Return whether the discs of the largest possible ring can contain the peers' numbers. */
function fitsNumbersInDiscs(picture: Picture): boolean {
  const largestRadius = radiusWithin(picture, MARGINS.discsOnly);
  return discRadius(picture, largestRadius) >= MIN_NUMBERED_DISC_EM * picture.em;
}

function radiusFor(picture: Picture, mode: Mode): number {
  switch (mode) {
    case "labels": {
      const longestNoteWord = picture.isPlain ? "coordinator" : "suspected";
      const labelEm = Math.max(textWidth(longestNoteWord), textWidth("n") * picture.attributeCharacters);
      const measured = radiusWithLabels(picture, labelEm);
      const estimated = estimateRadiusWithLabels(picture);
      return Math.max(MIN_SHARE_OF_ESTIMATE * estimated, Math.min(estimated, measured));
    }
    case "numbers": {
      const numberEm = textWidth(String(picture.peerCount), true);
      return radiusWithin(picture, widen(MARGINS.numbers, NUMBER_DISTANCE_EM + numberEm));
    }
    case "tags":
    case "discsOnly":
      return radiusWithin(picture, MARGINS[mode]);
  }
}

/** Estimate without measuring any text, so that the font does not decide whether a ring has labels. */
function estimateRadiusWithLabels(picture: Picture): number {
  return radiusWithLabels(picture, CHARACTER_EM * picture.attributeCharacters);
}

function radiusWithLabels(picture: Picture, labelEm: number): number {
  const margin = picture.attributeCharacters > 0 ? MARGINS.attributes : MARGINS.notes;
  return radiusWithin(picture, widen(margin, LABEL_DISTANCE_EM + labelEm));
}

function widen({ sideEm, topEm }: Margin, minSideEm: number): Margin {
  return { sideEm: Math.max(sideEm, minSideEm), topEm };
}

function radiusWithin({ width, height, em }: Picture, { sideEm, topEm }: Margin): number {
  return Math.max(MIN_RADIUS_EM * em, Math.min(width / 2 - sideEm * em, height / 2 - topEm * em));
}

function discRadius({ em, peerCount }: Picture, ringRadius: number): number {
  const available = (MAX_DISC_RADII_SUM * ringRadius) / Math.max(1, peerCount);
  return Math.max(MIN_DISC_PX, Math.min(MAX_DISC_EM * em, available));
}
