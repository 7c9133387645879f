/** One sentence about what the last faults that a person injected have done. */
import { onDestroy, untrack } from "svelte";
import { checksLost, describeAftermath, interventionAt, patienceOf, settledAt } from "../run/aftermath";
import { LatestQuery } from "../run/latestQuery.svelte";
import { checksOf, scoreOf, whyCheck } from "../run/results";
import type { Run } from "../run/run.svelte";
import type { Lane } from "../wire";

const HARMFUL: readonly Lane[] = ["unserved", "property", "error"];

/** `why`: the question about the first check that the faults have cost. */
type Aftermath = ReturnType<typeof describeAftermath> & { readonly isOver: boolean; readonly why: string | undefined };

/** Return a getter of the sentence at the cursor; null: no fault was injected. Call it while a component is set up. */
export function followAftermath(run: Run): () => Aftermath | null {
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
      run.isAtFailedCheck,
      run.marks.findLast(({ lane, tick }) => tick < now && HARMFUL.includes(lane))?.tick,
    ].join(),
  );
  const last = $derived(intervention?.last ?? null);
  /** The trouble that was known when each question was asked. An answer holds for as long as there is no other. */
  const troubleOf = new Map<string, string>();
  $effect(() => {
    if (last === null || !run.canAnswer("without")) return;
    const query = `since=${first}&tick=${untrack(() => (run.isAtFailedCheck ? run.end : now))}`;
    troubleOf.set(query, `${first} ${last} ${trouble}`);
    compared.request(query);
  });
  const comparison = $derived(
    compared.answer && troubleOf.get(compared.answer.query) === `${first} ${last} ${trouble}` ? compared.answer : null,
  );

  const told = $derived.by(() => {
    if (!intervention) return null;
    const { marks, properties } = run;
    const isOver = settled !== null;
    const { text, isBad } = describeAftermath({
      intervention,
      until: settled ?? now,
      isOver,
      marks,
      properties,
      comparison,
      grade,
      aheadOf: run.isAtFailedCheck && run.inPast ? now : undefined,
    });
    // Below a final verdict of failure, that the last fault did no harm would seem to clear the earlier ones, too.
    const hasEarlier = run.info!.injected.some(({ tick, is_fault }) => is_fault && tick < intervention.first);
    if (!isBad && hasEarlier && run.hasEnded && run.status[0]?.tone === "bad") return null;
    const [lost] = checksLost({ comparison, grade });
    const aside = isAfterGrade && run.isGraded ? " The grade was final before that." : "";
    return { text: text + aside, isBad, isOver, why: lost && whyCheck(lost, run.keptGrade?.tick) };
  });
  return () => told;
}
