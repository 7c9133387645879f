/** How the corrections of a class are shown, confirmed and saved. */
import type { CorrectedWork, Correction } from "../wire";

/** Return the correction for the work that the page shows. */
export const confirmed = (correction: Correction): Correction => ({ ...correction, work: ["current"] });

/** With a bonus, a correction may give this many times the maximum. The server has the same limit. */
const MAX_BONUS_FACTOR = 2;

/** Return why a correction cannot give `points`, or "" if it can. `maximum` is undefined if the class has none. */
export function explainExcess(points: number, maximum: number | undefined): string {
  if (!maximum || points <= MAX_BONUS_FACTOR * maximum) return "";
  return `${points} of ${maximum} is too much. With a bonus, you can give at most ${MAX_BONUS_FACTOR * maximum} points.`;
}

export const pointsOf = ({ points, max }: Correction): string =>
  typeof points === "number" && max ? `${points} of ${max}` : `${points}`;

/** Return the cell `points` of corrections.csv. It names the work, so that a grading elsewhere notices other work. */
export function pointsCell(correction: Correction, work: CorrectedWork | undefined): string {
  if (!work?.digests.length) return pointsOf(correction);
  return `${pointsOf(correction)} for ${work.digests.join(" ")}`;
}
