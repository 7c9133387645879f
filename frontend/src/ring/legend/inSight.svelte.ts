/** Lets several rings share one legend. Each ring reports its entries to an ancestor through a Svelte context. */
import { getContext, onDestroy, setContext, untrack } from "svelte";
import { SvelteMap } from "svelte/reactivity";
import type { LegendEntry } from "./entries";

type EntriesByRing = SvelteMap<symbol, readonly LegendEntry[]>;

const CONTEXT = Symbol("marks in sight");

/**
 * Return a function that lists the legend entries of all rings inside the calling component, without duplicates.
 *
 * Call this during component initialisation.
 */
export function collectMarksInSight(): () => LegendEntry[] {
  const byRing = setContext<EntriesByRing>(CONTEXT, new SvelteMap());
  return () => [...new Map([...byRing.values()].flat().map((entry) => [entry.name, entry])).values()];
}

/**
 * Add a ring's entries to the shared legend, and keep them up to date until the ring is destroyed.
 *
 * Call this during component initialisation. It does nothing unless an ancestor has called `collectMarksInSight`.
 */
export function reportMarksInSight(getEntries: () => readonly LegendEntry[]): void {
  const [byRing, ring] = [getContext<EntriesByRing | undefined>(CONTEXT), Symbol()];
  if (!byRing) return;
  // The entries are new objects in every frame, so we update the legend only when their names or labels change.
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
