<script lang="ts">
  /** The list that *Details* unfolds below a run's banner. */
  import type { Headline } from "../run/headline";
  import type { Run } from "../run/run.svelte";
  import Sentence from "../ui/Sentence.svelte";
  import HeadlineLink from "./HeadlineLink.svelte";
  import HeadlineSign from "./HeadlineSign.svelte";

  let {
    run,
    fullText,
    parts,
    lines,
    onfollow,
  }: {
    run: Run;
    /** The banner's text if some of its sentences did not fit, and otherwise "". */
    fullText: string;
    /** The remaining lines of the run's result. */
    parts: readonly string[];
    lines: readonly Headline[];
    /** Called when the user leaves the list through one of its buttons. */
    onfollow: () => void;
  } = $props();
</script>

<ul class="raised">
  {#if fullText}
    <li data-full-text><Sentence text={fullText} /></li>
  {/if}
  {#each parts as part, i (i)}<li data-result-part><Sentence text={part} /></li>{/each}
  {#each lines as headline, i (i)}
    {const text = $derived([headline.text, headline.detail].join(" ").trimEnd())}
    <li data-answer={headline.tolerance}>
      <HeadlineSign tone={headline.tone} />
      <Sentence {text} />
      <HeadlineLink {run} {headline} subject={text} {onfollow} />
    </li>
  {/each}
</ul>

<style>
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
  li {
    display: flex;
    gap: 0.625rem;
    align-items: center;
    line-height: 1.15;
    overflow-wrap: anywhere;
  }
  li :global(.sign) {
    flex: none;
  }
</style>
