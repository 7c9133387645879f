<script lang="ts">
  /**
   * Lists the errors in a scenario with links to their lines. For a valid scenario, it shows a summary and any notes.
   */
  import { noteSentence, plural } from "../run/phrasing";
  import type { Checker } from "./checker.svelte";
  import type { Draft } from "./draft.svelte";

  let { checker, draft, goTo }: { checker: Checker; draft: Draft; goTo: (line: number) => void } = $props();

  const result = $derived(checker.result);
  const isCurrent = $derived(checker.checkedText === draft.text);
</script>

<div class={["verdict small", { old: !isCurrent }]} aria-live="polite">
  {#if checker.failed}
    <p class="quiet">Not checked: {checker.failed}</p>
  {:else if result?.problems.length}
    <p class="wrong">{plural(result.problems.length, "problem")}</p>
    <ul>
      {#each result.problems as problem, i (i)}
        <li>
          {#if problem.line !== null}
            {const line = $derived(problem.line)}
            <button class="link" onclick={() => goTo(line)}>Line {line}</button>
          {/if}
          {problem.message}
        </li>
      {/each}
    </ul>
  {:else if result}
    <p class="quiet">
      No problems: {plural(result.peers, "peer")}, {plural(result.ticks, "tick")}, seed {result.seed}{draft.isEdited
        ? `, run ${result.run_id}`
        : ""}.
    </p>
    <ul class="notes">
      {#each result.notes as note (note)}<li>{noteSentence(note)}</li>{/each}
    </ul>
  {:else}
    <p class="quiet">Checking …</p>
  {/if}
</div>

<style>
  .verdict {
    min-height: 1.25rem;
    max-height: 9rem;
    overflow: auto;
  }
  .old {
    font-style: italic; /* An outdated result is in italics, because paler text would have too little contrast. */
  }
  .wrong {
    color: var(--failed);
    font-weight: 600;
  }
  li {
    padding: 0.125rem 0 0.125rem 0.5rem;
    border-left: 3px solid var(--failed);
    margin-bottom: 0.25rem;
    overflow-wrap: anywhere;
  }
  .notes li {
    border-color: var(--suspect);
  }
  .link {
    font-size: inherit;
  }
</style>
