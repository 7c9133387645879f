/** The colours for things that a user's node defines, such as message kinds and attribute values. */
import type { CellView } from "../wire";

/** The names of these colours in tokens.css. */
export const HUES = ["hue-0", "hue-1", "hue-2", "hue-3", "hue-4", "hue-5", "hue-6", "hue-7"] as const;
export type Hue = (typeof HUES)[number];

export const hueAt = (index: number): Hue => HUES[index % HUES.length]!;
export const hueColor = (index: number): string => `var(--${hueAt(index)})`;

const NAMED: Readonly<Record<NonNullable<CellView["color"]>, Hue | "failed" | "orange">> = {
  teal: "hue-0",
  blue: "hue-1",
  pink: "hue-2",
  orange: "orange",
  green: "hue-4",
  purple: "hue-5",
  brown: "hue-6",
  gray: "hue-7",
  red: "failed",
};

/** Return the CSS value for a colour name that a user's node can choose, such as "teal". */
export const namedColor = (name: keyof typeof NAMED): string => `var(--${NAMED[name]})`;
