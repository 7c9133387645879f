<script lang="ts">
  /** Announces moves of the time cursor and new timeline events to screen readers. */
  import type { Run } from "../run/run.svelte";
  import { announce } from "../run/phrasing";

  let { run }: { run: Run } = $props();
  const INTERVAL = 1_200;
  let announced = $state("");
  // The last announced tick. Null means the live tick, and undefined means that the run has not loaded yet.
  let lastTick: number | null | undefined;
  let seen = -1; // The number of timeline marks already handled. Marks from before the page opened are not announced.

  function cursorMove(): string {
    if (run.playing) return "";
    const now = run.inPast ? run.tick : null;
    const moved = lastTick !== undefined && now !== lastTick;
    lastTick = now;
    return !moved ? "" : now === null ? "Back at the live tick." : `Looking at tick ${now}.`;
  }

  $effect(() => {
    if (seen >= 0 || !run.model.live) return;
    seen = run.model.marks.length;
    lastTick = run.inPast ? run.tick : null;
  });

  $effect(() => {
    const timer = setInterval(() => {
      if (seen < 0) return;
      const marks = run.model.marks;
      if (seen > marks.length) seen = marks.length;
      const text = [cursorMove(), announce(marks.slice(seen))].filter(Boolean).join(" ");
      seen = marks.length;
      if (text) announced = text;
    }, INTERVAL);
    return () => clearInterval(timer);
  });
</script>

<p class="visually-hidden" aria-live="polite" data-narrator>{announced}</p>
