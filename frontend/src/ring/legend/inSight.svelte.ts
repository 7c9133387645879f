/** Collects the marks of all rings below one component, so that they share one legend. */
import { getContext, onDestroy, setContext, untrack } from "svelte";
import { SvelteMap } from "svelte/reactivity";
import type { LegendEntry } from "./entries";

type EntriesByRing = SvelteMap<symbol, readonly LegendEntry[]>;

const CONTEXT = Symbol("marks in sight");

/** Return a getter of the entries of all rings below the component that is being set up. */
export function collectMarksInSight(): () => LegendEntry[] {
  const byRing = setContext<EntriesByRing>(CONTEXT, new SvelteMap());
  return () => [...new Map([...byRing.values()].flat().map((entry) => [entry.name, entry])).values()];
}

/** Report the entries of the ring that is being set up, for as long as it exists. */
export function reportMarksInSight(getEntries: () => readonly LegendEntry[]): void {
  const [byRing, ring] = [getContext<EntriesByRing | undefined>(CONTEXT), Symbol()];
  if (!byRing) return;
  // The entries are new objects in each frame, but the legend is drawn again only if it reads differently.
  const labels = $derived(
    getEntries()
      .map(({ name, label }) => name + label)
      .join(),
  );
  $effect(() => {
    void labels;
    untrack(() => byRing.set(ring, getEntries()));
  });
  onDestroy(() => byRing.delete(ring));
}
