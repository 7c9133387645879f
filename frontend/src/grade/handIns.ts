/** What a hand-in has changed, in the order and the words in which the page of a class shows it. */
import { formatCount, plural } from "../run/phrasing";
import type { ChangedGrade, HandIn } from "../wire";

/** Why staff should look at a change, or null if the student has lost nothing. */
export type Concern = "lower" | "in doubt" | null;

export function concernOf({ before, after }: ChangedGrade): Concern {
  if (after === "in doubt") return "in doubt";
  if (after === null) return "lower";
  return typeof before === "number" && after < before ? "lower" : null;
}

/** Some of the changes of a hand-in, under one heading. */
export interface ChangeGroup {
  readonly title: string;
  /** Whether the students had no grade before. */
  readonly isFirst: boolean;
  /** Counts such as "2 lower". */
  readonly concerns: readonly string[];
  /** The changes with a concern come first. */
  readonly changes: readonly ChangedGrade[];
}

/** Return the grades that a hand-in has changed, and then those that it has added. Empty groups are left out. */
export function groupChanges({ changes }: HandIn): ChangeGroup[] {
  const changed = changes.filter(({ before }) => before !== null);
  const first = changes.filter(({ before }) => before === null);
  const students = new Set(first.map(({ student }) => student));
  const groups = [
    groupOf(plural(changed.length, "changed grade"), changed, false),
    groupOf(`First work of ${plural(students.size, "student")}`, first, true),
  ];
  return groups.filter((group) => group.changes.length);
}

function groupOf(title: string, changes: readonly ChangedGrade[], isFirst: boolean): ChangeGroup {
  const select = (concern: Concern) => changes.filter((change) => concernOf(change) === concern);
  const concerns = (["lower", "in doubt"] as const)
    .filter((concern) => select(concern).length)
    .map((concern) => `${formatCount(select(concern).length)} ${concern}`);
  return { title, isFirst, concerns, changes: [...select("lower"), ...select("in doubt"), ...select(null)] };
}

/** Return words such as "from 90 to 58", or only the points of a first grade. */
export function describeChange({ before, after }: ChangedGrade): string {
  if (before === null) return `${after}`;
  return `from ${wordsFor(before)} to ${wordsFor(after)}`;
}

function wordsFor(earned: ChangedGrade["after"]): string {
  if (earned === null) return "no grade";
  return earned === "in doubt" ? "a grade in doubt" : `${earned}`;
}
