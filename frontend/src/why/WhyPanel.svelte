<script lang="ts">
  /**
   * Shows the answer to a "Why?" question: a headline, and the steps from the root cause to the effect.
   *
   * When the panel fills the page, it also shows pictures of the ring.
   */
  import { onDestroy, tick, untrack } from "svelte";
  import DebugHere from "../cpp/DebugHere.svelte";
  import { debugOptionsForTurn } from "../cpp/looks";
  import { sentIn } from "../run/messages";
  import { plural } from "../run/phrasing";
  import type { Run } from "../run/run.svelte";
  import { takeFocus } from "../ui/focus";
  import Icon from "../ui/Icon.svelte";
  import Sentence from "../ui/Sentence.svelte";
  import type { MessageRef } from "../wire";
  import MessageFaults from "./MessageFaults.svelte";
  import { whyMessage } from "../run/questions";
  import { decidingMoment } from "./subjects";
  import WhyPictures from "./WhyPictures.svelte";

  /** `isStage` is true if the panel fills the page, and false if it is a column next to a diagram. */
  let { run, isStage = false, onclose }: { run: Run; isStage?: boolean; onclose: () => void } = $props();

  /** A headline with more characters than this gets a smaller font. */
  const LONG_HEADLINE_CHARACTERS = 150;

  /**
   * The styles for the list of steps, from the most spacious to the most compact. We use the first in which all steps
   * fit.
   */
  const FOLDS = ["whole", "tight", "two-lines", "one-line"];

  /** On a phone, where steps scroll sideways, this many pixels of the previous step stay visible. */
  const PEEK_PIXELS = 24;

  const PART_LABELS = { root: "root cause", cause: "", missing: "", effect: "the effect" };
  let panel: HTMLElement | undefined = $state();
  let [stepsWidth, stepsHeight] = $state([0, 0]);
  const { query } = $derived(run.why);
  /**
   * The id of the message that the question is about, if any. The pattern is strict because the id goes into a command.
   */
  const message = $derived(/^message=(\d+[ms]\d+(\+\d+)?)$/.exec(run.focus.why ?? "")?.[1]);
  const steps = $derived(run.why.explanation?.steps ?? []);
  const detailCount = $derived(query.answer?.steps.filter((step) => step.importance === "detail").length ?? 0);
  /** Runs saved by older releases have explanations without a headline, so we fall back to the full answer. */
  const headline = $derived(query.answer?.headline || query.answer?.answer || "");
  let isUnfolded = $state(false);
  /** Whether the steps are visible. Next to a diagram they always are, because the diagram shows their numbers. */
  const hasSteps = $derived(isUnfolded || !isStage);

  $effect(() => {
    const question = run.focus.why;
    untrack(() => run.why.load(question));
  });
  onDestroy(() => run.why.query.request(null));

  // When an answer arrives, go to its deciding tick, unless the user came through a link that names a tick.
  $effect(() => {
    if (!query.answer) return;
    const { steps, tick } = query.answer;
    untrack(() => {
      if (!steps.length) return run.why.showTick(tick ?? null);
      const moment = decidingMoment(run.why.explanation!, message ? [] : run.allOperations);
      if (!run.why.isMomentShown) run.why.openStep(moment.step, moment.tick);
    });
  });
  // Keep the open step visible, even when the picture loads and changes the available space.
  $effect(() => {
    void [stepsWidth, stepsHeight, steps, hasSteps, run.shown?.tick];
    const list = panel?.querySelector("ol");
    if (!list || !hasSteps) return;
    FOLDS.find((fold) => ((list.dataset["fold"] = fold), list.scrollHeight <= list.clientHeight));
    const chosen = run.why.step === null ? null : list.children[run.why.step];
    if (list.scrollHeight > list.clientHeight) chosen?.scrollIntoView({ block: "nearest" });
    else if (chosen) list.scrollLeft += chosen.getBoundingClientRect().x - list.getBoundingClientRect().x - PEEK_PIXELS;
  });

  // For keyboard users, move the focus to each new explanation, and back to the opening button afterwards.
  const opener = document.activeElement;
  $effect(() => {
    void run.focus.why;
    panel?.focus();
  });
  // The full-page panel hides the opening button, so we wait until it is visible again before we focus it. The button
  // may also be gone, if the user has moved the cursor to an earlier tick.
  onDestroy(async () => {
    const explainedRun = run; // If the user leaves the run, the property changes while we wait.
    await tick();
    if (opener instanceof HTMLElement && opener.isConnected) opener.focus();
    await takeFocus();
    // The snapshot of an earlier step may still be loading, and remove the button when it arrives.
    await explainedRun.catchUp();
    await takeFocus();
  });

  // Replaying a large run takes a while, so we show the seconds elapsed.
  let seconds = $state(0);
  $effect(() => {
    if (query.answer || query.problem) return;
    const clock = setInterval(() => (seconds += 1), 1000);
    return () => {
      clearInterval(clock);
      seconds = 0;
    };
  });

  /** Open the previous or next step on the up and down arrow keys, and close the panel on Escape. */
  function onKey(event: KeyboardEvent) {
    const direction = { ArrowDown: 1, ArrowUp: -1 }[event.key];
    if (!direction && event.key !== "Escape") return;
    event.preventDefault();
    if (!direction) return onclose();
    isUnfolded = true;
    run.why.openStep(Math.min(steps.length - 1, Math.max(0, (run.why.step ?? -direction) + direction)));
    void tick().then(() => panel?.querySelector<HTMLElement>(".chosen .step")?.focus());
  }
</script>

{#snippet follow(message: MessageRef, text: string)}
  {const question = $derived(whyMessage(message.id))}
  {const ends = $derived(`${message.source} → ${message.target}`)}
  {#if run.canAnswer("why", question)}
    <button class="link small follow" onclick={() => run.askWhy(question)}>
      {text} <span class="quiet">{ends}</span>
    </button>
  {:else}
    <p class="small quiet">Message {message.id}, {ends}</p>
  {/if}
{/snippet}

<!-- svelte-ignore a11y_no_noninteractive_element_interactions -->
<div
  class={["panel", { stage: isStage, unfolded: hasSteps }]}
  role="dialog"
  aria-modal="false"
  aria-labelledby="why-title"
  tabindex="-1"
  bind:this={panel}
  onkeydown={onKey}
>
  <div class="top">
    <h2 id="why-title"><Sentence text={query.answer?.question ?? "Why?"} /></h2>
    <button
      class={{ bare: !isStage }}
      aria-label={isStage ? null : "Close the explanation"}
      title="Esc"
      onclick={onclose}
    >
      {#if isStage}Back<span class="visually-hidden">: close the explanation</span>
        <kbd aria-hidden="true">Esc</kbd>{:else}<Icon name="cross" />{/if}
    </button>
    {#if query.problem}
      <div class="answer stack">
        <p class="notice">{query.problem.title}</p>
        <p class="quiet">{query.problem.detail}</p>
        <div><button onclick={() => (panel?.focus(), query.retry())}>Try again</button></div>
      </div>
    {:else if !query.answer}
      <p class="answer quiet">
        <span role="status">Replaying the run to find the cause…</span>
        {#if seconds > 1}<span aria-hidden="true">{seconds} s</span>{/if}
      </p>
    {:else}
      <p
        class={["answer sentence", { notice: !isStage, long: headline.length > LONG_HEADLINE_CHARACTERS }]}
        role="status"
      >
        <Sentence text={headline} />
      </p>
    {/if}
  </div>
  {#if isStage}<div class="pictures"><WhyPictures {run} explanation={run.why.explanation} /></div>{/if}
  <div class="steps stack" bind:clientWidth={stepsWidth} bind:clientHeight={stepsHeight}>
    {#if !query.answer}
      {#each query.problem || !hasSteps ? [] : ["2.5rem", "1rem", "1rem"] as height, i (i)}<div
          class="skeleton"
          style:height
        ></div>{/each}
    {:else}
      <MessageFaults {run} explanation={query.answer} />
      {#if message}<DebugHere {run} options="--message {message}" label="Debug this message" />{/if}
      {#if isStage && steps.length}
        <button
          class="link fold"
          aria-expanded={hasSteps}
          aria-controls="why-steps"
          onclick={() => (isUnfolded = !isUnfolded)}
        >
          <span aria-hidden="true">{hasSteps ? "▾" : "▸"}</span>
          {plural(steps.length, "step")}
        </button>
      {/if}
      <div id="why-steps" class="account" hidden={!hasSteps}>
        {#if query.answer.answer !== headline}
          <p class="exact small quiet"><Sentence text={query.answer.answer} /></p>
        {/if}
        <ol aria-label="Steps. Use the up and down arrow keys to move between them.">
          {#each steps as step, i (i)}
            <li class={[step.part, { chosen: run.why.step === i, suspect: step.suspect }]}>
              <span class="number" aria-hidden="true">{i + 1}</span>
              <div>
                <button
                  class="bare step"
                  aria-current={run.why.step === i ? "step" : undefined}
                  onclick={() => run.why.openStep(i)}
                >
                  <span class="small quiet">
                    tick {step.tick}
                    {#if PART_LABELS[step.part]}<strong class="pill">{PART_LABELS[step.part]}</strong>{/if}
                    {#if step.suspect}<strong
                        class="pill unusual"
                        title="Look here first, although the bug may be somewhere else"
                      >
                        unusual
                      </strong>{/if}
                  </span><br />
                  <span class="text"><Sentence text={step.text} /></span>
                  {#if step.suspect}<code class="place small">{step.suspect}</code>{/if}
                </button>
                {#if run.why.step === i && step.peers[0]}
                  <DebugHere
                    {run}
                    options={debugOptionsForTurn(step.tick, step.peers[0])}
                    label="Debug peer {step.peers[0]} here"
                  />
                {/if}
                {#if isStage && run.why.step !== i}
                  <!-- In the full-page panel, only the open step shows links to its messages. -->
                {:else if step.messages.length === 1}
                  {@render follow(step.messages[0]!, "Follow this message")}
                {:else if step.messages.length}
                  <details class="small">
                    <summary>{step.messages.length} messages to follow</summary>
                    {#each step.messages as message (message.id)}{@render follow(
                        message,
                        `tick ${sentIn(message.id)}`,
                      )}{/each}
                  </details>
                {/if}
              </div>
            </li>
          {/each}
        </ol>
        {#if detailCount}
          <button class="link fold small" onclick={() => run.why.toggleDetails()}>
            {run.why.showsDetails ? "Show only the main steps" : `Show ${plural(detailCount, "more step")}`}
          </button>
        {/if}
      </div>
      {#if query.answer.notes?.length}
        <!-- svelte-ignore a11y_no_noninteractive_tabindex (it scrolls) -->
        <div class="notes notice small" role="note" tabindex="0">
          {#each query.answer.notes as note, i (i)}<p class="wrap"><Sentence text={note} /></p>{/each}
        </div>
      {/if}
    {/if}
  </div>
</div>

<style>
  .panel {
    display: grid;
    grid-template-columns: minmax(0, 1fr);
    gap: 0.75rem;
    align-content: start;
    height: 100%;
    padding: 0.25rem 1rem 1rem;
    overflow: auto;
    background: var(--surface);
  }
  .panel:focus-visible {
    outline-offset: -2px;
  }
  .top {
    display: grid;
    grid-template-columns: 1fr auto;
    gap: 0.5rem;
    align-items: start;
  }
  .answer {
    grid-column: 1 / -1;
  }
  .steps {
    --gap: 0.5rem;
    align-content: start;
  }
  .top > .bare {
    min-height: 1.5rem;
    padding: 0.25rem;
  }
  h2 {
    padding-top: 0.25rem;
  }
  h2,
  .notice {
    text-wrap: pretty;
  }
  li {
    position: relative;
    display: grid;
    grid-template-columns: 1.5rem minmax(0, 1fr);
    gap: 0.625rem;
    padding-bottom: 0.75rem;
    line-height: 1.4;
  }
  /* Line from the cause to the effect. */
  li:not(:last-child)::before {
    position: absolute;
    top: 1.5rem;
    bottom: 0;
    left: 0.6875rem;
    border-left: 2px solid var(--line-strong);
    content: "";
  }
  li.missing:not(:last-child)::before {
    border-left-style: dashed;
  }
  .step {
    display: block;
    width: 100%;
    margin: -0.25rem 0 0 -0.375rem;
    padding: 0.25rem 0.375rem;
    text-align: left;
    white-space: normal;
  }
  .chosen .step {
    background: var(--accent-soft);
  }
  .number {
    display: grid;
    place-items: center;
    height: 1.5rem;
    border: 2px solid var(--text);
    border-radius: 1rem;
    background: var(--surface);
    font-size: var(--small);
    font-weight: 700;
  }
  .missing .number {
    border-style: dashed;
    border-color: var(--quiet);
  }
  .chosen .number {
    box-shadow: 0 0 0 3px var(--accent-soft);
  }
  .root :is(.number, .pill) {
    border-color: var(--failed);
    forced-color-adjust: none;
    background: var(--failed);
    color: var(--surface);
  }
  /* A target must be at least 24 pixels high, so that a finger can hit it. */
  summary,
  details .follow {
    min-height: 1.5rem;
    line-height: 1.5rem;
    cursor: pointer;
  }
  details .follow {
    margin-right: 0.75rem;
  }
  .unusual {
    border-color: var(--suspect);
    background: var(--suspect-soft);
    color: var(--suspect-text);
  }
  .place {
    display: block;
    color: var(--suspect-text);
  }

  .stage {
    grid-template: "top" auto "pictures" minmax(0, 1fr) "steps" auto / minmax(0, 1fr);
    padding: 0.625rem 1rem 0.75rem;
    overflow: hidden;
    background: var(--ground);
  }
  .stage:focus-visible {
    outline: none;
  }
  .stage .top {
    grid-area: top;
    gap: 0.125rem 1.5rem;
  }
  .stage .top > button {
    grid-area: 1 / 2 / 3;
  }
  .stage h2 {
    padding: 0;
    color: var(--quiet);
    font-weight: 500;
  }
  .stage .answer {
    grid-column: 1;
    max-width: 75em;
  }
  .stage .sentence {
    font-size: clamp(1.125rem, 1.7cqw, 1.75rem);
    font-weight: 650;
    line-height: 1.25;
  }
  .stage .long {
    font-size: clamp(1rem, 1.35cqw, 1.375rem);
  }
  /* Only the steps scroll, so that the advice below them stays visible. */
  .stage .steps {
    display: flex;
    flex-direction: column;
    grid-area: steps;
    min-height: 0;
  }
  .account:not([hidden]) {
    display: flex;
    flex-direction: column;
    gap: 0.5rem;
    min-height: 0;
  }
  .fold {
    flex: none;
    align-self: start;
    font-weight: 600;
  }
  .stage ol,
  .stage .notes {
    overflow: hidden auto;
    scrollbar-width: thin;
  }
  .stage ol {
    padding: 0.25rem;
  }
  .notes {
    display: grid;
    gap: 0.375rem;
  }
  .stage .notes {
    flex: none;
    max-height: 22vh;
  }
  .stage li {
    padding-bottom: 0.375rem;
  }
  /* A long list of steps is made more compact until it fits (see `FOLDS`). The open step is always shown in full. */
  .stage ol:global(:not([data-fold="whole"])) li br {
    display: none;
  }
  .stage ol:global(:not([data-fold="whole"])) li {
    padding-bottom: 0.125rem;
    line-height: 1.3;
  }
  .stage ol:global(:is([data-fold="two-lines"], [data-fold="one-line"])) li:not(.chosen, .root, .suspect) .step {
    display: -webkit-box;
    min-height: 1.5rem;
    margin-top: 0;
    padding-block: 0;
    overflow: hidden;
    -webkit-box-orient: vertical;
    -webkit-line-clamp: var(--lines, 2);
    line-clamp: var(--lines, 2);
  }
  .stage :global([data-fold="one-line"]) {
    --lines: 1;
  }
  @media (min-width: 761px) {
    /* Opening a step changes the pictures, so they stay visible next to the steps. */
    .stage.unfolded {
      grid-template: "top top" auto "steps pictures" minmax(0, 1fr) / clamp(16rem, 38%, 38rem) minmax(0, 1fr);
    }
    /* With only one ring, the steps can have a wider column. */
    .stage.unfolded:not(:has(:global([data-other-run], [data-side]))) {
      grid-template-columns: clamp(16rem, 44%, 50rem) minmax(0, 1fr);
    }
  }
  .pictures {
    grid-area: pictures;
    min-height: 0;
  }
  @media (max-width: 760px) {
    .panel:not(.stage) {
      max-height: 15rem;
      border-bottom: 1px solid var(--line-strong);
    }
    .stage {
      grid-template: "top" "pictures" "steps" / minmax(0, 1fr);
      padding-inline: 0.5rem;
    }
    .stage .answer {
      grid-column: 1 / -1;
    }
    .stage .top > button {
      grid-area: 1 / 2;
    }
    /* The steps are full cards in a horizontal row, so that a picture stays visible above them. */
    .stage ol {
      display: flex;
      gap: 0.5rem;
      overflow: auto hidden;
    }
    .stage li {
      flex: 0 0 84%;
      gap: 0.5rem;
      padding: 0.5rem 0 0.25rem 0.5rem;
      border: 1px solid var(--line);
      border-radius: var(--radius);
      background: var(--surface);
    }
    .stage li::before {
      display: none;
    }
    .stage .notes {
      max-height: none;
    }
    kbd {
      display: none;
    }
  }
</style>
