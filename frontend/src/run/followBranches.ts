import { router } from "../routing/router.svelte";
import { runRoute } from "../routing/routes";
import { showToast } from "../ui/toasts.svelte";
import { branchName } from "./family";
import type { Run } from "./run.svelte";

/** Open each new branch of `run` in the workbench, with the same selection. */
export function followBranches(run: Run): void {
  run.onBranch = (branch, focus = {}) => {
    const back = run.routeAt(run.cursor);
    // A guest sees the same story in a run of their own; going back would only make another.
    if (focus.story != null) return router.replace(runRoute(branch.id, focus));
    router.go({ ...run.routeIn(branch.id, null), story: null, ...focus });
    // A branch with an action tells of itself: its aftermath is on the ring.
    if (focus.suggestions || branch.injected.some(({ tick }) => tick === branch.forked_at)) return;
    showToast(branchName(branch), `New branch at tick ${branch.forked_at}`, "good", {
      name: `Back to ${run.info ? branchName(run.info) : "the run"}`,
      run: () => router.go(back),
    });
  };
}
