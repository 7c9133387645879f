/** How the corrections of a class are shown, confirmed and saved. */
import type { CorrectedWork, Correction } from "../wire";

/** Return the correction for the work that the page shows. */
export const confirmed = (correction: Correction): Correction => ({ ...correction, work: ["current"] });

export const pointsOf = ({ points, max }: Correction): string =>
  typeof points === "number" && max ? `${points} of ${max}` : `${points}`;

/** Return the cell `points` of corrections.csv. It names the work, so that a grading elsewhere notices other work. */
export function pointsCell(correction: Correction, work: CorrectedWork | undefined): string {
  if (!work?.digests.length) return pointsOf(correction);
  return `${pointsOf(correction)} for ${work.digests.join(" ")}`;
}
