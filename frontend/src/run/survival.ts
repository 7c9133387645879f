/**
 * Turns the server's answer to "Did the system survive?" into a headline.
 *
 * The server decides the result and writes the words, so that the page and the shell always agree.
 */
import type { FaultAnswer, OperationView, RunGrade, ToleranceReport } from "../wire";
import type { Headline } from "./headline";
import type { PropertyRow } from "./history";
import { whyOperation, whyViolated } from "./questions";

type Answer = ToleranceReport | FaultAnswer;
type Evidence = Pick<Answer, "guarantee" | "transaction" | "tick" | "key">;
export type EvidenceLinks = Pick<Headline, "why" | "tick" | "key" | "peer">;

export const TONES: Record<ToleranceReport["result"], Headline["tone"]> = {
  survived: "good",
  beyond_limits: "doubtful",
  broken: "bad",
  unchecked: "plain",
};

/** Return the answer for the user's faults, or else the answer for the faults of a finished scenario. */
export const reportIn = (grade: RunGrade | null): ToleranceReport | null =>
  grade?.tolerance ?? grade?.verdict?.tolerance ?? null;

/** Return the names of the violated properties for which the peers are not to blame, and which do not fail the run. */
export function exemptIn(grade: RunGrade | null): readonly string[] {
  const exempt = reportIn(grade)?.exempt ?? [];
  if (grade?.verdict?.outcome !== "failed") return exempt;
  const { cause, check, tolerance } = grade.verdict;
  const harm = tolerance?.ending?.harms.find(({ kind }) => kind === cause);
  return exempt.filter((name) => name !== check?.guarantee && name !== harm?.guarantee);
}

/** Return the key whose harm `report` describes, so that the ring can show it. It is null after a later operation. */
export const findHarmedKey = (report: ToleranceReport | null, operations: readonly OperationView[]): string | null =>
  report?.key && report.tick !== null && (operations.at(-1)?.started ?? 0) <= report.tick ? report.key : null;

function findQuestion({ guarantee, transaction }: Evidence, rows: readonly PropertyRow[]): string | undefined {
  // An exception needs no explanation, because its text names the line of code.
  const isExplained = rows.some(
    ({ name, standing }) => name === guarantee && standing === "violated" && name !== "code",
  );
  if (isExplained) return whyViolated(guarantee);
  return transaction === null ? undefined : whyOperation(transaction);
}

/** Return the links to `evidence`. The peer comes from the line among `lines` that is about the same guarantee. */
export function linksToEvidence(
  evidence: Evidence,
  rows: readonly PropertyRow[],
  lines: readonly Headline[],
): EvidenceLinks {
  const { guarantee, tick, key } = evidence;
  const peer = lines.find(({ covers }) => covers?.includes(guarantee))?.peer ?? null;
  const why = findQuestion(evidence, rows);
  return { tick: tick ?? undefined, key, peer, ...(why && { why }) };
}

/** Return the headline for `answer`. During the recovery, it also shows the progress that `lines` report. */
export function describeSurvival(answer: Answer, rows: readonly PropertyRow[], lines: readonly Headline[]): Headline {
  const { result, headline, evidence, guarantee, is_recovering } = answer;
  const progress = is_recovering && lines.find(({ isProgress }) => isProgress);
  return {
    text: `${headline}:`,
    detail: progress ? `${evidence} ${progress.text}` : evidence,
    tone: TONES[result],
    tolerance: result,
    covers: [guarantee],
    ...linksToEvidence(answer, rows, lines),
  };
}

const WORST_FIRST: readonly Answer["result"][] = ["broken", "beyond_limits", "unchecked", "survived"];
/** The status bar has room for this many short lines on earlier faults. */
const MAX_EARLIER_LINES = 2;

/**
 * Share out `answers` among the places in the status bar.
 *
 * The newest `cardCount` answers get `cards`. Of the earlier ones, the worst are `named`, and the `others` are counted.
 */
export function arrangeAnswers(
  answers: readonly FaultAnswer[],
  cardCount: number,
): Record<"cards" | "named" | "others", FaultAnswer[]> {
  const cards = answers.slice(-cardCount);
  const earlier = answers.slice(0, -cardCount);
  if (earlier.length <= MAX_EARLIER_LINES) return { cards, named: earlier, others: [] };
  const rankOf = ({ result }: FaultAnswer) => WORST_FIRST.indexOf(result);
  const ranked = earlier.toReversed().sort((a, b) => rankOf(a) - rankOf(b));
  return { cards, named: ranked.slice(0, MAX_EARLIER_LINES - 1), others: ranked.slice(MAX_EARLIER_LINES - 1) };
}
