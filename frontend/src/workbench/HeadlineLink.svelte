<script lang="ts">
  /** The button that leads to the evidence for a headline: its explanation, or else its tick, key or peer. */
  import type { Headline } from "../run/headline";
  import type { Run } from "../run/run.svelte";

  /** `subject` is the headline's text for screen readers. */
  let { run, headline, subject, onfollow }: { run: Run; headline: Headline; subject: string; onfollow: () => void } =
    $props();
  const hasExplanation = $derived(headline.why !== undefined && run.canAnswer("why", headline.why));
  const word = $derived(hasExplanation ? "Why?" : "Show");

  function follow() {
    // `onfollow` may destroy this component, so we read its state first.
    const { why, tick, key, peer, covers } = headline;
    const question = hasExplanation ? why : undefined;
    onfollow();
    if (question !== undefined) return run.askWhy(question);
    if (peer) run.inspectPeer(peer);
    if (key) run.selectKey(key);
    if (covers?.includes("consistency") && run.canAnswer("consistency")) run.focus.tab = "history";
    if (tick !== undefined) run.goToMark(tick);
  }
</script>

{#if hasExplanation || headline.tick !== undefined || headline.key}
  <button class="why small" aria-label="{word} {subject}" onclick={follow}>{word}</button>
{/if}

<style>
  .why {
    flex: none;
    min-height: 1.5rem;
    padding-block: 0;
    border-color: var(--accent);
    border-radius: 1rem;
    background: var(--surface);
    color: var(--accent);
    font-weight: 600;
  }
</style>
