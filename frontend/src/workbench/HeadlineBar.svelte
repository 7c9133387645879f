<script lang="ts">
  /** The banner of a run (banner.ts), with the link to its evidence, *Undo*, *Details*, and one next step. */
  import { tick } from "svelte";
  import { composeBanner, describeDeed, describePlan, type NewestFault } from "../run/banner";
  import type { Headline } from "../run/headline";
  import type { Run } from "../run/run.svelte";
  import { nodeOnPage } from "../run/nodeOnPage.svelte";
  import { withVerdict } from "../run/results";
  import { servedFiles } from "../run/servedFiles.svelte";
  import { describeSurvival } from "../run/survival";
  import { atLineOf } from "../run/undoStep";
  import Icon from "../ui/Icon.svelte";
  import BannerDetails from "./BannerDetails.svelte";
  import BannerText from "./BannerText.svelte";
  import Cures from "./Cures.svelte";
  import { fitSentences } from "./fitSentences";
  import HeadlineLink from "./HeadlineLink.svelte";
  import HeadlineSign from "./HeadlineSign.svelte";
  import UndoFault from "./UndoFault.svelte";

  /** `verdict` is the result of the open exercise, or null. It takes priority over the run's own verdict. */
  let { run, verdict }: { run: Run; verdict: Headline | null } = $props();
  let isOpen = $state(false);
  const close = () => (isOpen = false);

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
    ...withVerdict(verdict, run.status).map((line) =>
      areErrorsShownElsewhere && line.brief ? { ...line, text: line.brief } : line,
    ),
  ]);
  /** The run's result if it is the leading line, and otherwise null. */
  const result = $derived(lines[0] === run.result ? run.result : null);
  const faults = $derived(run.tolerance?.faults ?? []);
  /** The answers for the user's faults, the newest first. */
  const answers = $derived(faults.map((fault) => describeSurvival(fault, run.verdicts, run.headlines)).reverse());
  const newestFault: NewestFault | null = $derived.by(() => {
    const fault = faults.at(-1);
    if (!fault || verdict || brokenFiles.length) return null;
    const actions = [...run.info!.faults, ...run.info!.injected];
    const [last] = run.lastFault;
    const isAfterHarm = fault.tick !== null && last !== undefined && last.tick > fault.tick;
    const deed = describeDeed(isAfterHarm ? run.lastFault.map(atLineOf) : fault.lines, actions);
    return { deed, answer: answers[0]!, isRecovering: fault.is_recovering, isAfterHarm };
  });
  const plan = $derived(describePlan(run.pendingActions, run.end));
  const banner = $derived(composeBanner(lines, result, newestFault, plan));
  const fullText = $derived(banner.sentences.map(({ text }) => text).join(" "));
  /** Only a final result makes the banner green. */
  const isPassed = $derived(banner.tone === "good" && (verdict !== null || run.hasEnded));

  /** The answer for the whole run, if it says something that no other line does. */
  const wholeRun = $derived.by(() => {
    const report = run.tolerance;
    const isTold = lines.some(({ tolerance }) => tolerance) || faults.some(({ result }) => result === report?.result);
    return report && !isTold && !run.result ? [describeSurvival(report, run.verdicts, [])] : [];
  });
  const further = $derived([...answers, ...wholeRun, ...lines].filter((line) => !banner.told.includes(line)));
  /** The result's further lines, without the answers for single faults. `further` has those, with their links. */
  const parts = $derived.by(() => {
    const ofFaults = run.grade?.verdict?.answers.find(({ label }) => label === "Faults")?.parts ?? [];
    return (result?.parts ?? []).filter((part) => !ofFaults.includes(part));
  });
  let isShortened = $state(false);
  const hasDetails = $derived(isShortened || further.length + parts.length > 0);

  const suggestion = $derived(run.disabledReason ? undefined : run.focus.suggestions[0]);
  // Fixes for a blocked store take priority over a suggestion. Fixes for a write that exists only on a disk do not.
  const cures = $derived.by(() => {
    if (run.hasExpectations && result?.outcome === "passed") return undefined; // The test has wanted this damage.
    return lines.find((headline) => headline.cures && !(suggestion && headline.covers?.includes("durability")))?.cures;
  });

  let bar: HTMLElement | undefined = $state();
  let width = $state(0);
  let buttonsWidth = $state(0);
  let buttonsHeight = $state(0);
  $effect(() => {
    void [fullText, width, buttonsWidth, buttonsHeight];
    if (bar) isShortened = fitSentences(bar);
  });

  async function takeChallenge() {
    run.takeChallenge(run.challenge!);
    await tick();
    document.querySelector<HTMLElement>("[data-suggestion]")?.focus();
  }
</script>

<section
  class={["status", banner.tone, { passed: isPassed }]}
  data-tone={banner.tone}
  data-outcome={run.result?.outcome}
  data-tolerance={run.tolerance?.result}
  aria-label="Status"
  bind:this={bar}
  bind:clientWidth={width}
>
  <HeadlineSign tone={banner.tone} />
  <BannerText sentences={banner.sentences} />
  <div class="buttons" bind:clientWidth={buttonsWidth} bind:clientHeight={buttonsHeight}>
    <div class="links">
      {#if run.auditProgress !== null}
        <span class="small" data-audit>Checking keys: {Math.floor(100 * run.auditProgress)} %</span>
      {/if}
      {#if !plan && !suggestion}<HeadlineLink {run} headline={banner.linked} subject={fullText} onfollow={close} />{/if}
      {#if plan}
        <button class="link small" title="Undo the last action (Ctrl Z)" onclick={() => run.undo()}>Undo</button>
      {:else}
        <UndoFault {run} onfollow={close} />
      {/if}
      {#if hasDetails}
        <button class="link small" aria-expanded={isOpen} onclick={() => (isOpen = !isOpen)}>Details</button>
      {/if}
    </div>
    {#if plan}
      <button class="small" onclick={() => run.togglePlay()}>Resume</button>
    {:else if cures && !run.disabledReason}
      <Cures {run} {cures} />
    {:else if suggestion}
      <div class="suggestion">
        <button
          class="primary"
          data-suggestion
          title="AT {run.cursor} {suggestion.line}"
          onclick={() => run.followSuggestion()}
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
  </div>
  {#if isOpen && hasDetails}
    <BannerDetails {run} fullText={isShortened ? fullText : ""} {parts} lines={further} onfollow={close} />
  {/if}
</section>

<style>
  .status {
    position: relative;
    z-index: 13;
    display: grid;
    grid-template-columns: auto minmax(0, 1fr) fit-content(45%);
    gap: 0 0.625rem;
    align-items: center;
    min-height: var(--status-height);
    padding: 0.125rem 1rem;
    border-bottom: 1px solid var(--line);
    background: var(--surface);
    color: var(--text);
  }
  .bad {
    background: var(--failed-soft);
  }
  .doubtful {
    background: var(--suspect-soft);
  }
  .passed {
    background: var(--alive-soft);
  }
  .status > :global(.sign) {
    background: none;
  }
  .buttons,
  .links,
  .suggestion {
    display: flex;
    gap: 0.125rem 0.625rem;
    align-items: center;
  }
  .links {
    flex: none;
  }
  .links button {
    min-height: 1.5rem;
    padding-block: 0;
  }
  .suggestion {
    column-gap: 0.125rem;
  }
  .suggestion .primary {
    line-height: 1.1;
    white-space: normal;
  }
  /* Two rows of buttons leave more width for the text. */
  @container page (width <= 75rem) {
    .status {
      column-gap: 0.5rem;
      padding-inline: 0.5rem;
    }
    .buttons {
      flex-direction: column;
      align-items: end;
    }
    .buttons > button,
    .suggestion button {
      min-height: 1.625rem;
      padding-block: 0;
      font-size: var(--small);
    }
  }
  @media (max-width: 559px) {
    .status {
      grid-template: minmax(0, 1fr) auto / auto minmax(0, 1fr);
      column-gap: 0.25rem;
      padding: 0.125rem 0.5rem 0.1875rem 0.25rem;
    }
    .buttons {
      grid-column: 1 / -1;
      flex-direction: row;
      justify-content: space-between;
      min-height: 1.625rem;
      padding-left: 0.25rem;
    }
    .links {
      column-gap: 0.25rem;
    }
    .buttons > button,
    .suggestion button {
      padding-inline: 0.375rem;
    }
  }
</style>
