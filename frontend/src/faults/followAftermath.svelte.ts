/**
 * Keeps up to date the status bar's sentence about the effects (the "aftermath") of the faults that the user injected.
 *
 * To find out which harm the faults caused, the server compares the run with the same run without them.
 */
import { onDestroy, untrack } from "svelte";
import { checksLost, describeAftermath, interventionAt, patienceOf, settledAt } from "../run/aftermath";
import { LatestQuery } from "../run/latestQuery.svelte";
import { checksOf, scoreOf, whyCheck } from "../run/results";
import type { Run } from "../run/run.svelte";
import type { Lane } from "../wire";

const HARMFUL_LANES: readonly Lane[] = ["unserved", "property", "error"];
const COMPARE_INTERVAL_MS = 1000;

/** The sentence and its status. `why` is the "Why?" query for the first check that failed because of the faults. */
type Aftermath = ReturnType<typeof describeAftermath> & { readonly isOver: boolean; readonly why: string | undefined };

/**
 * Return a reactive getter for a sentence that describes the effects of the user's most recent faults.
 *
 * The getter returns null if no fault was injected before the time cursor, or if the sentence would be misleading next
 * to a failed verdict. Call this function during a component's initialisation.
 */
export function followAftermath(run: Run): () => Aftermath | null {
  /**
   * The comparison with the run without the faults. Each response is tagged with its query.
   *
   * Requests are rate-limited, because the server has to simulate a run for each one.
   */
  const compared = new LatestQuery(
    async (query, signal) => ({ query, ...(await run.source.fetch("without", query, signal)) }),
    { interval: COMPARE_INTERVAL_MS },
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
  /** A fingerprint that changes whenever a check fails or another problem occurs, which the faults may have caused. */
  const fingerprint = $derived(
    [
      grade?.failed.length && scoreOf(run.grade)?.open,
      grade?.failed.length,
      run.isAtFailedCheck,
      run.marks.findLast(({ lane, tick }) => tick < now && HARMFUL_LANES.includes(lane))?.tick,
    ].join(),
  );
  const last = $derived(intervention?.last ?? null);
  /** The fingerprint at the time of each query. A response stays valid until the fingerprint or the faults change. */
  const fingerprintByQuery = new Map<string, string>();
  $effect(() => {
    if (last === null || !run.canAnswer("without")) return;
    const query = `since=${first}&tick=${untrack(() => (run.isAtFailedCheck ? run.end : now))}`;
    fingerprintByQuery.set(query, `${first} ${last} ${fingerprint}`);
    compared.request(query);
  });
  const comparison = $derived(
    compared.answer && fingerprintByQuery.get(compared.answer.query) === `${first} ${last} ${fingerprint}`
      ? compared.answer
      : null,
  );

  const aftermath = $derived.by(() => {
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
    // If the run has failed, "the last fault did no harm" could be misread as covering the earlier faults too.
    const hasEarlier = run.info!.injected.some(({ tick, is_fault }) => is_fault && tick < intervention.first);
    if (!isBad && hasEarlier && run.hasEnded && run.status[0]?.tone === "bad") return null;
    const [lost] = checksLost({ comparison, grade });
    const aside = isAfterGrade && run.isGraded ? " The grade was already final at that time." : "";
    return { text: text + aside, isBad, isOver, why: lost && whyCheck(lost, run.keptGrade?.tick) };
  });
  return () => aftermath;
}
