/** The SVG path and the colour of the icon for each effect of a fault. The coordinates range from -8 to 8. */
const ICONS: Readonly<Record<string, readonly [path: string, colour: string]>> = {
  cuts: ["M-3.2 3 2.5-6.5M3.2 3-2.5-6.5M-4 2.8A1.8 1.8 0 1 0-3.99 2.8M4 2.8A1.8 1.8 0 1 0 4.01 2.8", "failed"],
  loses: ["M-7 0H-5.5M-4 0H-2.5M-1 0H.5M2-2.5 7 2.5M7-2.5 2 2.5", "suspect-text"],
  holds: ["M0-6A6 6 0 1 0 .01-6M0-3.5V0L2.5 2", "left"],
  alters: ["M-7-4H-4L3 4H7M-7 4H-4L3-4H7M4.5-6.5 7-4 4.5-1.5M4.5 1.5 7 4 4.5 6.5", "left"],
  stops: ["M-2.5-5V5M2.5-5V5", "left"],
  slows: ["M-4.5-6H4.5M-4.5 6H4.5M-3.5-6C-3.5-1 3.5 1 3.5 6M3.5-6C3.5-1-3.5 1-3.5 6", "left"],
  skews: ["M0-6A6 6 0 1 0 .01-6M-4-7.5-7-5M4-7.5 7-5M0-3V0L-2.5 2", "suspect-text"],
  crashes: ["M-5-5 5 5M5-5-5 5", "failed"],
  starts: ["M0-6A6 6 0 1 0 .01-6M0-3V3M-3 0H3", "quiet"],
  leaves: ["M-1 6H-6V-6H-1M-2 0H6M3-3 6 0 3 3", "quiet"],
  ends: ["M-3-5 5 0-3 5z", "quiet"],
};
const OTHER = ["M0-6V2M0 5V6", "left"] as const;

export const iconPath = (does: string): string => (ICONS[does] ?? OTHER)[0];
export const iconColor = (does: string): string => `var(--${(ICONS[does] ?? OTHER)[1]})`;
