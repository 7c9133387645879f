/**
 * Turns the server's answer to "Did the system survive?" into a headline.
 *
 * The server decides the result and writes the words, so that the page and the shell always agree.
 */
import type { FaultAnswer, OperationView, RunGrade, ToleranceReport } from "../wire";
import { expectationsOf } from "./expectations";
import type { Headline } from "./headline";
import type { PropertyRow } from "./history";
import { capitalize } from "./phrasing";
import { whyKey, whyOperation, whyViolated } from "./questions";

type Answer = ToleranceReport | FaultAnswer;
type Evidence = Pick<Answer, "guarantee" | "transaction" | "tick" | "key">;
export type EvidenceLinks = Pick<Headline, "why" | "tick" | "key" | "peer">;

const TONES: Record<ToleranceReport["result"], Headline["tone"]> = {
  survived: "good",
  beyond_limits: "doubtful",
  broken: "bad",
  unchecked: "plain",
};

/** Return the answer for the user's faults, or else the answer for the faults of a finished scenario. */
export const reportIn = (grade: RunGrade | null): ToleranceReport | null =>
  grade?.tolerance ?? grade?.verdict?.tolerance ?? null;

/**
 * Return whether damage must not look like a failure, because the scenario's author has said what is right.
 *
 * That ends only if Ringscope finds a bug, which fails the run whatever it expects.
 */
export const isDamageAllowed = (grade: RunGrade | null): boolean =>
  expectationsOf(grade).length > 0 && reportIn(grade)?.result !== "broken";

/** Return the names of the guarantees that do not apply under the run's faults. */
export function exemptIn(grade: RunGrade | null): readonly string[] {
  return grade?.verdict?.inapplicable ?? reportIn(grade)?.exempt ?? [];
}

/** Return the key whose harm `report` describes, so that the ring can show it. It is null after a later operation. */
export const findHarmedKey = (report: ToleranceReport | null, operations: readonly OperationView[]): string | null =>
  report?.key && report.tick !== null && (operations.at(-1)?.started ?? 0) <= report.tick ? report.key : null;

function findQuestion(
  { guarantee, transaction, key, tick }: Evidence,
  rows: readonly PropertyRow[],
): string | undefined {
  // An exception needs no explanation, because its text names the line of code.
  const isExplained = rows.some(
    ({ name, standing }) => name === guarantee && standing === "violated" && name !== "code",
  );
  if (isExplained) return whyViolated(guarantee);
  if (transaction !== null) return whyOperation(transaction);
  return key === null || tick === null ? undefined : whyKey(key, tick + 1);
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

/** Return the headline for `answer`. For `lines`, see `linksToEvidence`. */
export function describeSurvival(answer: Answer, rows: readonly PropertyRow[], lines: readonly Headline[]): Headline {
  const { result, headline, evidence, guarantee } = answer;
  return {
    text: `${headline}.`,
    detail: capitalize(evidence),
    tone: TONES[result],
    tolerance: result,
    covers: [guarantee],
    ...linksToEvidence(answer, rows, lines),
  };
}
