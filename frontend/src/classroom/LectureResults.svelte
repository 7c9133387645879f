<script lang="ts">
  /** Lists the questions of a lecture with their results, the hardest first. */
  import { csvFile, download } from "../ui/download";
  import Prose from "../ui/Prose.svelte";
  import type { Lecture } from "../wire";
  import { byDifficulty, total } from "./difficulty";
  import { presenter } from "./presenter.svelte";

  let { lecture }: { lecture: Lecture } = $props();
  const questions = $derived(byDifficulty(lecture.results));

  function save() {
    const rows = lecture.results.flatMap(({ poll: { number, ask, choices, right }, votes }) =>
      choices.map((text, i) => [number + 1, ask, text, right === null ? null : Number(i === right), votes[i]]),
    );
    download(`lecture-${lecture.code}.csv`, csvFile([["number", "question", "choice", "right", "votes"], ...rows]));
  }
</script>

<ol class="stack">
  {#each questions as { poll, votes, scene, share, mistake } (poll.number)}
    <li class="stack">
      <p class="ask">
        <strong class="wrap"><Prose plain text={poll.ask} /></strong>
        <span>{votes[poll.right!]} of {total(votes)} right</span>
      </p>
      <span class="bar"><i style:width="{100 * share}%"></i></span>
      <p class="quiet wrap">
        Scene {scene + 1}. The right answer: <Prose plain text={poll.choices[poll.right!]!} />
        {#if mistake >= 0}<br />{votes[mistake]} guessed: <Prose plain text={poll.choices[mistake]!} />{/if}
      </p>
    </li>
  {:else}
    <li class="empty">A question appears here after the class has voted and you have revealed its answer.</li>
  {/each}
</ol>
{#if presenter.endError}
  <p class="notice bad" role="alert">
    <strong>The server has not confirmed the end of the lecture.</strong>
    {presenter.endError} The phones may still show the question. Try again.
  </p>
{/if}
<p class="apart">
  <button disabled={!lecture.results.length} onclick={save}>Download</button>
  <button aria-disabled={presenter.isEnding} onclick={() => presenter.end()}>
    {presenter.isEnding ? "Ending…" : "End the lecture"}
  </button>
</p>

<style>
  ol {
    --gap: 1.5em;
    font-size: clamp(1rem, 1.5vw, 1.5rem);
  }
  .ask {
    display: grid;
    grid-template-columns: 1fr auto;
    gap: 1em;
  }
  .bar {
    height: 0.6em;
    overflow: hidden;
    border-radius: 0.3em;
    background: var(--line);
  }
  i {
    display: block;
    height: 100%;
    background: var(--alive);
  }
</style>
