<script lang="ts">
  /** The sentences of a run's banner: a bold line, and the others in smaller type. */
  import type { BannerSentence } from "../run/banner";
  import OutcomeLink from "../run/OutcomeLink.svelte";
  import WithCode from "../ui/WithCode.svelte";

  let { sentences }: { sentences: readonly BannerSentence[] } = $props();
  const heading = $derived(sentences.filter(({ isHeading }) => isHeading));
  const rest = $derived(sentences.filter(({ isHeading }) => !isHeading));
</script>

{#snippet list(shown: readonly BannerSentence[])}
  {#each shown as { text, role, rank, outcome }, i (`${i} ${text}`)}
    <!-- Each new text gets a new element, for the reason given in Sentence.svelte. -->
    <span translate="yes" data-sentence={role} data-rank={rank}>
      {#if outcome}<OutcomeLink {outcome}>{text}</OutcomeLink>{:else}<WithCode {text} />{/if}
    </span>{" "}
  {/each}
{/snippet}

<div class="words">
  <p class="heading" data-heading>{@render list(heading)}</p>
  <p>{@render list(rest)}</p>
</div>

<style>
  .words {
    min-width: 0;
    font-size: var(--small);
    line-height: 1.15;
    overflow-wrap: anywhere;
  }
  :global([data-dense]) p {
    display: inline;
  }
  .heading {
    margin-bottom: 0.0625rem;
    font-size: 1rem;
    font-weight: 600;
  }
  @container page (width <= 75rem) {
    .heading {
      font-size: var(--body);
    }
  }
</style>
