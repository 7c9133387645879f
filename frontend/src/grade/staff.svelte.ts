/**
 * Navigation between the page of a class and the pages of its students.
 *
 * The class is stored only in the browser tab that opened it, so the URL of a student's page does not reveal it.
 */
import { type GradeRoute, gradeRoute } from "../routing/routes";
import type { Submission } from "../run/submissions";

class Staff {
  /** The class that this tab opened last, or null. */
  opened: { readonly route: GradeRoute; readonly submissions: readonly Submission[] } | null = $state.raw(null);
  /** The id of the class whose page is shown now, or null. */
  shownClass: string | null = null;
}

export const staff = new Staff();

/**
 * Return the id of the grading that has only this student's results, or null if there is none.
 *
 * Gradings that were stored before release 0.8 never have such a page.
 */
export const pageOf = (submission: Submission): string | null => submission.sets[0]?.page ?? null;

/** Return the route to a submission of the class at `route`. It uses the student's own page if there is one. */
export function submissionRoute(submission: Submission, route: GradeRoute): GradeRoute {
  const page = pageOf(submission);
  return page && page !== route.grading
    ? gradeRoute(page, { rubric: route.rubric })
    : { ...route, submission: submission.number };
}
