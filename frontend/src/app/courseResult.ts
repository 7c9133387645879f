/**
 * Combines the grades of the course's scenarios into one outcome and one sentence.
 *
 * Each scenario has a live run, which uses Ringscope's main program. C++ also has official runs, which use the course's
 * own driver. If the official runs reach a result, it replaces that of the live runs.
 */
import type { Outcome } from "../run/runResult";
import { scoreOf } from "../run/score";
import { sumOf } from "../run/standings.svelte";
import { type Assignment, ASSIGNMENT_IDS, type Scenario } from "../run/submissions";
import type { Confirmation, RunGrade, ScenarioPoints, Standing } from "../wire";

export interface GradedScenario extends Scenario {
  /** The grade of the live run, or null if that run has not been graded yet. */
  readonly grade: RunGrade | null;
}

/** What is known about the official runs of C++. A Python node and the built-in store have null instead. */
export interface CppStatus {
  /** The server's grade, which includes the official runs. It is null if it has not arrived. */
  readonly standing: Standing | null;
  /** Whether the request for `standing` has failed. */
  readonly hasRequestFailed: boolean;
  /** Whether Ringscope can simulate the code. If not, only the official runs grade it. */
  readonly hasLiveRuns: boolean;
}

export interface AssignmentPoints {
  readonly assignment: Assignment;
  readonly scenarios: readonly GradedScenario[];
  readonly won: number;
  readonly max: number;
}

/** Group scenarios by assignment, and add up their live runs. An assignment without scenarios is left out. */
export function byAssignment(all: readonly GradedScenario[]): AssignmentPoints[] {
  const groups = [];
  for (const assignment of ASSIGNMENT_IDS) {
    const scenarios = all.filter(({ kind }) => kind === assignment);
    if (!scenarios.length) continue;
    let won = 0;
    let max = 0;
    for (const { grade } of scenarios) {
      const score = scoreOf(grade);
      won += score?.won ?? 0;
      max += score?.max ?? 0;
    }
    groups.push({ assignment, scenarios, won, max });
  }
  return groups;
}

/**
 * Return the outcome and its sentence. Call this only after all live runs have been graded.
 *
 * The sentence begins with `subject`, such as "The built-in store".
 */
export function courseResultOf(
  subject: string,
  scenarios: readonly GradedScenario[],
  cpp: CppStatus | null,
): { outcome: Outcome; text: string } {
  const outcome = cpp ? cppOutcome(scenarios, cpp) : worstLiveOutcome(scenarios);
  const points = cpp ? describeCppPoints(scenarios, cpp) : describeLivePoints(scenarios);
  let text = `${subject} ${points}`;
  const missesHarm = scenarios.some(({ grade }) => grade?.verdict?.cause === "missed-harm");
  if (outcome === "passed" && missesHarm) text += ", but the tests miss a problem";
  return { outcome, text };
}

/**
 * Return the points of the official runs if the page must show them instead of the live runs, and otherwise null.
 *
 * The checks of the live runs would mislead if the official runs have a result, and a live run is missing or stopped.
 */
export function findOfficialPoints(
  scenarios: readonly GradedScenario[],
  cpp: CppStatus | null,
): readonly ScenarioPoints[] | null {
  if (!cpp?.standing?.confirmation?.done) return null;
  if (!isDecided(officialState(cpp))) return null;
  const lacksLiveRun = !cpp.hasLiveRuns || scenarios.some(({ grade }) => wasStopped(grade));
  return lacksLiveRun ? cpp.standing.scenarios : null;
}

/** Return whether a live run was stopped before it could show that the code passes or fails. */
function wasStopped(grade: RunGrade | null): boolean {
  const check = grade?.verdict?.check;
  return check?.kind === "code" && check.passed === null;
}

function officialState({ standing, hasRequestFailed }: CppStatus): Confirmation["state"] {
  if (standing?.confirmation) return standing.confirmation.state;
  return hasRequestFailed ? "unconfirmed" : "pending";
}

const isDecided = (state: Confirmation["state"]) => state === "passed" || state === "failed";

function worstLiveOutcome(scenarios: readonly GradedScenario[]): Outcome {
  const outcomes = scenarios.map(({ grade }) => grade?.verdict?.outcome);
  if (outcomes.includes("failed")) return "failed";
  return outcomes.every((outcome) => outcome === "passed") ? "passed" : "undecided";
}

function cppOutcome(scenarios: readonly GradedScenario[], cpp: CppStatus): Outcome {
  const state = officialState(cpp);
  if (isDecided(state)) return state;
  const confirmation = cpp.standing?.confirmation;
  // A live run that fails at one of Ringscope's limits could still pass in the course.
  if (state === "pending" || confirmation?.limit) return "undecided";
  // The official runs have no result. The live runs can then fail the code, but pass it only if the server says so.
  const liveOutcome = worstLiveOutcome(scenarios);
  const canPass = cpp.hasLiveRuns && confirmation?.live_runs_decide;
  if (liveOutcome === "passed" && !canPass) return "undecided";
  return liveOutcome;
}

function describeLivePoints(scenarios: readonly GradedScenario[]): string {
  const assignments = byAssignment(scenarios);
  const won = assignments.map(({ won }) => won).join(" + ");
  const max = assignments.map(({ max }) => max).join(" + ");
  return `earns ${won} of ${max} points`;
}

function describeCppPoints(scenarios: readonly GradedScenario[], cpp: CppStatus): string {
  const { standing } = cpp;
  const state = officialState(cpp);
  if (standing && isDecided(state)) {
    const hasOfficialRuns = Boolean(standing.confirmation?.done);
    if (state === "failed" && !hasOfficialRuns) return "does not build in the course";
    return `earns ${sumOf(standing, "points")} of ${sumOf(standing, "max")} points with the course's driver`;
  }
  const hasReachedLimit = Boolean(standing?.confirmation?.limit) || standing?.next?.kind === "stop";
  if (!cpp.hasLiveRuns || hasReachedLimit) return "has no points yet";
  const caveat = state === "pending" ? "provisional" : "not confirmed";
  return `${describeLivePoints(scenarios)} (${caveat})`;
}
