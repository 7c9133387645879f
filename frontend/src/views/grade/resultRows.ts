/** The rows for what a run's result rests on, apart from the course's checks: its keys and its guarantees. */
import type { Damage } from "../../run/damage";
import type { PropertyRow } from "../../run/history";
import { joinWords } from "../../run/phrasing";
import { checksOf, stateOf } from "../../run/score";
import { isDamageAllowed, reportIn } from "../../run/survival";
import type { VerdictState } from "../../ui/Verdict.svelte";
import type { Check, FaultPeriod, KeyCounts, RunGrade } from "../../wire";

export interface ResultRow {
  readonly name: string;
  readonly state: VerdictState;
  /** The state in a few words. */
  readonly summary: string;
  /** A second line, such as the names of the violated guarantees. */
  readonly note?: string;
}

/** The ways in which the audit can find a key harmed, with their words. */
const KEY_HARMS = { lost: "lost", wrong: "wrong", returned: "back after a delete", unanswered: "unreadable" } as const;

const ofTotal = (count: number, total: number): string =>
  `${count.toLocaleString("en")} of ${total.toLocaleString("en")}`;

/** Return the counts of the latest audit, or null if there is none or a fault has happened since. */
function findAudit(grade: RunGrade, faults: readonly FaultPeriod[]): KeyCounts | null {
  const report = reportIn(grade);
  if (grade.final) return report?.keys ?? null;
  // While a run plays, the keys are read when the answer for a user's fault becomes final.
  const auditTick = report?.faults.at(-1)?.closed ?? null;
  if (auditTick === null) return null;
  const isOutdated = faults.some(({ began }) => began > auditTick && began < grade.tick);
  return isOutdated ? null : report!.keys;
}

/** Return the row for the keys. They are only called intact after an audit has read them. */
export function keysRow(grade: RunGrade, damage: Damage, faults: readonly FaultPeriod[]): ResultRow {
  const name = "Keys";
  const audit = findAudit(grade, faults);
  const total = Object.values(audit ?? {}).reduce((sum: number, count: number) => sum + count, 0);
  const harms = Object.entries(KEY_HARMS).flatMap(([kind, word]) => {
    const count = audit?.[kind as keyof typeof KEY_HARMS];
    return count ? [{ count, word }] : [];
  });
  // A restart can still bring the keys back, so the row is only red if the server's answer is.
  const hasFailed = grade.verdict ? grade.verdict.outcome === "failed" : grade.tolerance?.result === "broken";
  const state = hasFailed && !isDamageAllowed(grade) ? "failed" : "doubtful";
  if (damage.keys.size && !(grade.final && harms.length))
    return { name, state, summary: `${ofTotal(damage.keys.size, damage.total)} damaged` };
  if (harms.length) {
    const harmed = harms.reduce((sum, { count }) => sum + count, 0);
    return { name, state, summary: `${ofTotal(harmed, total)} ${harms.length === 1 ? harms[0]!.word : "damaged"}` };
  }
  if (!audit?.intact) return { name, state: "pending", summary: grade.final ? "not checked" : "not yet checked" };
  return { name, state: audit.unchecked ? "pending" : "passed", summary: `${ofTotal(audit.intact, total)} intact` };
}

const isViolated = ({ standing, before }: PropertyRow): boolean => standing === "violated" || before;

/** The guarantees about stored copies. They skip keys without a copy, or wait for a restart that may bring one back. */
const OF_COPIES = ["replicas", "convergence", "durability"];

/** Return whether a guarantee's own status would hide that keys are damaged. */
export const isBlindToDamage = (row: PropertyRow, damage: Damage): boolean =>
  damage.keys.size > 0 && OF_COPIES.includes(row.name) && !isViolated(row);

const nameAll = (rows: readonly PropertyRow[]): string => joinWords(rows.map(({ title }) => title));

/** Return one row for all guarantees. It names them instead of counting them, because their rows are out of sight. */
export function guaranteesRow(
  rows: readonly PropertyRow[],
  exempt: ReadonlySet<string>,
  grade: RunGrade,
  damage: Damage,
): ResultRow {
  const name = "Guarantees";
  const applying = rows.filter((row) => !exempt.has(row.name));
  const violated = applying.filter(isViolated);
  const outcome = grade.verdict?.outcome;
  if (violated.length) {
    const isAllowed = isDamageAllowed(grade) && violated.every((row) => row.name !== "code");
    const state = outcome === "passed" || isAllowed ? "doubtful" : "failed";
    return { name, state, summary: "violated", note: nameAll(violated) };
  }
  if (damage.keys.size) return { name, state: "doubtful", summary: "keys are damaged" };
  const open = applying.filter(({ standing, isUntested }) => standing === "open" && !isUntested);
  if (open.some((row) => row.name === "assumptions"))
    return { name, state: "doubtful", summary: "outside the node's assumptions" };
  if (open.length && !outcome) return { name, state: "pending", summary: "still open" };
  if (open.length) return { name, state: "doubtful", summary: "still open", note: nameAll(open) };
  if (!applying.some(({ standing, isUntested }) => standing === "holds" && !isUntested))
    return applying.length < rows.length
      ? { name, state: "inapplicable", summary: "none applies" }
      : { name, state: "pending", summary: "not checked" };
  if (applying.length < rows.length) return { name, state: "passed", summary: "all that apply hold" };
  const isPartial = applying.some(({ isUntested }) => isUntested);
  return { name, state: "passed", summary: isPartial ? "all checked ones hold" : "all hold" };
}

const CHECK_NAMES: Partial<Record<Check["kind"], string>> = {
  build: "Build",
  code: "Code",
  "hand-in": "Submission",
  survival: "Survival",
};

/** Return a row for the check that has decided the result, unless one of `rows` or another row shows the result. */
export function decidingRows(grade: RunGrade, rows: readonly Pick<ResultRow, "state">[]): ResultRow[] {
  const { outcome, check } = grade.verdict ?? {};
  if (!check || check.max || check.expectation || outcome === "passed") return [];
  const state = outcome === "failed" ? "failed" : "doubtful";
  const states = [...rows.map((row) => row.state), ...checksOf(grade).map(stateOf)];
  if (states.includes(state)) return [];
  const summary = outcome === "failed" ? "failed" : "not decided";
  return [{ name: CHECK_NAMES[check.kind] ?? check.title, state, summary }];
}
