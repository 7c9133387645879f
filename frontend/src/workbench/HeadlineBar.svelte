<script lang="ts">
  /**
   * The status bar of a run.
   *
   * It shows the most important status message (a "headline") and the effects of the faults that the user injected.
   * Next to them it shows the pending actions, or suggests an action.
   */
  import { tick, untrack } from "svelte";
  import { followAftermath } from "../faults/followAftermath.svelte";
  import type { Headline } from "../run/headline";
  import type { Run } from "../run/run.svelte";
  import { nodeOnPage } from "../run/nodeOnPage.svelte";
  import { plural } from "../run/phrasing";
  import { withVerdict } from "../run/results";
  import { servedFiles } from "../run/servedFiles.svelte";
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
  const aftermath = $derived.by(followAftermath(untrack(() => run)));
  /**
   * Whether the first headline and the summary of the injected faults are about the same failed check.
   *
   * The summary then replaces the headline, because it also names the cause. A final verdict is never replaced.
   */
  const replacesHeadline = $derived(aftermath?.why !== undefined && aftermath.why === lines[0]!.why && !run.hasEnded);
  const isPassed = $derived(lines[0]!.tone === "good" && (verdict !== null || run.hasPassed));
  const suggestion = $derived(run.focus.suggestions[0]);
  // Fixes for a blocked store take priority over a suggestion. Fixes for a write that exists only on a disk do not.
  const cures = $derived(
    lines.find((headline) => headline.cures && !(suggestion && headline.covers?.includes("durability")))?.cures,
  );
  const VERDICTS = { good: "passed", doubtful: "pending", plain: "pending", bad: "failed" } as const;
  const WORDS = { good: "good", doubtful: "attention", plain: "note", bad: "problem" };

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

{#snippet line(headline: Headline, summary: typeof aftermath = null)}
  <Verdict state={VERDICTS[headline.tone]} word={WORDS[headline.tone]} />
  <div class="words">
    {#if !(summary && replacesHeadline)}
      <span class="text" class:error={headline.covers?.includes("code")} title={headline.text}>
        <Sentence text={(areErrorsShownElsewhere && headline.brief) || headline.text} />
      </span>
    {/if}
    {#if summary}
      <p
        class={replacesHeadline ? "text" : "small"}
        aria-live={run.isMoving ? "off" : "polite"}
        data-aftermath={summary.isOver ? "over" : "lasts"}
      >
        <Sentence text={summary.text} />
      </p>
    {/if}
  </div>
  {#if hasExplanation(headline) || headline.tick !== undefined || headline.key}
    {@const word = hasExplanation(headline) ? "Why?" : "Show"}
    <button
      class="why small"
      aria-label="{word} {summary && replacesHeadline ? summary.text : headline.text}"
      onclick={() => show(headline)}
    >
      {word}
    </button>
  {/if}
{/snippet}

<section class="status {lines[0]!.tone}" class:passed={isPassed} data-tone={lines[0]!.tone} aria-label="Status">
  <div class="line first">
    {@render line(lines[0]!, aftermath)}
    {#if (aftermath || (run.hasEnded && run.info!.injected.some((action) => action.is_fault))) && run.isSimulated && !run.pendingActions.length}
      <button class="link undo" title="Undo the last action (Ctrl Z)" onclick={() => run.undo()}> Undo </button>
    {/if}
    {#if lines.length > 1}
      <button class="link more" aria-expanded={open} onclick={() => (open = !open)}>
        {isPassed ? plural(lines.length - 1, "note") : `and ${lines.length - 1} more`}
      </button>
    {/if}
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
  {#if open && lines.length > 1}
    <ul class="raised">
      {#each lines.slice(1) as headline, i (i)}<li class="line">{@render line(headline)}</li>{/each}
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
    min-height: 2.75rem;
    padding: 0.125rem 1rem;
    border-bottom: 1px solid var(--line);
    background: var(--surface);
  }
  .bad {
    background: var(--failed-soft);
  }
  .passed {
    background: var(--alive-soft);
  }
  .first :global(.sign) {
    flex: none;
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
    flex: 1;
  }
  .words {
    min-width: 0;
    line-height: 1.2;
  }
  .first .text {
    font-size: 1rem;
    font-weight: 600;
    line-height: 1.2;
    overflow-wrap: anywhere;
  }
  /* Limit the text to four lines. Errors are shown in full, because the user needs all of the text to fix the code. */
  @media (min-width: 761px) {
    .text:not(.error, li *) {
      display: -webkit-box;
      overflow: hidden;
      -webkit-box-orient: vertical;
      -webkit-line-clamp: 4;
      line-clamp: 4;
    }
    .planned {
      max-width: 50%;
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
    padding: 0.75rem;
  }
  @media (max-width: 760px) {
    .status {
      flex-wrap: wrap;
      padding: 0.375rem 0.5rem;
    }
    /* Keep the height the same for any text, so that the buttons below do not move while the user taps them. */
    .first {
      display: grid;
      flex-basis: 100%;
      grid-template: 1fr auto auto / auto minmax(0, 1fr) auto;
      gap: 0 0.5rem;
      min-height: 3.375rem;
    }
    .first > :global(.sign),
    .words {
      grid-row: span 3;
    }
    .first .text {
      font-size: var(--body);
    }
    .first > button {
      grid-column: 3;
      justify-self: end;
    }
    .more,
    .undo {
      min-height: 1.5rem;
      font-size: var(--small);
    }
  }
</style>
