<script lang="ts">
  /**
   * The status bar of a run.
   *
   * It shows the most important status message (a "headline") with its evidence. Next to it, it shows the pending
   * actions or suggests an action, and has the answers for the user's faults. At the end of the run, it shows the
   * result. The answers are then among the details, so that they do not compete with it.
   */
  import { tick } from "svelte";
  import { type Headline, isTrouble } from "../run/headline";
  import type { Run } from "../run/run.svelte";
  import { nodeOnPage } from "../run/nodeOnPage.svelte";
  import { plural } from "../run/phrasing";
  import { withVerdict } from "../run/results";
  import { servedFiles } from "../run/servedFiles.svelte";
  import { describeSurvival } from "../run/survival";
  import Icon from "../ui/Icon.svelte";
  import Sentence from "../ui/Sentence.svelte";
  import Cures from "./Cures.svelte";
  import FaultAnswers from "./FaultAnswers.svelte";
  import FaultCard from "./FaultCard.svelte";
  import HeadlineLink from "./HeadlineLink.svelte";
  import HeadlineSign from "./HeadlineSign.svelte";
  import ResultText from "./ResultText.svelte";
  import { isRepeatedClick } from "./shortcuts";
  import UndoFault from "./UndoFault.svelte";

  /** `verdict` is the result of the open exercise, or null. It takes priority over the run's own verdict. */
  let { run, verdict }: { run: Run; verdict: Headline | null } = $props();
  let open = $state(false);

  /** Whether the node's editor or an exercise already shows the node's errors in full. */
  const areErrorsShownElsewhere = $derived(nodeOnPage.editing !== null || nodeOnPage.exercise !== null);
  /** The files that failed to load. Without a warning, this older run would look like the result of the last save. */
  const brokenFiles = $derived(
    areErrorsShownElsewhere ? servedFiles.ofRun(run.info!).filter(({ error }) => error) : [],
  );
  const lines = $derived([
    ...brokenFiles.map(({ file }): Headline => ({
      text: `${file} cannot be loaded, so this run uses an earlier version of the file.`,
      tone: "doubtful",
    })),
    ...withVerdict(verdict, run.status),
  ]);
  const first = $derived(lines[0]!);
  const isPassed = $derived(first.tone === "good" && (verdict !== null || run.hasPassed));
  const answers = $derived(run.tolerance?.faults ?? []);
  /** The run's result if it is the leading line, and otherwise null. */
  const result = $derived(first === run.result ? run.result : null);
  const hasCards = $derived(answers.length > 0 && !result);
  /** Whether the newest answer links to the same evidence as the headline, so that one button is enough. */
  const isLinkOnCard = $derived.by(() => {
    if (!hasCards) return false;
    const { why, key } = describeSurvival(answers.at(-1)!, run.verdicts, []);
    return first.why ? first.why === why : Boolean(key) && first.key === key;
  });
  /** The answer for the whole run, if it says something that the bar does not. */
  const wholeRun = $derived.by(() => {
    const report = run.tolerance;
    const isTold = lines.some(({ tolerance }) => tolerance) || answers.some(({ result }) => result === report?.result);
    return report && !isTold && !run.result ? [describeSurvival(report, run.verdicts, [])] : [];
  });
  /** The lines that a click unfolds. They repeat the first lines if a narrow bar may have cut them off. */
  const further = $derived([
    ...(first.tolerance || first.test || hasCards ? [first] : []),
    ...(first.test ? [first.test] : []),
    ...wholeRun,
    ...lines.slice(1),
  ]);
  const parts = $derived(result?.parts ?? []);
  const hasDetails = $derived(further.length + parts.length + answers.length > 0);
  const furtherLabel = $derived.by(() => {
    if (result) return "Details";
    // A count of routine notes would change every few ticks, and draw attention for no reason.
    if (first.detail || further.includes(first) || !further.some(isTrouble)) return "Details";
    return isPassed ? plural(further.length, "note") : `and ${further.length} more`;
  });
  const suggestion = $derived(run.focus.suggestions[0]);
  // Fixes for a blocked store take priority over a suggestion. Fixes for a write that exists only on a disk do not.
  const cures = $derived(
    lines.find((headline) => headline.cures && !(suggestion && headline.covers?.includes("durability")))?.cures,
  );

  const textOf = ({ text, brief }: Headline): string => (areErrorsShownElsewhere && brief) || text;
  const fullTextOf = (headline: Headline): string => [textOf(headline), headline.detail].join(" ").trimEnd();

  async function takeChallenge() {
    run.takeChallenge(run.challenge!);
    await tick();
    document.querySelector<HTMLElement>("[data-suggestion]")?.focus();
  }
</script>

{#snippet evidence(headline: Headline)}
  <HeadlineLink {run} {headline} subject={fullTextOf(headline)} onfollow={() => (open = false)} />
{/snippet}

<section
  class="status {first.tone}"
  class:passed={isPassed}
  class:shared={hasCards}
  data-tone={first.tone}
  data-outcome={run.result?.outcome}
  data-tolerance={run.tolerance?.result}
  aria-label="Status"
>
  <div
    class="first"
    class:final={result}
    class:detailed={first.detail || first.test}
    class:error={first.covers?.includes("code")}
  >
    <HeadlineSign tone={first.tone} />
    {#if result}
      <ResultText {result} />
    {:else}
      <div class="words">
        <span class="text" title={first.text}><Sentence text={textOf(first)} /></span>
        <div class="details small">
          {#if first.detail}<p class="detail" title={first.detail}><Sentence text={first.detail} /></p>{/if}
          {#if first.test}
            <p class="detail" data-test title={fullTextOf(first.test)}><Sentence text={fullTextOf(first.test)} /></p>
          {/if}
        </div>
      </div>
    {/if}
    <div class="line buttons">
      {#if run.auditProgress !== null}
        <span class="small" data-audit>Checking keys: {Math.floor(100 * run.auditProgress)} %</span>
      {/if}
      {#if !isLinkOnCard}{@render evidence(first)}{/if}
      {#if result && answers.length}<UndoFault {run} answer={answers.at(-1)!} onfollow={() => (open = false)} />{/if}
      {#if hasDetails}
        <button class="link" aria-expanded={open} onclick={() => (open = !open)}>{furtherLabel}</button>
      {/if}
    </div>
  </div>
  {#if run.pendingActions.length}
    <div class="line planned">
      <span class="text">
        {plural(run.pendingActions.length, "action")} planned for tick {run.end}:
        <strong>{run.pendingActions.join(", ")}</strong>
      </span>
      <button class="small" title="Undo the last action (Ctrl Z)" onclick={() => run.undo()}>Undo</button>
      <button class="small" onclick={() => run.togglePlay()}>Resume</button>
    </div>
  {:else if cures && !run.disabledReason}
    <Cures {run} {cures} />
  {:else if suggestion && !run.disabledReason}
    <div class="line">
      <span class="quiet">Try it:</span>
      <button
        class="primary"
        data-suggestion
        title="AT {run.cursor} {suggestion.line}"
        onclick={(event) => !isRepeatedClick(event) && run.followSuggestion()}
      >
        {suggestion.text}
      </button>
      <button class="bare small" aria-label="No more suggestions" onclick={() => (run.focus.suggestions = [])}>
        <Icon name="cross" size={0.75} />
      </button>
    </div>
  {:else if run.challenge && !verdict}
    <button class="primary" onclick={takeChallenge}>Now make it fail</button>
  {/if}
  {#if hasCards}<FaultAnswers {run} {answers} bind:isOpen={open} />{/if}
  {#if open && hasDetails}
    <ul class="raised">
      {#each parts as part, i (i)}<li class="text" data-result-part><Sentence text={part} /></li>{/each}
      {#each answers.toReversed() as answer (answer.began)}
        <li><FaultCard {run} {answer} onfollow={() => (open = false)} /></li>
      {/each}
      {#each further as headline, i (i)}
        <li class="line">
          <HeadlineSign tone={headline.tone} />
          <span class="text"><Sentence text={fullTextOf(headline)} /></span>
          {@render evidence(headline)}
        </li>
      {/each}
    </ul>
  {/if}
</section>

<style>
  .status {
    position: relative;
    z-index: 13;
    display: flex;
    gap: 0.25rem 1rem;
    align-items: center;
    min-height: var(--status-height);
    padding: 0 1rem;
    border-bottom: 1px solid var(--line);
    background: var(--surface);
  }
  .bad {
    background: var(--failed-soft);
  }
  .passed {
    background: var(--alive-soft);
  }
  li :global(.sign) {
    flex: none;
  }
  .first :global(.sign) {
    grid-area: sign;
    background: none;
  }
  .doubtful {
    background: var(--suspect-soft);
  }
  .status,
  ul {
    color: var(--text);
  }
  .line {
    display: flex;
    gap: 0.625rem;
    align-items: center;
    min-width: 0;
  }
  .first {
    display: grid;
    flex: 1;
    grid-template: "sign text buttons" "sign detail detail" / auto minmax(0, max-content) 1fr;
    gap: 0 0.625rem;
    align-items: center;
    min-width: 0;
  }
  .first.final {
    grid-template: "sign text buttons" / auto minmax(0, 1fr) auto;
  }
  .words {
    display: contents;
  }
  .text,
  .detail {
    line-height: 1.15;
    overflow-wrap: anywhere;
  }
  .first .text {
    grid-area: text;
    font-size: 1rem;
    font-weight: 600;
  }
  .details {
    grid-area: detail;
  }
  .buttons {
    grid-area: buttons;
    min-width: max-content;
    min-height: 1.5rem;
  }
  .buttons button {
    min-height: 1.5rem;
    padding-block: 0;
    font-size: var(--small);
  }
  /* Errors are shown in full, because the user needs all of the text to fix the code. */
  @media (min-width: 761px) {
    .first:not(.error) :is(.text, .detail),
    .planned .text {
      display: -webkit-box;
      overflow: hidden;
      -webkit-box-orient: vertical;
      -webkit-line-clamp: var(--lines, 3);
      line-clamp: var(--lines, 3);
    }
    .detailed .text {
      --lines: 1;
    }
    .detail {
      --lines: 1;
    }
    .detail:only-child {
      --lines: 2;
    }
    .planned {
      max-width: 50%;
    }
  }
  @media (max-width: 1200px) {
    .detailed .text {
      font-size: var(--body);
    }
  }
  /* Beside the answers, the headline wraps instead of being cut off, and its second line gets the remaining space. */
  @media (min-width: 761px) {
    .shared .first {
      grid-template: "sign text buttons" / auto minmax(0, max-content) 1fr;
    }
    .shared .first:not(.error) .words {
      display: -webkit-box;
      overflow: hidden;
      -webkit-box-orient: vertical;
      -webkit-line-clamp: var(--status-lines);
      line-clamp: var(--status-lines);
    }
    .shared .first .words :is(.text, .detail),
    .shared .error .words {
      display: block;
      overflow: visible;
    }
    .shared .words {
      grid-area: text;
    }
    .shared .first .text {
      font-size: var(--body);
    }
    /* A third row, for the progress of an audit, would make the bar taller. */
    .shared .buttons {
      display: grid;
      grid-auto-flow: column;
      grid-template-rows: auto auto;
      gap: 0 0.5rem;
      place-items: center;
      justify-self: start;
    }
  }
  @media (761px <= width <= 1200px) {
    .shared,
    .status:has(.final) {
      column-gap: 0.5rem;
      padding-inline: 0.5rem;
    }
    /* The result is never cut off, so it needs the width. Otherwise the bar would take the height of the ring. */
    .final {
      font-size: var(--small);
    }
    .final .buttons {
      display: grid;
      grid-auto-flow: column;
      grid-template-rows: auto auto;
      gap: 0 0.5rem;
      place-items: center;
    }
    .final ~ .primary,
    .shared > .primary,
    .shared :global(.cures button) {
      max-width: min-content;
      min-width: 6.75rem;
      line-height: 1.1;
      white-space: normal;
    }
  }
  button {
    flex: none;
  }
  ul {
    position: absolute;
    inset: 100% auto auto 1rem;
    display: grid;
    gap: 0.5rem;
    max-width: min(48rem, 100% - 2rem);
    max-height: 70vh;
    padding: 0.75rem;
    overflow-y: auto;
  }
  @media (max-width: 760px) {
    .status {
      flex-wrap: wrap;
      padding: 0.375rem 0.5rem;
    }
    /* Reserve space for the usual texts, so that the buttons below do not move while the user taps them. */
    .first {
      flex-basis: 100%;
      grid-template: "sign text buttons" "sign detail buttons" / auto minmax(0, 1fr) auto;
      gap: 0 0.5rem;
      align-content: center;
      min-height: 5rem;
    }
    .first .text {
      font-size: var(--body);
    }
    .buttons {
      flex-direction: column;
      gap: 0;
      align-items: end;
    }
    /* The result is long, so it gets the whole width. */
    .first.final {
      grid-template: "sign text" ". buttons" / auto minmax(0, 1fr);
    }
    .final .buttons {
      flex-direction: row;
      gap: 1rem;
    }
    /* In one line, the progress would take half of the headline's width. */
    [data-audit] {
      max-width: 4rem;
      line-height: 1;
      text-align: right;
    }
  }
  /* A narrow notebook has room for the button beside the headline, and needs its height for the ring. */
  @media (560px <= width <= 760px) {
    .first {
      flex-basis: 20rem;
      min-height: 3.25rem;
    }
  }
</style>
