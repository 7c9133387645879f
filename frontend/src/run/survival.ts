/**
 * Turns the server's answer to "Did the system survive?" into a headline.
 *
 * The server decides the result and writes the words, so that the page and the shell always agree.
 */
import type { OperationView, RunGrade, ToleranceReport } from "../wire";
import type { Headline } from "./headline";
import type { PropertyRow } from "./history";
import { whyOperation, whyViolated } from "./questions";

const TONES: Record<ToleranceReport["result"], Headline["tone"]> = {
  survived: "good",
  beyond_limits: "doubtful",
  broken: "bad",
  unchecked: "plain",
};

/** Return the answer for the user's faults, or else the answer for the faults of a finished scenario. */
export const reportIn = (grade: RunGrade | null): ToleranceReport | null =>
  grade?.tolerance ?? grade?.verdict?.tolerance ?? null;

/** Return the names of the violated properties for which the peers are not to blame. */
export const exemptIn = (grade: RunGrade | null): readonly string[] => reportIn(grade)?.exempt ?? [];

/** Return the key whose harm `report` describes, so that the ring can show it. It is null after a later operation. */
export const findHarmedKey = (report: ToleranceReport | null, operations: readonly OperationView[]): string | null =>
  report?.key && report.tick !== null && (operations.at(-1)?.started ?? 0) <= report.tick ? report.key : null;

function findQuestion({ guarantee, transaction }: ToleranceReport, rows: readonly PropertyRow[]): string | undefined {
  // An exception needs no explanation, because its text names the line of code.
  const isExplained = rows.some(
    ({ name, standing }) => name === guarantee && standing === "violated" && name !== "code",
  );
  if (isExplained) return whyViolated(guarantee);
  return transaction === null ? undefined : whyOperation(transaction);
}

/** Return the headline for `report`. During the recovery, it also shows the progress that `lines` report. */
export function describeSurvival(
  report: ToleranceReport,
  rows: readonly PropertyRow[],
  lines: readonly Headline[],
): Headline {
  const { result, headline, evidence, guarantee, tick, key, is_recovering } = report;
  const progress = is_recovering && (lines.find(({ cures }) => cures) ?? lines.find(({ isProgress }) => isProgress));
  // If the answer is about a blocked store, its evidence already names the awaited peers.
  const isNew = progress && !(progress.cures && progress.covers?.includes(guarantee));
  const why = findQuestion(report, rows);
  return {
    label: "Faults",
    text: `${headline}:`,
    detail: isNew ? `${evidence} ${progress.text}` : evidence,
    tone: TONES[result],
    tolerance: result,
    tick: tick ?? undefined,
    key,
    peer: lines.find(({ covers }) => covers?.includes(guarantee))?.peer ?? null,
    covers: [guarantee],
    ...(why && { why }),
  };
}

/** Return the answer on faults if it leads the result: after a user's fault, or if it disagrees with the checks. */
export function findLeadingReport(grade: RunGrade | null): ToleranceReport | null {
  const verdict = grade?.verdict;
  return grade?.tolerance ?? (verdict?.answers[0]?.label === "Faults" ? verdict.tolerance : null);
}

/** Return the answer for each of the user's faults, the newest first, unless `report` says the same. */
export function describeEachFault(report: ToleranceReport): Headline[] {
  const others = report.faults.filter(({ headline }) => headline !== report.headline);
  return others.toReversed().map(({ result, headline, evidence, tick, key, began }) => ({
    text: `${headline}:`,
    detail: evidence,
    tone: TONES[result],
    tick: tick ?? began,
    key,
  }));
}

/** Return the answer for the user's newest fault, or null if the answer for the whole run implies it. */
export function describeNewestFault(report: ToleranceReport | null): Headline | null {
  const newest = report?.faults.at(-1);
  if (!report || !newest || newest.headline === report.headline || report.result === "survived") return null;
  return { text: newest.headline, detail: newest.evidence, tone: TONES[newest.result] };
}

/** Return the verdict of a scenario that has its own faults, with `report` as its second line. */
export function withSurvival(verdict: Headline, { result, headline, evidence }: ToleranceReport): Headline {
  return { ...verdict, detail: `${headline}: ${evidence}`, tolerance: result };
}
