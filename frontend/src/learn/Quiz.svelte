<script lang="ts">
  /**
   * Shows a question and its numbered choices, with the audience's votes if there are any. Later it marks the right
   * choice.
   */
  import type { QuizQuestion } from "../wire";
  import Prose from "../ui/Prose.svelte";

  let {
    question,
    answer,
    revealed,
    playing,
    votes = null,
    onanswer,
  }: {
    question: QuizQuestion;
    answer: number | null;
    /** Whether to show which choice is right. */
    revealed: boolean;
    /** Whether the run is playing up to the moment that answers the question. */
    playing: boolean;
    /** The number of votes for each choice. */
    votes?: readonly number[] | null;
    onanswer: (choice: number) => void;
  } = $props();

  /** A question with more characters than this, including its choices, gets a smaller font. */
  const LONG_TEXT_CHARS = 140;
  const id = $props.id();
  const isLong = $derived(
    [question.ask, ...question.choices.map(({ text }) => text)].join("").length > LONG_TEXT_CHARS,
  );
  const voters = $derived(votes?.reduce((sum, count) => sum + count, 0) || 1);
  const chosen = $derived(answer === null ? undefined : question.choices[answer]);
  const explained = $derived(chosen ?? question.choices.find(({ right }) => right)!);

  /** Focus an element and scroll to it. Moving the focus makes Space continue instead of pressing a choice again. */
  const focusAndReveal = (part: HTMLElement) => {
    part.focus({ preventScroll: true });
    part.scrollIntoView({ block: "nearest" });
  };

  /** Focus an element and scroll to the top, because on a phone the choices may have pushed the picture out of view. */
  const focusAndScrollUp = (part: HTMLElement) => {
    part.focus({ preventScroll: true });
    scrollTo(0, 0);
  };
</script>

<div class={["quiz", { long: isLong }]} role="group" aria-labelledby={id} tabindex="-1" {@attach focusAndReveal}>
  <h1 {id}><Prose plain text={question.ask.replace(/\s+/g, " ")} /></h1>
  {#each question.choices as { text, right }, i (i)}
    {const verdict = $derived(!revealed ? "" : right ? "right" : answer === i ? "wrong" : "other")}
    <button class={verdict} aria-pressed={answer === i} onclick={() => onanswer(i)}>
      {#if votes}<i style:width="{(100 * (votes[i] ?? 0)) / voters}%"></i>{/if}
      <b class="key" aria-hidden="true">{verdict === "right" ? "✓" : verdict === "wrong" ? "✕" : i + 1}</b>
      <span class="wrap">
        <Prose plain {text} />{#if verdict === "right"}<span class="visually-hidden"> (right)</span>{/if}
      </span>
      {#if votes}<b data-votes>{votes[i] ?? 0}</b>{/if}
    </button>
  {/each}
  {#if playing}
    <p class="reason quiet" tabindex="-1" {@attach focusAndScrollUp}>Watch what happens…</p>
  {:else if revealed}
    <div class="reason" role="status" tabindex="-1" {@attach focusAndReveal}>
      {#if chosen}<strong class={chosen.right ? "good" : "bad"}>{chosen.right ? "Right." : "Wrong."}</strong>{/if}
      <Prose text={explained.because} />
    </div>
  {/if}
</div>

<style>
  .quiz {
    display: grid;
    gap: 0.45em;
    font-size: 1.4em;
  }
  .long {
    font-size: 1.2em;
  }
  .quiz,
  .reason {
    outline: none;
    scroll-margin-bottom: 6rem;
  }
  h1 {
    margin-bottom: 0.35em;
    font-size: 1.55em;
    font-weight: 640;
    letter-spacing: -0.02em;
    line-height: 1.18;
    overflow-wrap: anywhere;
  }
  .quiz button {
    position: relative;
    display: grid;
    grid-template-columns: auto 1fr auto;
    gap: 0.6em;
    padding: 0.55em 0.7em;
    overflow: hidden;
    border-radius: 0.5em;
    color: var(--text);
    line-height: 1.3;
    text-align: left;
    white-space: normal;
    isolation: isolate;
  }
  .right {
    --accent: var(--alive);
    --accent-soft: var(--alive-soft);
  }
  .wrong {
    --accent: var(--failed);
    --accent-soft: var(--failed-soft);
  }
  .other {
    --accent: var(--quiet);
  }
  .quiz :is(.right, [aria-pressed="true"]) {
    border-color: var(--accent);
    background: var(--accent-soft);
    box-shadow: inset 0 0 0 1px var(--accent);
  }
  .quiz button:has(i) {
    background: none;
  }
  i {
    position: absolute;
    inset: 0 auto 0 0;
    z-index: -1;
    background: color-mix(in srgb, var(--accent) 28%, transparent);
    transition: width 0.3s;
  }
  .key {
    display: grid;
    place-items: center;
    width: 1.6em;
    height: 1.6em;
    border-radius: 50%;
    background: var(--sunk);
  }
  :is(.right, [aria-pressed="true"]) .key {
    background: var(--accent);
    color: var(--surface);
  }
  .reason {
    margin-top: 0.4em;
  }
  .reason :global(p:first-of-type) {
    display: inline;
  }
  @media (max-width: 899px) {
    .quiz {
      font-size: 1em;
    }
    h1 {
      font-size: 1.3em;
    }
  }
</style>
