/** Colours for what users' nodes name: kinds of messages, values of attributes. */

/** Names of their tokens. */
export const HUES = ["hue-0", "hue-1", "hue-2", "hue-3", "hue-4", "hue-5", "hue-6", "hue-7"] as const;
export type Hue = (typeof HUES)[number];

export const hueAt = (index: number): Hue => HUES[index % HUES.length]!;
export const hueColor = (index: number): string => `var(--${hueAt(index)})`;
