<script lang="ts" module>
  import type { Standing } from "../wire";

  /** The last one, which stays on the page while a save is graded, and while another run opens. */
  let known: { readonly node: string; readonly standing: Standing } | null = $state.raw(null);
  let isOpen = $state(true);
</script>

<script lang="ts">
  /** The points of a node in the course's scenarios, the one thing to mend next, and a way to see it. */
  import { link, router } from "../routing/router.svelte";
  import { runRoute, snapshotAfter } from "../routing/routes";
  import { ApiError, readStanding, startRun, stepRun } from "../run/api";
  import { showToast } from "../ui/toasts.svelte";

  /** `node`: its reference. `withPoints`: false where the page has them anyway. */
  let { node, withPoints = true }: { node: string; withPoints?: boolean } = $props();

  /** The status with which the server says that no scenario of the course is for this node. */
  const NO_ASSIGNMENT = 404;
  const CAVEATS: Record<string, string> = { build: ", but only here", stop: ", until it is stopped" };
  const nameIn = (reference: string) => reference.split("@")[0];
  const standing = $derived(known && nameIn(known.node) === nameIn(node) ? known.standing : null);
  const next = $derived(standing?.next);
  const sum = (part: "points" | "max") => standing?.scenarios.reduce((sum, one) => sum + one[part], 0);
  let failure: string | null = $state(null);
  let isOpening = $state(false);
  const isStale = $derived(known?.node !== node && !failure);

  $effect(() => {
    const asked = node;
    failure = null;
    readStanding(asked).then(
      (answer) => asked === node && (known = { node: asked, standing: answer }),
      (error: ApiError) => {
        if (asked !== node || error.problem.type.endsWith(":outdated")) return;
        known = null;
        if (error.problem.status !== NO_ASSIGNMENT) failure = error.message;
      },
    );
  });

  async function show() {
    const { name, text } = standing!.scenarios.find((one) => one.name === standing!.scenario)!;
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
{:else if standing && (next || withPoints)}
  <section class="banner" class:stale={isStale} class:done={!next} aria-label="Where you are" aria-busy={isStale}>
    {#each standing.warnings as { title, place, finding } (place + finding)}
      <p class="details small"><strong>{title}</strong> <code>{place}</code> {finding}</p>
    {/each}
    <p class="first" aria-live="polite">
      {#if withPoints}
        <a
          {...link({ name: "course", node })}
          title={standing.scenarios.map(({ name, points, max }) => `${name} ${points}/${max}`).join(", ")}
        >
          {sum("points")} of {sum("max")} points{CAVEATS[next?.kind ?? ""] ?? ""}
        </a>
      {/if}
      {#if next}
        <strong>{next.kind === "start" ? "First step" : "Mend next"}: {next.title}</strong>
        {#if next.place}<code>{next.place}</code>{/if}
      {:else}
        <span>Nothing to mend in the course's scenarios with seed {standing.seed}.</span>
      {/if}
      {#if isStale}<span class="quiet">Grading the new version…</span>{/if}
    </p>
    {#if next}
      <div class="actions">
        {#if standing.scenario}
          <button class="link" onclick={show} disabled={isOpening || isStale}>Show it in {standing.scenario}</button>
        {/if}
        <button class="link" aria-expanded={isOpen} onclick={() => (isOpen = !isOpen)}>
          {isOpen ? "Less" : "More"}
        </button>
      </div>
      {#if isOpen}
        <div class="details small">
          {next.finding}
          {#if next.reasons.length === 1}
            <strong>Cause:</strong> {next.reasons[0]}.
          {:else if next.reasons.length}
            <strong>The cause is uncertain.</strong> The run fits each of these:
            <ul>
              {#each next.reasons as reason (reason)}<li>{reason}</li>{/each}
            </ul>
          {/if}
        </div>
      {/if}
    {/if}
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
  }
  .details {
    flex-basis: 100%;
  }
  ul {
    padding-left: 1.25rem;
    list-style: disc;
  }
  .done {
    background: var(--sunk);
  }
  .stale :is(a, strong, code, .details) {
    color: var(--quiet);
  }
</style>
