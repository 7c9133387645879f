<script lang="ts">
  /** The feed of events up to the cursor. Each line leads to its tick, and to its explanation. */
  import type { Run } from "../../run/run.svelte";
  import Sentence from "../../ui/Sentence.svelte";
  import WhyButton from "../../why/WhyButton.svelte";
  import { feedEvents, feedLines } from "./feed";

  let { run, compact = false }: { run: Run; compact?: boolean } = $props();

  /** Beside its button, a longer text would become a narrow tower. In characters. */
  const LONG = 45;

  const most = $derived(compact ? 30 : 500);
  const events = $derived(feedEvents(run.marks, run.allOperations, run.properties, run));
  const count = $derived(events.findLastIndex(({ tick }) => tick < run.shown!.tick) + 1);
  const lines = $derived(feedLines(events, count, most));
</script>

<ol class:compact aria-label="Events, the newest first">
  {#each lines as { tick, text, tone, why }, i (i)}
    <li class="small" class:long={text.length > LONG} data-tone={tone}>
      <button class="link" title="{text}. Go to tick {tick}." onclick={() => run.goToMark(tick)}>
        <span class="tick">{tick}</span><i aria-hidden="true"></i><span class="wrap text"><Sentence {text} /></span>
      </button>
      {#if why}<WhyButton {run} question={why} about={text} quiet={tone !== "bad"} />{/if}
    </li>
  {:else}
    <li class="quiet small">Nothing has happened yet.</li>
  {/each}
  {#if lines.length === most}<li class="quiet small">
      {compact ? "Enlarge this part" : "Go back in time"} for earlier events.
    </li>{/if}
</ol>

<style>
  li {
    display: flex;
    gap: 0.25rem;
    align-items: start;
  }
  .compact .long[data-tone="bad"] {
    display: grid;
    gap: 0;
    padding-bottom: 0.25rem;
  }
  .compact .long[data-tone="bad"] > :global(:not(.link)) {
    justify-self: end;
  }
  ol:not(.compact) li {
    padding-block: 0.25rem;
    border-bottom: 1px solid var(--line);
  }
  .link {
    display: grid;
    flex: 1;
    grid-template-columns: minmax(3ch, auto) 0.5rem minmax(0, 1fr);
    gap: 0.375rem;
    align-items: start;
    justify-content: start;
    min-height: 1.5rem;
    padding-block: 0.1875rem;
    color: var(--text);
    line-height: 1.125rem;
  }
  /* A line about nothing that went wrong offers its explanation only to whoever points at it, and keeps the room. */
  @media (hover: hover) {
    li {
      position: relative;
    }
    .compact li > :global(.quiet) {
      position: absolute;
      inset: 0 0 auto auto;
      box-shadow: -0.375rem 0 0.25rem var(--surface);
    }
    li:not(:hover, :focus-within) > :global(.quiet) {
      opacity: 0;
    }
  }
  .tick {
    color: var(--accent);
    text-align: right;
  }
  .compact li:not([data-tone="bad"]) .text {
    display: -webkit-box;
    overflow: hidden;
    -webkit-box-orient: vertical;
    -webkit-line-clamp: 3;
    line-clamp: 3;
  }
  /* The shape repeats the colour. */
  i {
    height: 0.5rem;
    margin-top: 0.3125rem;
    border: 1.5px solid var(--gone);
    border-radius: 50%;
  }
  [data-tone="good"] i {
    border-color: var(--alive);
    background: var(--alive);
  }
  [data-tone="doubtful"] i {
    border-color: var(--suspect);
    border-radius: 0;
    background: var(--suspect);
    rotate: 45deg;
  }
  [data-tone="fault"] i {
    border-color: var(--text);
    border-radius: 0;
    background: var(--text);
  }
  [data-tone="bad"] i {
    border: 0;
    border-radius: 0;
    background: var(--failed);
    clip-path: polygon(50% 0, 100% 100%, 0 100%);
  }
  [data-tone="bad"] .text {
    color: var(--failed);
  }
</style>
