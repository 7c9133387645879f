<script lang="ts">
  /** Header of a run: name, state and points. */
  import type { Run } from "../run/run.svelte";
  import { scoreOf } from "../run/results";
  import { unfold } from "../ui/Collapsible.svelte";
  import { takeFocus } from "../ui/focus";
  import Header from "../ui/Header.svelte";
  import OlderRules from "./OlderRules.svelte";
  import Share from "./Share.svelte";

  let { run }: { run: Run } = $props();
  const info = $derived(run.info);
  const score = $derived(scoreOf(run.lastGrade));
  const saved = $derived(run.source.offline);
  /** CSS class and label of the state. */
  const [state, word] = $derived.by(() => {
    if (saved) return ["saved", "saved"];
    if (run.model.link === "live") return [info?.state ?? "", run.isReplay ? "replay" : (info?.state ?? "")];
    return run.model.link === "lost" ? ["lost", "no connection"] : ["connecting", "connecting"];
  });

  function openStory() {
    run.focus.story = 0;
    void takeFocus();
  }
</script>

<Header home={!saved}>
  <div class="facts-of-run">
    {#if info}
      <strong class="one-line">{info.name}</strong>
      <span class="pill small {state}">{word}</span>
      {#if score}
        <button class="score" class:full={score.won === score.max} class:lost={score.lost} data-score title="Show the grade" onclick={() => unfold(run.isReplay ? "log-grade" : "grade")}>
          <b>{score.won}/{score.max}</b> <span class="small">{score.open ? "so far" : "points"}</span>
        </button>
      {/if}
      {#if !saved}<OlderRules {info} />{/if}
      {#if info.label && !info.label.startsWith("Lesson: ")}<span class="quiet one-line label" title={info.label}>{info.label}</span>{/if}
    {:else}
      <span class="quiet">{word}…</span>
    {/if}
  </div>
  {#snippet tools()}
    {#if info}<button class="bare story" title="Show the run as a story, from this tick on" onclick={openStory}>Story</button>{/if}
    {#if info && !saved}<Share {run} />{/if}
  {/snippet}
</Header>

<style>
  .facts-of-run {
    display: flex;
    flex: 1;
    gap: 0.5rem;
    align-items: center;
    min-width: 0;
  }
  strong {
    margin-right: 0.5rem;
  }
  button {
    padding: 0.25rem 0.5rem;
  }
  .label {
    flex: 1;
  }
  .story {
    color: var(--accent);
    font-weight: 600;
  }
  .score {
    min-height: 1.625rem;
    padding: 0 0.625rem;
    border-radius: 1rem;
  }
  .full,
  .lost {
    border-color: transparent;
  }
  .pill {
    padding: 0.0625rem 0.5rem;
  }
  .full {
    background: var(--alive-soft);
  }
  .broken,
  .lost {
    background: var(--failed-soft);
    color: var(--failed);
  }
  @media (max-width: 480px) {
    /* The playback controls show these states, too. */
    .pill:not(.lost, .broken),
    .label,
    .score span {
      display: none;
    }
  }
</style>
