/** What a run has come to: its points, operations and properties in a few words each. */
import type { Mark, OperationView, RunGrade } from "../wire";
import type { Headline } from "./headline";
import type { PropertyRow } from "./history";
import { joinWords, plural } from "./phrasing";

/** Transactions whose outcome would mislead: failures that the course's test asks for, and wrong answers. */
export interface Judged {
  readonly expected: ReadonlySet<number>;
  readonly wrong: ReadonlySet<number>;
}

/** Return the failed operations that the rubric wants to fail: on the key that does not exist, and the third, whose replicas crash. */
export function expectedFailures(operations: readonly OperationView[], marks: readonly Mark[], grade: RunGrade | null): Set<number> {
  const counts = (id: string) => grade?.mp2.checks.some((check) => check.id === id && check.passed !== false);
  const invalid = operations.filter(({ kind, key, outcome }) => key === "invalidKey" && outcome === "failure" && counts(kind === "delete" ? "delete.2" : `${kind}.5`));
  const withoutQuorum = ["read", "update"]
    .flatMap((test) => (counts(`${test}.3.1`) && operations.filter(({ kind }) => kind === test)[2]) || [])
    .filter(({ outcome, started }) => (outcome === "timeout" || outcome === "failure") && marks.some(({ lane, tick }) => lane === "failure" && tick === started));
  return new Set([...invalid, ...withoutQuorum].map(({ transaction }) => transaction));
}

/** Return the points of both assignments; `open`: not decided yet. null: the rubrics have no checks. */
export function scoreOf(grade: RunGrade | null): { won: number; lost: number; open: number; max: number } | null {
  const checks = grade ? [...grade.mp1.checks, ...grade.mp2.checks] : [];
  if (!grade || !checks.length) return null;
  const [won, max] = [grade.mp1.total + grade.mp2.total, grade.mp1.max + grade.mp2.max];
  const open = checks.reduce((sum, check) => sum + (check.passed === null ? check.max : 0), 0);
  return { won, lost: max - won - open, open, max };
}

export function operationsResult(operations: readonly OperationView[], { expected, wrong }: Judged): Headline | null {
  const counts = { "found wrong": 0, unanswered: 0, succeeded: 0, refused: 0, "failed as expected": 0, open: 0 };
  const WORDS = { success: "succeeded", failure: "refused", timeout: "unanswered", lost: "unanswered" } as const;
  for (const { transaction, outcome } of operations)
    counts[!outcome ? "open" : wrong.has(transaction) ? "found wrong" : expected.has(transaction) ? "failed as expected" : WORDS[outcome]]++;
  const text = Object.entries(counts).flatMap(([word, count]) => (count ? `${count} ${word}` : [])).join(", ");
  return text ? { text, tone: counts["found wrong"] || counts.unanswered ? "bad" : "good" } : null;
}

export function propertiesResult(rows: readonly PropertyRow[]): Headline | null {
  const names = (some: readonly PropertyRow[]) => (some.length > 2 ? `${some.length} properties` : joinWords(some.map(({ name }) => name)));
  const violated = rows.filter(({ standing, before }) => standing === "violated" || before);
  const open = rows.filter(({ standing }) => standing === "open");
  if (violated.length) return { text: `${names(violated)} violated`, tone: "bad", tick: violated[0]!.changedAt - 1, key: violated[0]!.key };
  if (open.length) return { text: `${open.length} of ${rows.length} properties undecided`, tone: "doubtful" };
  return rows.length ? { text: "all properties hold", tone: "good" } : null;
}

/** Return the headlines at the end of a run: its sum, the worst part first, then `lines`. Mistakes in a user's code stay first. */
export function sumUp(lines: readonly Headline[], grade: RunGrade | null, operations: readonly OperationView[], judged: Judged, rows: readonly PropertyRow[]): Headline[] {
  const [score, served] = [scoreOf(grade), operationsResult(operations, judged)];
  const parts: Headline[] = [
    score && ({ text: `${score.won} of ${score.max} points`, tone: score.lost ? "bad" : "good" } as const),
    propertiesResult(rows),
    served && { ...served, text: `of ${plural(operations.length, "operation")}, ${served.text}` },
  ].filter((part) => part !== null);
  parts.sort((a, b) => Number(b.tone === "bad") - Number(a.tone === "bad"));
  const problems = lines.filter(({ tone }) => tone === "bad");
  const failed = parts.find(({ tone }) => tone === "bad");
  const tone = failed?.tone ?? parts.find(({ tone }) => tone === "doubtful")?.tone ?? "good";
  const link = failed && (failed.tick === undefined ? problems.find(({ why }) => why?.startsWith("operation")) : failed);
  const sum: Headline = { ...link, tone, text: `Finished: ${parts.map(({ text }) => text).join("; ") || "no operations"}.` };
  const [worst] = problems;
  // The crashes of a graded run are the course's own.
  const rest = score ? problems : lines;
  if (worst?.covers?.some((name) => name === "code" || name === "invariant")) return [...rest, sum];
  if (worst && !failed) return [{ ...worst, text: `${sum.text} ${worst.text}` }, ...rest.filter((one) => one !== worst)];
  return [sum, ...rest];
}
