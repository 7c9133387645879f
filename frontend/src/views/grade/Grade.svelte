<script lang="ts">
  /** Shows the run's points, checks, keys and guarantees as of the cursor. A click on a check goes to its test. */
  import { ASSIGNMENTS, ASSIGNMENT_IDS } from "../../run/submissions";
  import { expectationsOf, isOpen } from "../../run/expectations";
  import { whyCheck } from "../../run/results";
  import { OUTCOMES } from "../../run/runResult";
  import { checksIn, checksOf, hasFailedCheck, scoreOf, shortTitleOf, stateOf } from "../../run/score";
  import type { Run } from "../../run/run.svelte";
  import LostPointsPanel from "../../ui/LostPointsPanel.svelte";
  import Prose from "../../ui/Prose.svelte";
  import VerdictRow from "../../ui/VerdictRow.svelte";
  import WhyButton from "../../why/WhyButton.svelte";
  import type { Check } from "../../wire";
  import { destinationOf, detailsOf, isRunning, STATE_WORDS } from "./checkRows";
  import Expectations from "./Expectations.svelte";
  import Properties from "./Properties.svelte";
  import ResultRows from "./ResultRows.svelte";

  let {
    run,
    compact = false,
    hasGuarantees = true,
  }: { run: Run; compact?: boolean; hasGuarantees?: boolean } = $props();

  let expandedIds: readonly string[] = $state.raw([]);

  const grade = $derived(run.grade);
  const sections = $derived(
    grade ? ASSIGNMENT_IDS.map((kind) => ({ kind, ...grade[kind] })).filter(({ checks }) => checks.length) : [],
  );
  const score = $derived(scoreOf(grade));
  const asOf = $derived.by(() => {
    if (run.isReplay) return "Whole log";
    if (run.inPast) return grade?.tick === run.cursor ? `As of tick ${run.tick}` : "Live run";
    return grade?.final ? "Final" : "So far";
  });
  const expectations = $derived(expectationsOf(grade));
  /** Whether no points are won or lost yet. The expectations earn theirs together. */
  const isUndecided = $derived(
    checksOf(grade).every((check) => stateOf(check) === "pending") &&
      (expectations.every(isOpen) || score!.open === score!.max),
  );
  const hasFailed = $derived(hasFailedCheck(grade));
  const next = $derived(checksIn(grade, "pending")[0]);
  const failed = $derived(checksIn(grade, "failed"));
  const lost = $derived(score ? score.max - score.won - score.open : 0);
  /** The run's result if it has not passed although no check has failed, for example because keys are lost. */
  const otherResult = $derived.by(() => {
    const outcome = run.result?.outcome;
    return outcome && outcome !== "passed" && !hasFailed ? OUTCOMES[outcome] : null;
  });
  /** The author of expectations has said what is right, so damage alone takes nothing from their points. */
  const isDamaged = $derived(run.damage.keys.size > 0 && !expectations.length);
  const isAllGood = $derived(!lost && !otherResult && !isDamaged);
  const pointsWord = $derived(score?.max === 1 ? "point" : "points");
  const listsGuarantees = $derived(!(compact && score && run.has.clients));

  /** Return whether a collapsed row has a *Why?* button. The compact panel has space for only one. */
  function offersWhy(check: Check): boolean {
    return compact ? check === failed[0] && run.status[0]?.why !== whyCheck(check) : failed.includes(check);
  }

  /** Return `check`, or its newest version if it is pending at the cursor. This only tells where a click goes. */
  const withResult = (check: Check): Check =>
    stateOf(check) === "pending" ? (checksOf(run.lastGrade).find(({ id }) => id === check.id) ?? check) : check;

  /** Handle a click on a check: collapse its evidence, or go to its test and show the evidence once there is any. */
  function select(check: Check, isExpanded: boolean) {
    // The compact panel next to the ring has space for the evidence of only one check.
    expandedIds = compact ? [] : expandedIds.filter((id) => id !== check.id);
    if (isExpanded) return;
    const known = withResult(check);
    if (stateOf(known) !== "pending") expandedIds = [...expandedIds, check.id];
    const tick = destinationOf(known);
    if (tick !== null) run.goAheadTo(tick);
  }
</script>

<div class={["grade stack", { compact }]} data-grade-tick={grade?.tick}>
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
        {#if otherResult}
          <b class="word {otherResult.tone}">{otherResult.word}</b>
          with {score.won} of {score.max}
          {pointsWord}
        {:else if isUndecided}
          <b class="quiet">{score.max}</b> {pointsWord} possible
        {:else if score.open}
          <b>{score.won}</b> points so far{#if lost}, <span class={{ bad: hasFailed }}>{lost} lost</span>{/if}
        {:else}
          <b class={{ bad: hasFailed, good: isAllGood }}>{score.won}</b> of {score.max} {pointsWord}
        {/if}
      </p>
      {#if !otherResult && sections.length}
        <span class="columns small quiet" aria-hidden="true">
          <span>{run.isReplay ? "tick" : "starts"}</span><span class="points">points</span>
        </span>
      {/if}
    </div>
    <div class={["share", { muted: otherResult || isDamaged }]} aria-hidden="true">
      {#each Object.entries( { won: score.won, [hasFailed ? "lost" : "unearned"]: lost, open: score.open } ) as [name, points] (name)}
        {#if points}<i class={name} style:flex-grow={points}></i>{/if}
      {/each}
    </div>
    {#if expectations.length}
      {#if !compact}<p class="quiet small">{asOf}. The test earns its points if all expectations hold.</p>{/if}
      <Expectations {run} {compact} />
    {/if}
    {#if !compact && sections.length}
      <p class="quiet small">Official rubric. {asOf}. <Prose plain text={grade.note} /></p>
      {#if checksIn(grade, "inapplicable").length}
        <p class="quiet small">Like the course's script, the total also counts the checks that do not apply.</p>
      {/if}
    {/if}
    {#each sections as { kind, checks } (kind)}
      {#if sections.length > 1 || expectations.length}<h3 class="small">{ASSIGNMENTS[kind]}</h3>{/if}
      <ul>
        {#each checks as check (check.id)}
          {const state = $derived(stateOf(check))}
          {const isExpanded = $derived(
            expandedIds.includes(check.id) && (state !== "pending" || (check.starts_at ?? 0) < grade.tick),
          )}
          {const staysOpen = $derived(grade.final && state === "pending")}
          {const isNext = $derived(check === next && !staysOpen)}
          {const details = $derived(staysOpen ? check.reason : detailsOf(check, grade.tick))}
          <VerdictRow
            {isNext}
            {state}
            word={STATE_WORDS[state]}
            name={shortTitleOf(check)}
            text={compact && !isExpanded ? "" : details}
            title={isExpanded ? null : `${details} Click to go to this test.`}
            {compact}
            aria-expanded={state === "pending" && !isExpanded ? undefined : isExpanded}
            data-check={check.id}
            row={{ "data-verdict": state }}
            onclick={() => select(check, isExpanded)}
          >
            {#snippet side()}
              <span class="small side">
                <span class={{ quiet: !isNext }} aria-hidden={state === "inapplicable"}>
                  {#if state === "inapplicable"}{STATE_WORDS[state]}
                  {:else if staysOpen}no result
                  {:else if isRunning(check, grade.tick)}running
                  {:else}<span class="visually-hidden">{"tick "}</span>{check.starts_at ?? check.tick}{/if}
                </span>
                <span class="points">
                  {#if state === "pending"}{check.max}<span class="visually-hidden"> points</span>
                  {:else}<strong>{check.points}</strong><span class="quiet">/{check.max}</span>{/if}
                </span>
              </span>
            {/snippet}
            {#if isExpanded || offersWhy(check)}
              <div class="ask">
                <WhyButton {run} question={whyCheck(check)} about={check.title} />
              </div>
            {/if}
            {#if isExpanded}{@render story(check)}{/if}
          </VerdictRow>
        {/each}
      </ul>
    {/each}
  {/if}
  {#if grade && hasGuarantees && !run.isReplay}
    <ResultRows {run} {grade} {compact} sumsUpGuarantees={!listsGuarantees} />
    {#if listsGuarantees}
      {#if run.hasTest}<h3 class="small">Guarantees</h3>{/if}
      <Properties {run} {compact} />
    {/if}
  {/if}
</div>

{#snippet goButton(words: string, tick: number | null)}
  {#if tick !== null}<button class="link small" onclick={() => run.goToMark(tick)}>{words} tick {tick}</button>{/if}
{/snippet}

{#snippet story(check: Check)}
  {const { explanation, evidence } = $derived(check)}
  {const known = $derived(withResult(check))}
  <div class="stack story small">
    <div class="row">
      {@render goButton("Start:", check.starts_at ?? null)}
      {@render goButton("Result:", stateOf(known) === "pending" ? null : (known.result_at ?? known.tick))}
    </div>
    {#if explanation}<LostPointsPanel {explanation} />{/if}
    {#each evidence as { line, tick, text } (line)}
      <button class="link line small" title="Go to tick {tick}" onclick={() => run.goToMark(tick)}>
        <span class="quiet">{line}</span>
        <code class="wrap">{text}</code>
      </button>
    {:else}
      <p class="quiet">No line of the log is related to this check{grade?.final ? "" : " yet"}.</p>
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
  .total .word {
    font-size: 1.25rem;
    line-height: calc(1.1 * 1.625rem);
  }
  .total b:not(.good, .bad, .doubtful, .quiet) {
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
  .compact .ask :global(button) {
    min-height: 1.5rem;
    padding-block: 0;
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
  .unearned {
    background: var(--line);
  }
  .muted .won {
    background: var(--line-strong);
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
  .compact .story {
    max-height: 18vh;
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
