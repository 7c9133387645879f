<script lang="ts" module>
  /** Whether the user has unfolded or folded the details, or null before the first click. */
  let isOpenByChoice: boolean | null = $state(null);
</script>

<script lang="ts">
  /** A banner with a node's points in the course's scenarios, the next problem to fix, and a link to that problem. */
  import { MediaQuery } from "svelte/reactivity";
  import { link, router } from "../routing/router.svelte";
  import { runRoute, snapshotAfter } from "../routing/routes";
  import { ApiError, startRun, stepRun } from "../run/api";
  import { standings, sumOf } from "../run/standings.svelte";
  import { showToast } from "../ui/toasts.svelte";
  import type { Standing } from "../wire";

  /** `node` is the node's reference, as in a `NODE:` line. Turn off `withPoints` if the page already shows them. */
  let { node, withPoints = true }: { node: string; withPoints?: boolean } = $props();

  const CAVEATS: Record<string, string> = { build: ", but only in Ringscope", stop: ", until your program is stopped" };
  const VERDICTS: Record<string, string> = { passed: "Passed", failed: "Failed" };
  const grade = $derived(standings.latestOf(node));
  const next = $derived(grade?.next);
  const confirmation = $derived(grade?.confirmation);
  const verdict = $derived(VERDICTS[confirmation?.state ?? ""] ?? "Not confirmed");
  const isPending = $derived(confirmation?.state === "pending");
  /** Whether one of Ringscope's limits has stopped C++, and no official run shows that the code has to change. */
  const isOurLimit = $derived(next?.kind === "stop" && !!confirmation && confirmation.state !== "failed");
  const label = $derived(next?.kind === "start" ? "First step" : isOurLimit ? "No complete live run" : "Fix next");
  const failure = $derived(standings.failure);
  // In a small window, the details would take the height that the ring and the checks need.
  const isSmallWindow = new MediaQuery("(max-height: 44rem), (max-height: 48rem) and (max-width: 68rem)");
  const canFold = $derived(
    Boolean(next || (isSmallWindow.current && (confirmation?.summary || confirmation?.notes.length))),
  );
  const isOpen = $derived(!canFold || (isOpenByChoice ?? !isSmallWindow.current));
  let isOpening = $state(false);
  const isStale = $derived(!standings.of(node) && !failure);
  const notes = $derived(isStale || !isOpen ? [] : (confirmation?.notes ?? []));

  $effect(() => standings.follow(node));

  function describePoints(standing: Standing): string {
    if (isOurLimit) return "no points yet";
    const points = `${sumOf(standing, "points")} of ${sumOf(standing, "max")} points`;
    if (confirmation?.done && next?.kind === "stop") return points;
    return points + (CAVEATS[next?.kind ?? ""] ?? (isPending ? " (provisional)" : ""));
  }

  /** Start the scenario that shows the next problem, and open the run at the tick and peer of that problem. */
  async function showProblem() {
    const { name, text } = grade!.scenarios.find((scenario) => scenario.name === grade!.scenario)!;
    const { tick, peer } = next!;
    isOpening = true;
    try {
      const { id, ticks } = await startRun({ name, text, paused: true });
      const snapshot = Math.min(ticks, tick === null ? ticks : snapshotAfter(tick));
      await stepRun(id, snapshot);
      router.go(
        runRoute(id, { tick: snapshot, ...(peer !== null && { selection: { type: "peer", peer }, inspect: true }) }),
      );
    } catch (error) {
      if (!(error instanceof ApiError)) throw error;
      showToast(error.message, "Not shown", "bad");
    } finally {
      isOpening = false;
    }
  }
</script>

{#if failure}
  <p class="banner" role="alert">The course's scenarios could not be graded. {failure}</p>
{:else if grade && (next || withPoints || confirmation)}
  <section
    class={["banner", { stale: isStale, done: !next && !grade.warnings.length }]}
    aria-label="Your progress"
    aria-busy={isStale}
  >
    {#each grade.warnings as { title, place, finding } (place + finding)}
      <p class="details small">
        <strong>{title}</strong>
        {#if place}<code>{place}</code>{/if}
        {finding}
      </p>
    {/each}
    <p class={["first", { folded: !isOpen }]} aria-live="polite">
      {#if withPoints}
        <a
          {...link({ name: "course", node })}
          title={grade.scenarios.map(({ name, points, max }) => `${name} ${points}/${max}`).join(", ")}
        >
          All course tests: {describePoints(grade)}
        </a>
      {/if}
      {#if next}
        <strong>{label}: {next.title}</strong>
        {#if next.place}
          <code>{next.place}</code>
        {:else if next.function}
          <span>in <code>{next.function}</code></span>
        {/if}
      {:else if !confirmation}
        <span>The course's own scenarios found no problem with seed {grade.seed}.</span>
      {/if}
      {#if isStale}
        <span class="quiet">Grading the new version…</span>
      {:else if isPending}
        <span class="quiet">
          Confirming with the course's driver…
          {#if confirmation!.total}
            <progress aria-label="Official runs" max={confirmation!.total} value={confirmation!.done}></progress>
          {:else}
            <progress aria-label="Building with make"></progress>
          {/if}
        </span>
      {:else if confirmation?.summary}
        <span class={{ "one-line": !isOpen }} data-confirmation={confirmation.state}>
          {#if withPoints && !confirmation.summary.startsWith(verdict)}<strong>{verdict}.</strong>{/if}
          {confirmation.summary}
        </span>
      {/if}
    </p>
    {#if canFold}
      <div class="actions">
        {#if next && grade.scenario}
          <button class="link" onclick={showProblem} disabled={isOpening || isStale}>
            Show it in {grade.scenario}
          </button>
        {/if}
        <button class="link" aria-expanded={isOpen} onclick={() => (isOpenByChoice = !isOpen)}>
          {isOpen ? "Less" : "More"}
        </button>
      </div>
      {#if next && isOpen}
        <div class="details small">
          {next.finding}
          {#if next.reasons.length === 1}
            <strong>Cause:</strong> {next.reasons[0]}.
          {:else if next.reasons.length}
            <strong>The cause is uncertain.</strong> Possible causes include:
            <ul>
              {#each next.reasons as reason (reason)}<li>{reason}</li>{/each}
            </ul>
          {/if}
        </div>
      {/if}
    {/if}
    {#each notes as note (note)}
      <p class="details small">{note}</p>
    {/each}
  </section>
{/if}

<style>
  .first,
  .actions {
    display: flex;
    flex-wrap: wrap;
    gap: 0.125rem 1rem;
    align-items: baseline;
  }
  .first {
    flex: 1 1 20rem;
    min-width: 0;
  }
  .one-line {
    flex: 1 1 6rem;
  }
  @media (min-width: 761px) and (max-height: 44rem) {
    .folded {
      flex-wrap: nowrap;
      overflow-x: clip;
      white-space: nowrap;
    }
    .folded > :is(strong, span) {
      overflow: hidden;
      text-overflow: ellipsis;
    }
    .folded > span {
      flex: 1 1 0;
    }
  }
  .details {
    flex-basis: 100%;
  }
  ul {
    padding-left: 1.25rem;
    list-style: disc;
  }
  progress {
    width: 5rem;
    vertical-align: middle;
    accent-color: var(--accent);
  }
  .done {
    background: var(--sunk);
  }
  .stale :is(a, strong, code, .details) {
    color: var(--quiet);
  }
</style>
