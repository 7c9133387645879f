<script lang="ts">
  /** Shows the ring at the same tick of a second run, from which the explanation's root causes have been removed. */
  import { onDestroy } from "svelte";
  import Cells from "../ring/Cells.svelte";
  import Picture, { type Moment } from "../ring/Picture.svelte";
  import { lastTickOf } from "../routing/routes";
  import { tracksOf } from "../run/attributes";
  import { operationsAt } from "../run/history";
  import { LatestQuery } from "../run/latestQuery.svelte";
  import { cellTable, restrictTo, withLooks } from "../run/node";
  import { peerAppearances } from "../run/peers";
  import type { Run } from "../run/run.svelte";
  import { scenarioLoader } from "../run/scenarioLoader.svelte";
  import type { Explanation, OperationView } from "../wire";

  let {
    run,
    explanation,
    key,
    operation,
  }: {
    run: Run;
    explanation: Explanation;
    /** The key that the picture of the original run shows. `operation` is likewise from the original run. */
    key: string | null;
    operation: OperationView | null;
  } = $props();

  /** The caption quotes the removed scenario lines only if there are at most this many. */
  const MAX_LINES = 3;
  /** How many ticks to look ahead for an operation's outcome. Nearly every operation ends or times out by then. */
  const LOOK_AHEAD_TICKS = 100;

  const text = $derived(explanation.other_run!);
  const lines = $derived(explanation.without ?? []);
  /**
   * The removed lines that the user injected. The caption calls them "your action", because the user clicked a button
   * and may never have seen the line.
   */
  const userActions = $derived(run.info!.injected.filter(({ tick, text }) => lines.includes(`AT ${tick} ${text}`)));
  const preview = new LatestQuery((tick, signal) => run.source.preview(text, Number(tick), signal), { cacheSize: 20 });
  $effect(() => preview.request(String(run.cursor)));
  onDestroy(() => preview.close());

  const moment = $derived.by((): Moment | null => {
    if (!preview.answer?.history) return null;
    const { snapshot, history } = preview.answer;
    const operations = operationsAt(history.operations, snapshot.tick);
    return {
      shown: restrictTo(run.has, snapshot),
      info: run.info!,
      operations: run.node ? operations.map((entry) => ({ ...entry, quorum: 0 })) : operations,
      properties: history.properties,
      expected: new Set(),
      wrong: new Set(
        history.properties.flatMap(({ kind, transaction }) => (kind === "wrong-answer" && transaction) || []),
      ),
      tracks: tracksOf(history.attributes, history.cut_off),
      ringAttributes: run.ringAttributes,
    };
  });
  /**
   * Return whether an operation of the second run corresponds to `operation`. Transaction numbers cannot be compared,
   * because they shift if a removed line was an operation.
   */
  const isTwin = ({ started, kind, key }: OperationView) =>
    started === operation?.started && kind === operation.kind && key === operation.key;
  const twinSoFar = $derived(moment?.operations.find(isTwin) ?? null);

  // If the operation has ended but its counterpart in the second run has not, we look ahead to show how that one ends.
  const isBehind = $derived(operation?.outcome != null && twinSoFar?.outcome === null);
  const later = new LatestQuery((tick, signal) => run.source.preview(text, Number(tick), signal), { cacheSize: 20 });
  // A saved run cannot compute a later snapshot. It does not need to, because its previews contain the whole history.
  $effect(() =>
    later.request(isBehind && !run.source.offline ? `${Math.min(run.ticks, run.cursor + LOOK_AHEAD_TICKS)}` : null),
  );
  onDestroy(() => later.close());
  const twin = $derived.by(() => {
    const final = isBehind && (run.source.offline ? preview : later).answer?.history?.operations.find(isTwin);
    return final && final.outcome ? { ...final, quorum: twinSoFar!.quorum } : twinSoFar;
  });
  const cells = $derived(moment && cellTable(moment.shown, moment.tracks));

  function open() {
    const { name } = run.info!;
    void scenarioLoader.text(name, text, { tick: run.cursor, paused: true, label: "without the cause" });
  }
</script>

<figure data-other-run>
  <figcaption>
    <h3>Without the cause <span class="quiet">· tick {moment ? lastTickOf(moment.shown.tick) : run.tick}</span></h3>
    <p class="small quiet">
      The same run, but without
      {#if lines.length && userActions.length === lines.length}
        your {userActions.length > 1
          ? `${userActions.length} actions`
          : `action at tick ${userActions[0]!.tick}`}{:else if lines.length && lines.length <= MAX_LINES}
        {#each lines as line, i (i)}{i ? ", " : ""}<code>{line}</code>{/each}{:else}the root causes{/if}.
      {#if !run.source.offline}<button class="link" disabled={scenarioLoader.busy} onclick={open}>
          Open this run
        </button>{/if}
    </p>
  </figcaption>
  <div class="drawing">
    {#if preview.problem}
      <p class="quiet small">{preview.problem.detail || preview.problem.title}</p>
    {:else if moment}
      <Picture {moment} {key} operation={twin} isStill />
    {:else}
      <p class="quiet small" role="status">Computing this run…</p>
    {/if}
  </div>
  {#if cells && moment}
    <div class="cells">
      <Cells table={cells} appearances={withLooks(peerAppearances(moment.shown, null, moment.info), moment.shown)} />
    </div>
  {/if}
</figure>

<style>
  .drawing > p {
    padding: 2rem 1rem;
    text-align: center;
  }
  .link {
    min-height: 1.5rem;
    font-weight: 600;
  }
</style>
