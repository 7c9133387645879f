/** The geometry that the timeline's track shares with the drawings in its lanes. */

/** The widest window that gets the phone layout, in pixels. The style sheets use the same value. */
export const PHONE_WIDTH = 760;
/** The margin at each end of the axis, in SVG units. */
export const MARGIN = 8;

/** The sizes of the track, in SVG units. */
export interface TrackFrame {
  readonly width: number;
  readonly height: number;
  readonly laneHeight: number;
  readonly xOf: (tick: number) => number;
}
