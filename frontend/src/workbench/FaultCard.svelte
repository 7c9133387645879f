<script lang="ts">
  /** The answer for one of the user's faults, or for several that overlap, with its evidence and *Undo*. */
  import type { Run } from "../run/run.svelte";
  import { describeSurvival } from "../run/survival";
  import Sentence from "../ui/Sentence.svelte";
  import type { FaultAnswer } from "../wire";
  import HeadlineLink from "./HeadlineLink.svelte";
  import HeadlineSign from "./HeadlineSign.svelte";
  import UndoFault from "./UndoFault.svelte";

  let {
    run,
    answer,
    isInBar = false,
    onfollow,
  }: {
    run: Run;
    answer: FaultAnswer;
    /** Whether the card must fit into the height of the status bar. */
    isInBar?: boolean;
    /** Called when the user leaves the card through one of its buttons. */
    onfollow: () => void;
  } = $props();
  // The leading line is on screen anyway, so the evidence need not repeat it.
  const otherLines = $derived(run.headlines.filter(({ text }) => text !== run.status[0]?.text));
  const headline = $derived(describeSurvival(answer, run.verdicts, otherLines));
</script>

<article class:in-bar={isInBar} data-answer={answer.result} aria-label={answer.headline}>
  <HeadlineSign tone={headline.tone} />
  <p class="text small" title="{headline.text} {headline.detail}">
    <strong><Sentence text={headline.text} /></strong>
    <Sentence text={headline.detail ?? ""} />
  </p>
  <div class="buttons">
    <HeadlineLink {run} {headline} subject={answer.headline} {onfollow} />
    <UndoFault {run} {answer} {onfollow} />
  </div>
</article>

<style>
  article {
    display: grid;
    grid-template-columns: auto minmax(0, 1fr) auto;
    gap: 0.375rem;
    align-items: center;
    min-width: 0;
    padding: 0.0625rem 0.375rem;
    border: 1px solid var(--tone, var(--line-strong));
    border-left-width: 0.25rem;
    border-radius: var(--radius);
    background: var(--surface);
  }
  [data-answer="survived"] {
    --tone: var(--alive);
  }
  [data-answer="beyond_limits"] {
    --tone: var(--suspect);
  }
  [data-answer="broken"] {
    --tone: var(--failed);
  }
  .text {
    line-height: 1.2;
    overflow-wrap: anywhere;
  }
  .buttons {
    display: grid;
    justify-items: center;
  }
  .in-bar .text {
    display: -webkit-box;
    overflow: hidden;
    -webkit-box-orient: vertical;
    -webkit-line-clamp: var(--status-lines);
    line-clamp: var(--status-lines);
  }
  @media (min-width: 1201px) {
    strong {
      display: block;
    }
  }
</style>
