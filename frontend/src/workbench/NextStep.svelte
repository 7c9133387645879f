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
  import Sentence from "../ui/Sentence.svelte";
  import { showToast } from "../ui/toasts.svelte";
  import type { Standing } from "../wire";

  /** `node` is the node's reference, as in a `NODE:` line. The course's page fetches and shows the result itself. */
  let { node, isOnCoursePage = false }: { node: string; isOnCoursePage?: boolean } = $props();

  const grade = $derived(standings.latestOf(node));
  const next = $derived(grade?.next);
  const result = $derived(grade?.result);
  const confirmation = $derived(grade?.confirmation);
  const isPending = $derived(confirmation?.state === "pending");
  /** Whether one of Ringscope's limits has stopped C++, and no official run shows that the code has to change. */
  const isOurLimit = $derived.by(() => {
    const isStopped = next?.kind === "stop" || next?.detector === "call-timer";
    return isStopped && !!confirmation && confirmation.state !== "failed";
  });
  const label = $derived.by(() => {
    if (next?.kind === "start") return "First step";
    if (isOurLimit) return "No complete live run";
    return result?.outcome === "passed" ? "In a live run" : "Fix next";
  });
  /** The sentence beside the result. Without advice, it has to give the cause of any result but a pass. */
  const remark = $derived.by(() => {
    if (isOnCoursePage || !result) return "";
    if (!next && result.outcome !== "passed") return result.line.detail;
    return confirmation?.summary ?? "";
  });
  const hasContent = $derived(
    !isOnCoursePage || isPending || Boolean(next || grade?.warnings.length || confirmation?.notes.length),
  );
  const failure = $derived(standings.failure);
  // In a small window, the details would take the height that the ring and the checks need.
  const isSmallWindow = new MediaQuery("(max-height: 44rem), (max-height: 48rem) and (max-width: 68rem)");
  const canFold = $derived(Boolean(next || (isSmallWindow.current && (remark || confirmation?.notes.length))));
  const isOpen = $derived(!canFold || (isOpenByChoice ?? !isSmallWindow.current));
  let isOpening = $state(false);
  const isStale = $derived(!standings.of(node) && !failure);
  const notes = $derived(isStale || !isOpen ? [] : (confirmation?.notes ?? []));

  $effect(() => (isOnCoursePage ? undefined : standings.follow(node)));

  function describePoints(standing: Standing): string {
    if (standing.result) return standing.result.line.headline;
    if (isOurLimit) return "no points yet";
    return `${sumOf(standing, "points")} of ${sumOf(standing, "max")} points (provisional)`;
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
{:else if grade && hasContent}
  <section
    class={["banner", { stale: isStale, done: !next && !grade.warnings.length && result?.outcome !== "failed" }]}
    aria-label="Your progress"
    aria-busy={isStale}
  >
    {#each grade.warnings as { title, place, finding } (place + finding)}
      <p class="details small">
        <strong><Sentence text={title} /></strong>
        {#if place}<code>{place}</code>{/if}
        <Sentence text={finding} />
      </p>
    {/each}
    <p class={["first", { folded: !isOpen }]} aria-live="polite">
      {#if !isOnCoursePage}
        <a
          {...link({ name: "course", node })}
          title={grade.scenarios.map(({ name, points, max }) => `${name} ${points}/${max}`).join(", ")}
        >
          All course tests: {describePoints(grade)}
        </a>
      {/if}
      {#if next}
        <strong><Sentence text="{label}: {next.title}" /></strong>
        {#if next.place}
          <code>{next.place}</code>
        {:else if next.function}
          <span>in <code>{next.function}</code></span>
        {/if}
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
      {:else if remark}
        <span class={{ "one-line": !isOpen }} data-confirmation={confirmation?.state}><Sentence text={remark} /></span>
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
          <Sentence text={next.finding} />
          {#if next.reasons.length === 1}
            <strong>Cause:</strong> <Sentence text="{next.reasons[0]}." />
          {:else if next.reasons.length}
            <strong>The cause is uncertain.</strong> Possible causes include:
            <ul>
              {#each next.reasons as reason (reason)}<li><Sentence text={reason} /></li>{/each}
            </ul>
          {/if}
        </div>
      {/if}
    {/if}
    {#each notes as note (note)}
      <p class="details small"><Sentence text={note} /></p>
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
