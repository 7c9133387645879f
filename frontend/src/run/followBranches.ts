import { router } from "../routing/router.svelte";
import { runRoute } from "../routing/routes";
import { showToast } from "../ui/toasts.svelte";
import { branchName } from "./family";
import type { Run } from "./run.svelte";

/** Make the page navigate to each branch that is created from `run`, keeping the current selection. */
export function followBranches(run: Run): void {
  run.onBranch = (branch, focus = {}) => {
    const back = run.routeAt(run.cursor);
    // A guest continues the story in their own branch. We replace the history entry, as going back would branch again.
    if (focus.story != null) return router.replace(runRoute(branch.id, focus));
    router.go({ ...run.routeIn(branch.id, null), story: null, ...focus });
    // No toast is needed if the branch has suggestions, an action or a switched load, because the page shows them.
    if (branch.loads.flat().includes(branch.forked_at!)) return;
    if (focus.suggestions || branch.injected.some(({ tick }) => tick === branch.forked_at)) return;
    showToast(branchName(branch), `New branch at tick ${branch.forked_at}`, "good", {
      name: `Back to ${run.info ? branchName(run.info) : "the run"}`,
      run: () => router.go(back),
    });
  };
}
