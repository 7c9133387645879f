<script lang="ts">
  /** Shows the run's points, checks and guarantees as of the cursor. A click on a check goes to its deciding tick. */
  import { ASSIGNMENTS, ASSIGNMENT_IDS } from "../../run/submissions";
  import { nextCheck, propertiesResult, whyCheck } from "../../run/results";
  import { checksOf, scoreOf } from "../../run/score";
  import type { Run } from "../../run/run.svelte";
  import LostPointsPanel from "../../ui/LostPointsPanel.svelte";
  import Prose from "../../ui/Prose.svelte";
  import VerdictRow from "../../ui/VerdictRow.svelte";
  import { verdict } from "../../run/phrasing";
  import WhyButton from "../../why/WhyButton.svelte";
  import type { Check } from "../../wire";
  import { describeNext, shortNameOf } from "./checkLabels";
  import Properties from "./Properties.svelte";

  let {
    run,
    compact = false,
    hasGuarantees = true,
  }: { run: Run; compact?: boolean; hasGuarantees?: boolean } = $props();

  /**
   * The expanded checks by id, as they were when the user clicked them. We keep these copies because the click moves
   * the cursor back to a tick at which the check may still be undecided.
   */
  let opened: Readonly<Record<string, Check>> = $state.raw({});

  const grade = $derived(run.grade);
  const sections = $derived(
    grade ? ASSIGNMENT_IDS.map((kind) => ({ kind, ...grade[kind] })).filter(({ checks }) => checks.length) : [],
  );
  const score = $derived(scoreOf(grade));
  const asOf = $derived.by(() => {
    if (run.isReplay) return "Whole log";
    if (grade && grade === run.keptGrade) return `Final grade at tick ${grade.tick - 1}; later ticks do not count`;
    if (run.inPast) return grade?.tick === run.cursor ? `As of tick ${run.tick}` : "Live run";
    return score?.open ? "So far" : "Final";
  });
  const isUndecided = $derived(checksOf(grade).every(({ passed }) => passed === null));
  const guarantees = $derived(propertiesResult(run.verdicts));
  const next = $derived(nextCheck(grade));

  /** Return a short text for when a check is decided, such as "at 120", "by 150" or "by end". */
  function whenText({ tick, passed }: Check): string {
    if (passed !== null) return tick === null ? "" : `at ${tick}`;
    return tick === null || tick >= run.info!.ticks - 1 ? "by end" : `by ${tick}`;
  }

  /** Handle a click on a check: move the cursor to its tick, and expand or collapse its evidence if it is decided. */
  function select(check: Check) {
    if (check.passed === null) return run.goAheadTo(check.tick ?? run.ticks - 1);
    const { [check.id]: shown, ...others } = opened;
    // The compact panel next to the ring has space for the evidence of only one check.
    opened = shown ? others : { ...(compact ? {} : opened), [check.id]: check };
    if (!shown && check.tick !== null) run.goToMark(check.tick);
  }
</script>

<div class="grade stack" class:compact>
  {#if !grade}
    <div class="skeleton" aria-hidden="true"></div>
    <p class="visually-hidden">Loading the grade…</p>
  {:else if !score}
    {#if run.hasTest}<p class="quiet small">
        <Prose plain text={grade.note || "The official rubrics have no checks for this scenario."} />
      </p>{/if}
  {:else}
    <div class="head">
      <p class="total" data-total>
        {#if isUndecided}
          <b class="quiet">{score.max}</b> points possible
        {:else if score.open}
          <b>{score.won}</b> points so far{#if score.lost}, <span class="bad">{score.lost} lost</span>{/if}
        {:else}
          <b class={score.lost ? "bad" : "good"}>{score.won}</b> of {score.max} points
        {/if}
      </p>
      <span class="columns small quiet" aria-hidden="true"><span>tick</span><span class="points">points</span></span>
    </div>
    <div class="share" aria-hidden="true">
      {#each ["won", "lost", "open"] as const as name (name)}
        {#if score[name]}<i class={name} style:flex-grow={score[name]}></i>{/if}
      {/each}
    </div>
    {#if !compact}<p class="quiet small">Official rubric. {asOf}. <Prose plain text={grade.note} /></p>{/if}
    {#each sections as { kind, checks, total, max } (kind)}
      {#if sections.length > 1}<h3 class="small">
          {ASSIGNMENTS[kind]} <span class="quiet">{total} / {max}</span>
        </h3>{/if}
      <ul>
        {#each checks as atCursor (atCursor.id)}
          {@const shown = opened[atCursor.id]}
          {@const check = shown && atCursor.passed === null ? shown : atCursor}
          {@const isNext = check === next}
          <VerdictRow
            {isNext}
            state={verdict(check)}
            name={compact && !shown && sections.length === 1 ? shortNameOf(check) : check.title}
            text={compact && !shown ? (isNext ? describeNext(check) : "") : check.reason}
            title={shown
              ? null
              : `${check.title}. ${check.reason}${check.passed === null ? " Click to go to this check." : ""}`}
            {compact}
            aria-expanded={check.passed === null ? undefined : shown !== undefined}
            data-check={check.id}
            row={{ "data-verdict": verdict(check) }}
            onclick={() => select(check)}
          >
            {#snippet side()}
              <span class="small side">
                <span class:quiet={!isNext}>{whenText(check)}</span>
                <span class="points">
                  {#if check.passed === null}{check.max}<span class="visually-hidden"> points</span>
                  {:else}<strong>{check.points}</strong><span class="quiet">/{check.max}</span>{/if}
                </span>
              </span>
            {/snippet}
            {#if shown || (check.passed === false && !(compact && run.status[0]?.why === whyCheck(check)))}
              <div class="ask">
                <WhyButton {run} question={whyCheck(check, run.keptGrade?.tick)} about={check.title} />
              </div>
            {/if}
            {#if shown}{@render story(check)}{/if}
          </VerdictRow>
        {/each}
      </ul>
    {/each}
  {/if}
  {#if grade && hasGuarantees && !run.isReplay}
    {#if run.hasTest && guarantees}
      <svelte:element this={compact ? "p" : "h2"} class:small={compact} data-guarantees>
        Guarantees: <span class={guarantees.tone === "bad" ? "bad" : "quiet"}>{guarantees.text}</span>
      </svelte:element>
    {/if}
    {#if !(compact && score && run.has.clients)}<Properties {run} {compact} />{/if}
  {/if}
</div>

{#snippet story({ tick, explanation, evidence }: Check)}
  <div class="stack story small">
    {#if tick !== null}<button class="link small" onclick={() => run.goToMark(tick)}>
        Go to tick {tick}
      </button>{/if}
    {#if explanation}<LostPointsPanel {explanation} />{/if}
    {#each evidence as { line, tick, text } (line)}
      <button class="link line small" title="Go to tick {tick}" onclick={() => run.goToMark(tick)}>
        <span class="quiet">{line}</span>
        <code class="wrap">{text}</code>
      </button>
    {:else}
      <p class="quiet">No line of the log is related to this check.</p>
    {/each}
  </div>
{/snippet}

<style>
  .compact {
    --gap: 0.25rem;
  }
  .head {
    display: flex;
    gap: 0.5rem;
    align-items: baseline;
    justify-content: space-between;
  }
  .total {
    color: var(--quiet);
    line-height: 1.1;
  }
  .total b {
    margin-right: 0.125rem;
    font-size: 1.625rem;
  }
  .total b:not(.good, .bad, .quiet) {
    color: var(--text);
  }
  .side {
    display: flex;
    gap: 0.375rem;
    white-space: nowrap;
  }
  .columns {
    display: flex;
    gap: 0.375rem;
  }
  .points {
    min-width: 2.625rem;
    text-align: right;
  }
  .ask:has(> :global(*)) {
    padding: 0 0 0.25rem 1.75rem;
  }
  .share {
    display: flex;
    gap: 2px;
    height: 0.375rem;
  }
  .share i {
    flex-basis: 0;
    border-radius: 1px;
  }
  .won {
    background: var(--alive);
  }
  .lost {
    background: var(--failed);
  }
  .open {
    border: 1px solid var(--line-strong);
  }
  .skeleton {
    height: 6rem;
  }
  .story {
    --gap: 0.25rem;
    max-height: 24rem;
    padding: 0.125rem 0 0.75rem 1.75rem;
    overflow: auto;
  }
  .story > button {
    justify-self: start;
  }
  .story .line {
    display: grid;
    grid-template-columns: 2.25rem 1fr;
    align-items: baseline;
    color: var(--text);
  }
</style>
