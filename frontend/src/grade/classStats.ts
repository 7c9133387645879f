/** Sorts and filters the submissions of a class of students, and computes statistics on them. */
import { isLost, type Assignment, lostChecks, type Rubric, sectionOf, type Submission } from "../run/submissions";

/** Columns of the table of submissions. */
export type SortColumn = "name" | "lost" | `${Assignment}.${Rubric}`;

export interface SortOrder {
  readonly column: SortColumn;
  /** Whether the order is descending. */
  readonly down: boolean;
}

/** Parse a sort order from the URL, such as "-lost", where "-" means descending. The default is ascending by name. */
export function readOrder(text: string | null): SortOrder {
  const match = /^(-?)(name|lost|mp[12]\.(?:official|strict))$/.exec(text ?? "");
  return match ? { column: match[2] as SortColumn, down: match[1] === "-" } : { column: "name", down: false };
}

/** Format a sort order for the URL, such as "name" or "-lost". This is the inverse of `readOrder`. */
export const writeOrder = ({ column, down }: SortOrder): string => (down ? "-" : "") + column;

const collator = new Intl.Collator("en", { numeric: true });

/**
 * Return a sorted copy of the submissions. Missing values come last in both directions. Ties are sorted by name.
 *
 * The column "lost" counts the lost checks of `shownRubric`.
 */
export function sorted(submissions: readonly Submission[], order: SortOrder, shownRubric: Rubric): Submission[] {
  const keyed = submissions.map((submission) => ({
    submission,
    key: sortKeyOf(submission, order.column, shownRubric),
  }));
  const sign = order.down ? -1 : 1;
  keyed.sort((a, b) => {
    const byName = collator.compare(a.submission.name, b.submission.name);
    if (order.column === "name") return sign * byName;
    if (a.key === null || b.key === null) return Number(a.key === null) - Number(b.key === null) || byName;
    return sign * (a.key - b.key) || byName;
  });
  return keyed.map(({ submission }) => submission);
}

function sortKeyOf(submission: Submission, column: SortColumn, shownRubric: Rubric): number | null {
  if (column === "name") return null;
  if (column === "lost") return submission.error ? null : lostChecks(submission, shownRubric).length;
  const [kind, rubric] = column.split(".") as [Assignment, Rubric];
  return sectionOf(submission, kind, rubric)?.total ?? null;
}

/**
 * Return the submissions that match every word in `words`, ignoring case.
 *
 * The search covers a submission's path, its error, and the ids and titles of the checks in which it lost points.
 */
export function filterSubmissions(submissions: readonly Submission[], words: string): readonly Submission[] {
  const wanted = words.toLowerCase().split(/\s+/).filter(Boolean);
  if (!wanted.length) return submissions;
  return submissions.filter((submission) => {
    const text = searchTextOf(submission);
    return wanted.every((word) => text.includes(word));
  });
}

const searchTextCache = new WeakMap<Submission, string>();

function searchTextOf(submission: Submission): string {
  let text = searchTextCache.get(submission);
  if (text === undefined) {
    const lost = (["official", "strict"] as const).flatMap((rubric) => lostChecks(submission, rubric));
    const words = lost.map((check) => `${check.id} ${check.title}`);
    text = [submission.path, submission.error ?? "", ...words].join("\n").toLowerCase();
    searchTextCache.set(submission, text);
  }
  return text;
}

const BIN_POINTS = 10;

export interface Bin {
  readonly from: number;
  readonly to: number;
  readonly count: number;
}

/** Return a histogram of the point totals. The bins are ten points wide, and a last bin counts full marks (`max`). */
export function distribution(totals: readonly number[], max: number): Bin[] {
  const bins: Bin[] = [];
  for (let from = 0; from < max; from += BIN_POINTS) {
    const next = Math.min(from + BIN_POINTS, max);
    const count = totals.filter((total) => total >= from && total < next).length;
    bins.push({ from, to: next - 1, count });
  }
  bins.push({ from: max, to: max, count: totals.filter((total) => total >= max).length });
  return bins;
}

export interface FailingCheck {
  readonly id: string;
  readonly title: string;
  /** `lost` submissions lost points in this check, and `of` submissions have the check at all. */
  readonly lost: number;
  readonly of: number;
  /** The mean number of points lost, among the submissions that lost any in this check. */
  readonly mean: number;
}

/** Return the checks in which any submission lost points. The check that affects most submissions comes first. */
export function failingChecks(submissions: readonly Submission[], kind: Assignment, rubric: Rubric): FailingCheck[] {
  const totalsByCheck = new Map<string, { title: string; lost: number; of: number; points: number }>();
  for (const submission of submissions)
    for (const check of sectionOf(submission, kind, rubric)?.checks ?? []) {
      const sum = totalsByCheck.get(check.id) ?? { title: check.title, lost: 0, of: 0, points: 0 };
      sum.of++;
      if (isLost(check)) {
        sum.lost++;
        sum.points += check.max - check.points;
      }
      totalsByCheck.set(check.id, sum);
    }
  return [...totalsByCheck]
    .filter(([, sum]) => sum.lost)
    .map(([id, { title, lost, of, points }]) => ({ id, title, lost, of, mean: points / lost }))
    .sort((a, b) => b.lost - a.lost);
}
