/** Groups graded logs into students' submissions, and adds up their points. */
import type { Check, LogOf, LogSetGrade, RunGrade, Section } from "../wire";

export type Assignment = "mp1" | "mp2";
export type Rubric = "official" | "strict";

export const ASSIGNMENT_IDS: readonly Assignment[] = ["mp1", "mp2"];
export const ASSIGNMENTS: Record<Assignment, string> = {
  mp1: "Assignment 1 · membership",
  mp2: "Assignment 2 · key-value store",
};
interface RubricText {
  readonly title: string;
  readonly words: string;
}
const RUBRICS: Record<Rubric, RubricText> = {
  official: { title: "Official", words: "The result of the course's grader, check by check." },
  strict: {
    title: "Strict",
    words:
      "This rubric checks things that the course's grader skips or gets wrong. Its points are separate from the official points.",
  },
};

const WITH_STAFF_TESTS: RubricText = { title: "Tests", words: "The result of this assignment's tests, one by one." };

/** Return the title and description of a rubric. The staff's own tests are stored as official checks, but are not. */
export function describeRubric(rubric: Rubric, submissions: readonly Submission[]): RubricText {
  const hasStaffTest = (set: LogSetGrade) => set.official?.checks.some(({ id }) => /^(own|hidden)\./.test(id));
  const isOfStaff = rubric === "official" && submissions.some(({ sets }) => sets.some(hasStaffTest));
  return isOfStaff ? WITH_STAFF_TESTS : RUBRICS[rubric];
}

export interface Scenario {
  readonly name: string;
  readonly kind: Assignment;
  readonly words: string;
}

/** The course's scenarios, in the order of its graders. */
export const SCENARIOS: readonly Scenario[] = [
  { name: "singlefailure", kind: "mp1", words: "one peer crashes" },
  { name: "multifailure", kind: "mp1", words: "half of the peers crash" },
  { name: "msgdropsinglefailure", kind: "mp1", words: "one peer crashes while messages are lost" },
  { name: "create", kind: "mp2", words: "keys are created" },
  { name: "delete", kind: "mp2", words: "keys are deleted" },
  { name: "read", kind: "mp2", words: "a key is read while its replicas crash" },
  { name: "update", kind: "mp2", words: "a key is updated while its replicas crash" },
];

const SCENARIO_BY_SHORT_NAME: Record<string, string> = {
  single: "singlefailure",
  multi: "multifailure",
  drop: "msgdropsinglefailure",
};

/** Return the name of the scenario that a check belongs to. It is the first part of the id, after any `strict.`. */
export function scenarioOf(check: Pick<Check, "id">): string {
  const word = check.id.replace(/^strict\./, "").split(".")[0]!;
  return SCENARIO_BY_SHORT_NAME[word] ?? word;
}

/** The graded logs of one student, with at most one set of logs per assignment. */
export interface Submission {
  /** The submission's number in upload order, starting at 1. */
  readonly number: number;
  readonly path: string;
  readonly name: string;
  readonly sets: readonly LogSetGrade[];
  readonly error: string | null;
}

/** Group sets of logs into submissions by their path. */
export function submissionsOf(sets: readonly LogSetGrade[]): Submission[] {
  const groups = new Map<string, LogSetGrade[]>();
  for (const set of sets) {
    // Two sets with the same path and assignment, as from two zips, are two submissions.
    let key = set.path;
    while (groups.get(key)?.some((other) => other.kind === set.kind)) key += "\0";
    groups.set(key, [...(groups.get(key) ?? []), set]);
  }
  const all = [...groups.values()];
  const names = shortNames(all.map(([first]) => first!.path));
  return all.map((group, i) => ({
    number: i + 1,
    path: group[0]!.path,
    name: names[i]!,
    sets: group,
    error: group.map((set) => set.error).find((error) => error !== null) ?? null,
  }));
}

/** Return the paths without the leading folders that they all share. */
export function shortNames(paths: readonly string[]): string[] {
  const split = paths.map((path) => path.split("/"));
  const least = Math.min(...split.map((parts) => parts.length - 1));
  let shared = 0;
  while (paths.length && shared < least && split.every((parts) => parts[shared] === split[0]![shared])) shared++;
  return split.map((parts) => parts.slice(shared).join("/"));
}

export const sectionOf = (submission: Submission, kind: Assignment, rubric: Rubric): Section | null =>
  submission.sets.find((set) => set.kind === kind)?.[rubric] ?? null;

export interface Points {
  readonly total: number;
  readonly max: number;
}

/** Return a submission's points, summed over both assignments, or null if nothing was graded. */
export function pointsOf(submission: Submission, rubric: Rubric): Points | null {
  const sections = ASSIGNMENT_IDS.flatMap((kind) => sectionOf(submission, kind, rubric) ?? []);
  if (!sections.length) return null;
  return {
    // Corrected points have two decimals. Summing hundredths avoids floating-point noise.
    total: sections.reduce((sum, section) => sum + Math.round(100 * section.total), 0) / 100,
    max: sections.reduce((sum, section) => sum + section.max, 0),
  };
}

/** Return the checks that a submission has failed, in both assignments. */
export function lostChecks(submission: Submission, rubric: Rubric): Check[] {
  return ASSIGNMENT_IDS.flatMap((kind) => sectionOf(submission, kind, rubric)?.checks ?? []).filter(isLost);
}

export const isLost = (check: Check): boolean => check.passed === false;

/** Count the rows with submitted work. A correction also gives a row to a student who has submitted nothing. */
export const countSubmitted = (submissions: readonly Submission[]): number =>
  submissions.filter(({ sets }) => sets.some((set) => set.uncorrected?.path !== "")).length;

/** Return the assignments for which at least one submission has logs. */
export const assignmentsIn = (submissions: readonly Submission[]): Assignment[] =>
  ASSIGNMENT_IDS.filter((kind) => submissions.some((submission) => submission.sets.some((set) => set.kind === kind)));

// --- one log of a set ---

export interface LogChecks {
  readonly scenario: string;
  readonly log: LogOf | null;
  readonly checks: readonly Check[];
  readonly total: number;
  readonly max: number;
}

/** Group the checks and points of a set of logs by scenario, in the order that the course's graders use. */
export function byLog(set: LogSetGrade, rubric: Rubric): LogChecks[] {
  const checks = set[rubric]?.checks ?? [];
  const extraScenarios = ["own", "hidden"].map((name) => ({ name, kind: set.kind }));
  return [...SCENARIOS, ...extraScenarios].flatMap(({ name, kind }) => {
    const logChecks = checks.filter((check) => scenarioOf(check) === name);
    const log = set.logs.find((candidate) => candidate.test === name) ?? null;
    if (kind !== set.kind || (!logChecks.length && !log)) return [];
    const sum = (field: "points" | "max") => logChecks.reduce((total, check) => total + check[field], 0);
    return [{ scenario: name, log, checks: logChecks, total: round(sum("points")), max: round(sum("max")) }];
  });
}

const round = (points: number): number => Number(points.toFixed(4));

/** Return the official grade of the log that the replay with id `run` shows, or null if that log is not in `sets`. */
export function gradeOfReplay(sets: readonly LogSetGrade[], run: string, tick: number): RunGrade | null {
  for (const set of sets) {
    const log = set.logs.find((candidate) => candidate.replay === run);
    if (!log) continue;
    const found = byLog(set, "official").find((entry) => entry.log === log);
    const section: Section = { total: found?.total ?? 0, max: found?.max ?? 0, checks: found?.checks ?? [] };
    const none: Section = { total: 0, max: 0, checks: [] };
    const [mp1, mp2] = set.kind === "mp1" ? [section, none] : [none, section];
    return {
      run,
      tick,
      final: true,
      mp1,
      mp2,
      expectations: none,
      note: "",
      lacking_evidence: [],
      verdict: null,
      tolerance: null,
      audit_progress: null,
    };
  }
  return null;
}

/** Return the number of the submission that the replay with id `run` belongs to, or null unless there are several. */
export function submissionOfReplay(sets: readonly LogSetGrade[], run: string): number | null {
  const all = submissionsOf(sets);
  const found = all.find((submission) => submission.sets.some((set) => set.logs.some((log) => log.replay === run)));
  return all.length > 1 && found ? found.number : null;
}
