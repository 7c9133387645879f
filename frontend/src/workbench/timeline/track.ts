/** The geometry that the timeline's track shares with the drawings in its lanes. */

/** The widest window that gets the phone layout, in pixels. The style sheets use the same value. */
export const PHONE_WIDTH = 760;
/** The margin at each end of the axis, in SVG units. */
export const MARGIN = 8;
/** The height of a row that just has room for its labels, in SVG units. */
export const MIN_ROW_HEIGHT = 15;

/** The sizes of the track, in SVG units. */
export interface TrackFrame {
  readonly width: number;
  readonly height: number;
  /** The height of all lanes together, without the labels of the axis. */
  readonly lanesHeight: number;
  readonly isPhone: boolean;
  readonly xOf: (tick: number) => number;
  /** The SVG attributes that hatch those parts of a shape in which the axis is compressed. */
  readonly hatching: { readonly fill: string; readonly clipPath: string };
}
