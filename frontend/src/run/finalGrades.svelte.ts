/** Fetches the grades of the finished runs in a list, so that the list can show their results. */
import { untrack } from "svelte";
import { SvelteMap } from "svelte/reactivity";
import type { RunGrade, RunInfo } from "../wire";
import { fetchTopic } from "./api";

/**
 * Return a reactive map from a run's id to its final grade. Call this while a component is being created.
 *
 * @param listRuns Returns the listed runs. Each finished one is added to the map when its grade has arrived.
 */
export function followFinalGrades(listRuns: () => readonly RunInfo[]): ReadonlyMap<string, RunGrade> {
  const grades = new SvelteMap<string, RunGrade>();
  // A string compares by value, so the progress of other runs does not restart the requests.
  const finishedIds = $derived(
    listRuns()
      .flatMap(({ id, state }) => (state === "finished" ? id : []))
      .join(" "),
  );

  /** Fetch the grades one at a time, so that the server stays responsive. */
  async function fetchMissing(ids: readonly string[], signal: AbortSignal) {
    for (const id of ids.filter((id) => !grades.has(id))) {
      if (signal.aborted) return;
      const grade = await fetchTopic(id, "grade", "", signal).catch(() => null);
      if (grade) grades.set(id, grade);
    }
  }

  $effect(() => {
    const leaving = new AbortController();
    const ids = finishedIds.match(/\S+/g) ?? [];
    untrack(() => void fetchMissing(ids, leaving.signal));
    return () => leaving.abort();
  });
  return grades;
}
