<script lang="ts">
  /** Points and guarantees of the run at the cursor. Each check leads to the tick that decided it, and to *Why?*. */
  import { ASSIGNMENTS, ASSIGNMENT_IDS } from "../../run/submissions";
  import { checksOf, propertiesResult, scoreOf, whyCheck } from "../../run/results";
  import type { Run } from "../../run/run.svelte";
  import LostPointsPanel from "../../ui/LostPointsPanel.svelte";
  import Prose from "../../ui/Prose.svelte";
  import VerdictRow from "../../ui/VerdictRow.svelte";
  import { plural, verdict } from "../../run/phrasing";
  import WhyButton from "../../why/WhyButton.svelte";
  import type { Check } from "../../wire";
  import Properties from "./Properties.svelte";

  let {
    run,
    compact = false,
    hasGuarantees = true,
  }: { run: Run; compact?: boolean; hasGuarantees?: boolean } = $props();

  /** Beside the ring, only failed checks are listed until a person asks for the others. */
  let isUnfolded = $state(false);
  /** Open checks, as they were when opened: they lead to an earlier tick, where they would be undecided. */
  let opened: Readonly<Record<string, Check>> = $state.raw({});

  const grade = $derived(run.grade);
  const sections = $derived(
    grade ? ASSIGNMENT_IDS.map((kind) => ({ kind, ...grade[kind] })).filter(({ checks }) => checks.length) : [],
  );
  const score = $derived(scoreOf(grade));
  const asOf = $derived.by(() => {
    if (run.isReplay) return "Whole log";
    if (grade && grade === run.keptGrade) return `Final since tick ${grade.tick - 1}; later ticks do not count`;
    if (run.inPast && run.isAtFailedCheck) return `Looks ahead to tick ${grade!.tick - 1}`;
    if (run.inPast) return grade?.tick === run.cursor ? `As of tick ${run.tick}` : "Live run";
    return score?.open ? "So far" : "Final";
  });
  const isUndecided = $derived(checksOf(grade).every(({ passed }) => passed === null));
  const folded = $derived.by(() => {
    const [passed, open] = [true, null].map((state) => checksOf(grade).filter(({ passed }) => passed === state).length);
    if (!passed) return open ? `${plural(open, "check")} to come` : "";
    return `${plural(passed, "check")} passed${open ? `, ${open} to come` : ""}`;
  });
  const isListed = ({ id, passed }: Check) => !compact || isUnfolded || passed === false || id in opened;
  const guarantees = $derived(propertiesResult(run.verdicts));
  const dueText = ({ tick }: Check) => (tick === null || tick >= run.info!.ticks - 1 ? "at the end" : `by ${tick}`);

  function toggle(check: Check) {
    const { [check.id]: shown, ...others } = opened;
    opened = shown ? others : { ...opened, [check.id]: check };
    if (!shown && check.tick !== null && check.passed !== null) run.goToMark(check.tick);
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
    <p class="total" data-total>
      {#if isUndecided}
        <b class="quiet">{score.max}</b> points to be won
      {:else if score.open}
        <b>{score.won}</b> points so far{#if score.lost}, <span class="bad">{score.lost} lost</span>{/if}
      {:else}
        <b class={score.lost ? "bad" : "good"}>{score.won}</b> of {score.max} points
      {/if}
    </p>
    <div class="share" aria-hidden="true">
      {#each ["won", "lost", "open"] as const as name (name)}
        {#if score[name]}<i class={name} style:flex-grow={score[name]}></i>{/if}
      {/each}
    </div>
    {#if !compact}<p class="quiet small">Official rubric. {asOf}. <Prose plain text={grade.note} /></p>{/if}
    {#each sections as { kind, checks, total, max } (kind)}
      {#if sections.length > 1 && checks.some(isListed)}<h3 class="small">
          {ASSIGNMENTS[kind]} <span class="quiet">{total} / {max}</span>
        </h3>{/if}
      <ul>
        {#each checks.filter(isListed) as atCursor (atCursor.id)}
          {@const shown = opened[atCursor.id]}
          {@const check = shown && atCursor.passed === null ? shown : atCursor}
          <VerdictRow
            state={verdict(check)}
            name={check.title}
            text={compact && !shown ? "" : check.reason}
            title={shown ? null : check.reason}
            {compact}
            aria-expanded={shown !== undefined}
            data-check={check.id}
            row={{ "data-verdict": verdict(check) }}
            onclick={() => toggle(check)}
          >
            {#snippet side()}
              {#if check.passed === null}
                <span class="small quiet side" title="The tick by which it is decided">{dueText(check)}</span>
              {:else}
                <span class="small side"><strong>{check.points}</strong><span class="quiet">/{check.max}</span></span>
              {/if}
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
    {#if compact && folded}
      <button class="link small fold" aria-expanded={isUnfolded} onclick={() => (isUnfolded = !isUnfolded)}>
        {folded}
      </button>
    {/if}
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

{#snippet story({ tick, passed, explanation, evidence }: Check)}
  <div class="stack story small">
    {#if tick !== null && passed !== null}<button class="link small" onclick={() => run.goToMark(tick)}>
        Go to tick {tick}
      </button>{/if}
    {#if explanation}<LostPointsPanel {explanation} />{/if}
    {#each evidence as { line, tick, text } (line)}
      <button class="link line small" title="Go to tick {tick}" onclick={() => run.goToMark(tick)}>
        <span class="quiet">{line}</span>
        <code class="wrap">{text}</code>
      </button>
    {:else}
      <p class="quiet">No log line is relevant{passed === null ? " yet" : ""}.</p>
    {/each}
  </div>
{/snippet}

<style>
  .compact {
    --gap: 0.25rem;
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
  .fold {
    justify-self: start;
    min-height: 1.5rem;
    padding: 0;
  }
  .side {
    white-space: nowrap;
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
