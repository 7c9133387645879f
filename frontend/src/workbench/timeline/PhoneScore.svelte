<script lang="ts">
  /** The points at the cursor. On a phone, the timeline shows them while the total in Grade is out of sight. */
  import type { Run } from "../../run/run.svelte";
  import { hasFailedCheck, scoreOf } from "../../run/score";

  let { run }: { run: Run } = $props();
  const score = $derived(scoreOf(run.grade));
  let isGradeInSight = $state(false);

  function watchGrade(element: Element) {
    // Another view or panel draws Grade again, or not at all.
    void [run.focus.tab, run.focus.panel, run.focus.why];
    const total = document.querySelector("[data-total]");
    isGradeInSight = false;
    if (!total) return;
    // The timeline covers the bottom of the window.
    const rootMargin = `0px 0px -${element.closest("section")!.offsetHeight}px`;
    const observer = new IntersectionObserver((entries) => (isGradeInSight = entries.at(-1)!.isIntersecting), {
      rootMargin,
    });
    observer.observe(total);
    return () => observer.disconnect();
  }
</script>

{#if score?.max}
  <p class={["small", { bad: hasFailedCheck(run.grade), unneeded: isGradeInSight }]} data-score {@attach watchGrade}>
    <b>{score.won}/{score.max}</b>
    {score.open ? "so far" : "points"}
  </p>
{/if}

<style>
  p {
    display: grid;
    justify-items: center;
    padding: 0.125rem 0.5rem;
    border-radius: var(--radius);
    line-height: 1.1;
    background: var(--sunk);
    white-space: nowrap;
  }
  /* It keeps its place, so that the timeline does not change its size while the user scrolls. */
  .unneeded {
    visibility: hidden;
  }
</style>
