<script lang="ts">
  /**
   * The status bar of a run.
   *
   * It shows the most important status message (a "headline") with its evidence. Next to it, it shows
   * the pending actions, or suggests an action.
   */
  import { tick } from "svelte";
  import { type Headline, isTrouble } from "../run/headline";
  import type { Run } from "../run/run.svelte";
  import { nodeOnPage } from "../run/nodeOnPage.svelte";
  import { plural } from "../run/phrasing";
  import { describePoints, withVerdict } from "../run/results";
  import { servedFiles } from "../run/servedFiles.svelte";
  import { describeNewestFault } from "../run/survival";
  import Icon from "../ui/Icon.svelte";
  import Sentence from "../ui/Sentence.svelte";
  import Verdict from "../ui/Verdict.svelte";
  import Cures from "./Cures.svelte";
  import { isRepeatedClick } from "./shortcuts";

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
  const isPassed = $derived(first.tone === "good" && (verdict !== null || run.hasPassed || run.tolerance !== null));
  /** The course's points. Without a user's fault, the headline itself is about the course's tests. */
  const points = $derived(lines.some(({ label }) => label) && describePoints(run.grade));
  const newestFault = $derived(describeNewestFault(run.tolerance));
  const canUndo = $derived(
    run.isSimulated &&
      !run.pendingActions.length &&
      run.info!.injected.some(({ tick, is_fault }) => is_fault && tick < run.cursor),
  );
  /** The lines that a click unfolds. They repeat a first line with evidence, which a narrow bar may have cut off. */
  const further = $derived(first.tolerance ? lines : lines.slice(1));
  const furtherLabel = $derived.by(() => {
    // A count of routine notes would change every few ticks, and draw attention for no reason.
    if (first.detail || !further.some(isTrouble)) return "Details";
    return isPassed ? plural(further.length, "note") : `and ${further.length} more`;
  });
  const suggestion = $derived(run.focus.suggestions[0]);
  // Fixes for a blocked store take priority over a suggestion. Fixes for a write that exists only on a disk do not.
  const cures = $derived(
    lines.find((headline) => headline.cures && !(suggestion && headline.covers?.includes("durability")))?.cures,
  );
  const VERDICTS = { good: "passed", doubtful: "pending", plain: "pending", bad: "failed" } as const;
  const WORDS = { good: "good", doubtful: "attention", plain: "note", bad: "problem" };

  const textOf = ({ text, brief }: Headline): string => (areErrorsShownElsewhere && brief) || text;
  const fullTextOf = (headline: Headline): string => [textOf(headline), headline.detail].join(" ").trimEnd();

  async function takeChallenge() {
    run.takeChallenge(run.challenge!);
    await tick();
    document.querySelector<HTMLElement>("[data-suggestion]")?.focus();
  }

  /** Whether a headline has a "Why?" explanation. Other headlines can only link to their tick, key or peer. */
  const hasExplanation = ({ why }: Headline): boolean => why !== undefined && run.canAnswer("why", why);

  /** Open the explanation of a headline. If it has none, go to its peer, key and tick. */
  function show(headline: Headline) {
    const { why, tick, key, peer, covers } = headline;
    open = false;
    if (hasExplanation(headline)) return run.askWhy(why!);
    if (peer) run.inspectPeer(peer);
    if (key) run.selectKey(key);
    if (covers?.includes("consistency") && run.canAnswer("consistency")) run.focus.tab = "history";
    if (tick !== undefined) run.goToMark(tick);
  }
</script>

{#snippet sign({ tone }: Headline)}
  <Verdict state={VERDICTS[tone]} word={WORDS[tone]} />
{/snippet}

{#snippet question(headline: Headline)}
  {#if hasExplanation(headline) || headline.tick !== undefined || headline.key}
    {@const word = hasExplanation(headline) ? "Why?" : "Show"}
    <button class="why small" aria-label="{word} {fullTextOf(headline)}" onclick={() => show(headline)}>{word}</button>
  {/if}
{/snippet}

<section
  class="status {first.tone}"
  class:passed={isPassed}
  data-tone={first.tone}
  data-tolerance={first.tolerance}
  aria-label="Status"
>
  <div class="first" class:detailed={first.detail} class:error={first.covers?.includes("code")}>
    {@render sign(first)}
    <div class="answer">
      {#if first.label}<span class="label small">{first.label}:</span>{/if}
      <span class="text" title={first.text}><Sentence text={textOf(first)} /></span>
    </div>
    {#if first.detail}<p class="detail small" title={first.detail}><Sentence text={first.detail} /></p>{/if}
    <div class="line buttons">
      {#if run.auditProgress !== null}
        <span class="small" data-audit>Checking keys: {Math.floor(100 * run.auditProgress)} %</span>
      {/if}
      {@render question(first)}
      {#if canUndo}
        <button class="link" title="Undo the last action (Ctrl Z)" onclick={() => run.undo()}>Undo</button>
      {/if}
      {#if further.length}
        <button class="link" aria-expanded={open} onclick={() => (open = !open)}>{furtherLabel}</button>
      {/if}
    </div>
    {#if points}
      <p class="points small" data-points={points.tone} title="{points.text}. {points.detail ?? ''}">
        <span class="label">{points.label}:</span>
        <strong>{points.text}</strong>
      </p>
    {/if}
  </div>
  {#if newestFault}
    <p class="line newest small" data-newest-fault={newestFault.tone} title={newestFault.detail}>
      {@render sign(newestFault)}
      <span class="text">{newestFault.text}</span>
    </p>
  {/if}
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
  {#if open && further.length}
    <ul class="raised">
      {#each further as headline, i (i)}
        <li class="line">
          {@render sign(headline)}
          <span class="text"><Sentence text={fullTextOf(headline)} /></span>
          {@render question(headline)}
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
    gap: 0.25rem 1.5rem;
    align-items: center;
    /* This fits a headline and two lines of evidence, so that the ring keeps its size when they appear. */
    min-height: 3.625rem;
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
    grid-template: "sign text buttons points" "sign detail detail detail" / auto minmax(0, max-content) 1fr max-content;
    gap: 0 0.625rem;
    align-items: center;
    min-width: 0;
  }
  .text,
  .detail {
    line-height: 1.15;
    overflow-wrap: anywhere;
  }
  .answer {
    display: flex;
    grid-area: text;
    gap: 0.375rem;
    align-items: baseline;
  }
  .label,
  .newest :global(.sign) {
    flex: none;
  }
  .newest {
    max-width: 13rem;
    font-weight: 600;
  }
  .first .text {
    font-size: 1rem;
    font-weight: 600;
  }
  .detail {
    grid-area: detail;
  }
  .buttons {
    grid-area: buttons;
    min-width: max-content;
    min-height: 1.5rem;
  }
  /* The headline and its evidence form one sentence, which the buttons must not interrupt. */
  [data-tolerance] .buttons {
    justify-content: end;
  }
  .buttons button {
    min-height: 1.5rem;
    padding-block: 0;
    font-size: var(--small);
  }
  .points {
    grid-area: points;
    /* A long list of checks must not push the answer on faults out of the bar. */
    max-width: 24rem;
    line-height: 1;
    text-align: right;
  }
  [data-points="bad"] {
    color: var(--failed);
    font-weight: 600;
  }
  /* Errors are shown in full, because the user needs all of the text to fix the code. */
  @media (min-width: 761px) {
    .first:not(.error) :is(.text, .detail),
    .points,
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
    .detail,
    .points {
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
    .points {
      max-width: 12.5rem;
    }
  }
  button {
    flex: none;
  }
  .why {
    border-color: var(--accent);
    border-radius: 1rem;
    background: var(--surface);
    color: var(--accent);
    font-weight: 600;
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
    .newest {
      max-width: none;
    }
    /* Evidence is long, so it gets the whole width. */
    [data-tolerance] .first {
      grid-template: "sign text text" "detail detail detail" 1fr "buttons buttons points" / auto 1fr auto;
      row-gap: 0.125rem;
      min-height: 7rem;
    }
    [data-tolerance] .buttons {
      flex-direction: row;
      justify-content: start;
      gap: 0.5rem;
    }
  }
</style>
