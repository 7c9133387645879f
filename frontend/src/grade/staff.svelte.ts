/** The way between a class and its students. Only the tab that opened the class knows it; no address does. */
import { type GradeRoute, gradeRoute } from "../routing/routes";
import type { Submission } from "../run/submissions";

class Staff {
  opened: { readonly route: GradeRoute; readonly submissions: readonly Submission[] } | null = $state.raw(null);
}

export const staff = new Staff();

/** Gradings that were stored before release 0.8 have no pages. */
export const pageOf = (submission: Submission): string | null => submission.sets[0]?.page ?? null;

/** Return the route of a submission in the class at `route`. */
export function submissionRoute(submission: Submission, route: GradeRoute): GradeRoute {
  const page = pageOf(submission);
  return page && page !== route.grading
    ? gradeRoute(page, { rubric: route.rubric })
    : { ...route, submission: submission.number };
}
