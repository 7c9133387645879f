/**
 * Lays out the result of a finished run: Passed, Failed or Not decided, with its cause and advice.
 *
 * The server decides the result and writes the words, so that the page, REST and the shell always agree.
 */
import type { ResultLine, RunGrade, RunVerdict } from "../wire";
import type { Headline } from "./headline";
import type { PropertyRow } from "./history";
import { whyKey } from "./questions";
import { linksToCheck } from "./results";
import { type EvidenceLinks, linksToEvidence } from "./survival";

export type Outcome = RunVerdict["outcome"];

interface OutcomeStyle {
  readonly word: string;
  readonly tone: Headline["tone"];
  /** The anchor of the section in the manual that explains the outcome. */
  readonly section: string;
}

/** How each outcome is shown. Nothing else decides the tone of a result. */
export const OUTCOMES: Readonly<Record<Outcome, OutcomeStyle>> = {
  passed: { word: "Passed", tone: "good", section: "passed" },
  failed: { word: "Failed", tone: "bad", section: "failed" },
  undecided: { word: "Not decided", tone: "doubtful", section: "not-decided" },
};

/** The headline of a finished run. Its `text` begins with the result's word, and its `detail` is the cause. */
export interface RunResult extends Headline {
  readonly outcome: Outcome;
  readonly detail: string;
  /** Whether the code has to change, and what to do next. It may be empty. */
  readonly advice: string;
  /** The sentence that names the tested code. It is empty if `detail` names the code. */
  readonly tested: string;
  /** Whether `detail` reports an error in the user's code or its build. */
  readonly isError: boolean;
  /** The remaining lines of the result. */
  readonly parts: readonly string[];
}

/** The evidence for these causes is in the answer on faults. For any other cause, it is in the deciding check. */
const CAUSES_FROM_FAULTS: readonly RunVerdict["cause"][] = [
  "bug",
  "data",
  "unreadable",
  "wrong-answer",
  "lists",
  "excused",
  "missed-harm",
  "too-early",
  "no-evidence",
];

/** Return the result in `grade`, or null if it has none. `rows` and `lines` are those of the run's last snapshot. */
export function findResult(
  grade: RunGrade | null,
  rows: readonly PropertyRow[],
  lines: readonly Headline[],
): RunResult | null {
  const verdict = grade?.verdict;
  if (!verdict) return null;
  const { outcome, subject } = verdict;
  const { headline, brief, detail, advice, parts } = wordsOf(verdict, grade.note);
  // The built-in store passes every test, so a result without the name of its code could be taken for the user's.
  const namesCode = (text: string) => subject !== null && text.toLowerCase().includes(subject.text.toLowerCase());
  const tested = namesCode(detail) ? "" : (parts.findLast(namesCode) ?? "");
  return {
    ...findLinks(verdict, rows, lines),
    outcome,
    tone: OUTCOMES[outcome].tone,
    // The Grade panel has the points.
    text: `${brief || headline}.`,
    detail,
    advice,
    tested,
    isError: verdict.cause === "code" || verdict.cause === "build",
    parts: parts.filter((part) => part !== tested),
  };
}

/** Return `result` with its advice among the remaining lines, for a banner that offers the next step as a button. */
export function withAdviceAside(result: RunResult): RunResult {
  return result.advice ? { ...result, advice: "", parts: [result.advice, ...result.parts] } : result;
}

/** Return the words of `verdict`. Those of an earlier release are its summary, and the `note` of its grade. */
function wordsOf({ cause, answers, summary }: RunVerdict, note: string): ResultLine {
  if (cause !== null) return answers[0]!;
  const [headline = "", ...rest] = summary.split(/\.(?= |$)/);
  return { label: "", headline, brief: "", detail: rest.join(".").trim(), advice: note, parts: [] };
}

function findLinks(
  { cause, check, tolerance }: RunVerdict,
  rows: readonly PropertyRow[],
  lines: readonly Headline[],
): EvidenceLinks {
  if (tolerance && CAUSES_FROM_FAULTS.includes(cause)) {
    // The result names the harm of its cause, or else the first one, which is a bug if there is any.
    const harms = tolerance.ending?.harms ?? [];
    const harm = harms.find(({ kind }) => kind === cause) ?? harms[0];
    if (harm?.key && (harm.kind === "data" || harm.kind === "unreadable"))
      return { key: harm.key, why: whyKey(harm.key) };
    // The harms of a grade that release 0.15 has stored have no example.
    const links = linksToEvidence(harm && harm.tick !== null ? harm : tolerance, rows, lines);
    const hasEvidence = links.why !== undefined || links.tick !== undefined || links.key !== null;
    if (hasEvidence) return links;
  }
  if (!check) return {};
  if (check.max || check.expectation) return linksToCheck(check);
  return linksToEvidence({ ...check, key: null, transaction: null }, rows, lines);
}
