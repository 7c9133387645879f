<script lang="ts">
  /** One sentence about what the last faults that a person injected have done. */
  import { onDestroy, untrack } from "svelte";
  import { checksLost, describeAftermath, interventionAt, patienceOf, settledAt } from "../run/aftermath";
  import { LatestQuery } from "../run/latestQuery.svelte";
  import { checksOf, scoreOf, whyCheck } from "../run/results";
  import type { Run } from "../run/run.svelte";
  import Sentence from "../ui/Sentence.svelte";
  import Icon from "../ui/Icon.svelte";
  import type { Lane } from "../wire";

  let { run }: { run: Run } = $props();

  const HARMFUL: readonly Lane[] = ["unserved", "property", "error"];

  /** The last tick of the intervention whose sentence was closed. */
  let dismissed: number | null = $state(null);
  /** Each answer costs the server a run, so it carries its question and is asked for sparingly. */
  const compared = new LatestQuery(
    async (query, signal) => ({ query, ...(await run.source.fetch("without", query, signal)) }),
    { interval: 1000 },
  );
  onDestroy(() => compared.close());

  const now = $derived(run.shown!.tick);
  const patience = $derived(patienceOf(run.info!));
  const intervention = $derived(interventionAt(run.info!.injected, now, patience));
  const first = $derived(intervention?.first ?? null);
  const isAfterGrade = $derived(first !== null && run.keptGrade !== null && first >= run.keptGrade.tick);
  const settled = $derived(intervention && settledAt(intervention.last, run.properties, patience, now));
  const grade = $derived(
    run.isGraded && !isAfterGrade
      ? { failed: checksOf(run.grade).filter(({ passed }) => passed === false), isFinal: !scoreOf(run.grade)?.open }
      : null,
  );
  /** Changes whenever something goes wrong, which may be due to the faults. */
  const trouble = $derived(
    [
      grade?.failed.length && scoreOf(run.grade)?.open,
      grade?.failed.length,
      run.marks.findLast(({ lane, tick }) => tick < now && HARMFUL.includes(lane))?.tick,
    ].join(),
  );
  const last = $derived(intervention?.last ?? null);
  /** The trouble that was known when each question was asked. An answer holds for as long as there is no other. */
  const troubleOf = new Map<string, string>();
  $effect(() => {
    if (last === null || last === dismissed || !run.canAnswer("without")) return;
    const query = `since=${first}&tick=${untrack(() => now)}`;
    troubleOf.set(query, `${first} ${last} ${trouble}`);
    compared.request(query);
  });
  const comparison = $derived(
    compared.answer && troubleOf.get(compared.answer.query) === `${first} ${last} ${trouble}` ? compared.answer : null,
  );

  const told = $derived.by(() => {
    if (!intervention || last === dismissed) return null;
    const { marks, properties } = run;
    const isOver = settled !== null;
    return {
      isOver,
      ...describeAftermath({ intervention, until: settled ?? now, isOver, marks, properties, comparison, grade }),
    };
  });
  const lost = $derived(checksLost({ comparison, grade })[0]);
  const question = $derived(lost && whyCheck(lost, run.keptGrade?.tick));
</script>

{#if told}
  <div class="notice small" class:bad={told.isBad} data-aftermath={told.isOver ? "over" : "lasts"}>
    <p aria-live={run.isMoving ? "off" : "polite"}>
      <Sentence text={told.text + (isAfterGrade && run.isGraded ? " The grade was final before that." : "")} />
    </p>
    {#if question && run.canAnswer("why", question)}<button class="link" onclick={() => run.askWhy(question)}>
        Why?
      </button>{/if}
    {#if run.isSimulated}<button
        class="link"
        title="Go back to before the last action (Ctrl Z)"
        onclick={() => run.undo()}
      >
        Undo
      </button>{/if}
    <button
      class="bare small"
      aria-label="Dismiss the note on your faults"
      onclick={() => (dismissed = intervention!.last)}
    >
      <Icon name="cross" size={0.75} />
    </button>
  </div>
{/if}

<style>
  div {
    display: flex;
    gap: 0.75rem;
    align-items: center;
    padding: 0.25rem 0.25rem 0.25rem 0.75rem;
    line-height: 1.3;
  }
  p {
    flex: 1;
  }
  .link {
    min-height: 1.5rem;
    font-weight: 600;
  }
</style>
