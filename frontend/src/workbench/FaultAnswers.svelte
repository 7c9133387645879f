<script lang="ts">
  /** The user's side of the status bar: cards for the newest faults, and a short line for each earlier fault. */
  import { MediaQuery } from "svelte/reactivity";
  import { plural } from "../run/phrasing";
  import type { Run } from "../run/run.svelte";
  import { arrangeAnswers, TONES } from "../run/survival";
  import type { FaultAnswer } from "../wire";
  import FaultCard from "./FaultCard.svelte";
  import HeadlineSign from "./HeadlineSign.svelte";

  /** `isOpen` says whether the list with all answers is unfolded. */
  let { run, answers, isOpen = $bindable() }: { run: Run; answers: readonly FaultAnswer[]; isOpen: boolean } = $props();
  const isWide = new MediaQuery("min-width: 1700px");
  const { cards, named, others } = $derived(arrangeAnswers(answers, isWide.current ? 2 : 1));
</script>

{#snippet earlier(answer: FaultAnswer, text: string, title: string)}
  <button class="bare small" {title} aria-expanded={isOpen} onclick={() => (isOpen = !isOpen)}>
    <HeadlineSign tone={TONES[answer.result]} /><span class="name">{text}</span>
  </button>
{/snippet}

<div class="answers" role="group" aria-label="Your faults" style:--cards={cards.length}>
  {#if named.length}
    <div class="earlier">
      {#each named as answer (answer.began)}
        {@render earlier(answer, answer.name ? `Your ${answer.name}` : answer.headline, answer.headline)}
      {/each}
      {#if others.length}
        {@render earlier(others[0]!, plural(others.length, "more answer"), "Show the answers for all your faults")}
      {/if}
    </div>
  {/if}
  {#each cards as answer (answer.began)}
    <FaultCard {run} {answer} isInBar onfollow={() => (isOpen = false)} />
  {/each}
</div>

<style>
  .answers {
    display: flex;
    flex: calc(1.1 * var(--cards)) 1 0;
    gap: 0.375rem;
    min-width: 0;
  }
  .answers:has(.earlier) {
    flex-basis: 9rem;
  }
  .answers > :global(article) {
    flex: 1;
    min-height: 3.25rem;
  }
  .earlier {
    display: grid;
    align-content: center;
    max-width: 11rem;
  }
  button {
    justify-content: start;
    gap: 0.25rem;
    min-width: 0;
    min-height: 1.5rem;
    padding: 0 0.25rem;
    font-weight: 400;
  }
  .name {
    max-height: 2em;
    overflow: hidden;
    line-height: 1;
    text-align: left;
    white-space: normal;
  }
  button > :global(.sign) {
    flex: none;
  }
  @media (761px <= width <= 1100px) {
    /* The text would be cut to a few letters. The signs remain, and a click shows the answers. */
    .answers:has(.earlier) {
      flex-basis: 2rem;
    }
    .name {
      width: 0;
    }
  }
  @media (max-width: 760px) {
    .answers,
    .answers:has(.earlier) {
      flex-basis: 100%;
      flex-direction: column-reverse;
      gap: 0;
    }
    /* This is the height of the longest text, so that the buttons below do not move while the user taps them. */
    .answers > :global(article) {
      flex: none;
      min-height: 4.25rem;
    }
    .earlier {
      display: flex;
      max-width: none;
    }
  }
  @media (560px <= width <= 760px) {
    .answers > :global(article) {
      min-height: 3.25rem;
    }
  }
</style>
