<script lang="ts">
  /** Announces moves of the time cursor, new timeline events and the result of a fault or of the run to screen readers. */
  import type { Run } from "../run/run.svelte";
  import { announce } from "../run/phrasing";

  let { run }: { run: Run } = $props();
  const INTERVAL_MS = 1_200;
  /** The value of `handledMarks` until the run has loaded. */
  const NOT_LOADED = -1;
  let announced = $state("");
  // The last announced tick. Null means the live tick, and undefined means that the run has not loaded yet.
  let lastTick: number | null | undefined;
  let handledMarks = NOT_LOADED; // The number of timeline marks already handled. Marks from before the page opened are not announced.

  function describeCursorMove(): string {
    if (run.playing) return "";
    const tick = run.inPast ? run.tick : null;
    const moved = lastTick !== undefined && tick !== lastTick;
    lastTick = tick;
    return !moved ? "" : tick === null ? "Back at the newest tick." : `Looking at tick ${tick}.`;
  }

  let lastHeadlines: readonly string[] = [];
  let lastResult = "";

  function describeNewResult(): string {
    const { result } = run;
    const text = result ? [result.text, result.detail, result.advice, result.tested].filter(Boolean).join(" ") : "";
    const isNew = text !== lastResult;
    lastResult = text;
    if (!result) return describeNewAnswer();
    return isNew ? text : "";
  }

  function describeNewAnswer(): string {
    const answers = run.tolerance ? [...run.tolerance.faults.slice(-1), run.tolerance] : [];
    const decided = answers.filter(({ is_recovering }) => !is_recovering);
    const report = decided.find(({ headline }) => !lastHeadlines.includes(headline));
    lastHeadlines = decided.map(({ headline }) => headline);
    return report ? `${report.headline}: ${report.evidence}` : "";
  }

  $effect(() => {
    if (handledMarks !== NOT_LOADED || !run.model.live) return;
    handledMarks = run.model.marks.length;
    lastTick = run.inPast ? run.tick : null;
  });

  $effect(() => {
    const timer = setInterval(() => {
      if (handledMarks === NOT_LOADED) return;
      const marks = run.model.marks;
      if (handledMarks > marks.length) handledMarks = marks.length;
      const text = [describeCursorMove(), announce(marks.slice(handledMarks)), describeNewResult()]
        .filter(Boolean)
        .join(" ");
      handledMarks = marks.length;
      if (text) announced = text;
    }, INTERVAL_MS);
    return () => clearInterval(timer);
  });
</script>

<p class="visually-hidden" aria-live="polite" data-narrator>{announced}</p>
