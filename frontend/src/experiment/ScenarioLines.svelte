<script lang="ts">
  /** Lets the user edit the scenario of an experiment, for example to put a name such as `$loss` in place of a number. */
  import { type Checker, DEBOUNCE_MS } from "../editor/checker.svelte";
  import CodeField from "../editor/CodeField.svelte";
  import type { Draft } from "../editor/draft.svelte";
  import ProblemList from "../editor/ProblemList.svelte";

  let {
    draft,
    checker,
    isOpen,
    onedit,
  }: {
    draft: Draft;
    checker: Checker;
    isOpen: boolean;
    /** Called when the user has stopped typing. */
    onedit: () => void;
  } = $props();

  let codeField: CodeField | undefined = $state();
  /** An experiment gives values to the names, so they are no mistakes here. */
  const hasNames = $derived(!!checker.result?.names.length);
  const isCurrent = $derived(checker.checkedText === draft.text);
  const problems = $derived(isCurrent && !hasNames ? (checker.result?.problems ?? []) : []);

  $effect(() => {
    if (!isOpen || checker.checkedText === draft.text) return;
    const timer = setTimeout(onedit, DEBOUNCE_MS);
    return () => clearTimeout(timer);
  });
</script>

<details bind:open={isOpen}>
  <summary>Edit the scenario</summary>
  {#if isOpen}
    <div class="stack">
      <p class="quiet small">To vary any number, write a name in its place, as in <code>AT 100 DROP $loss</code>.</p>
      <div class="text">
        <CodeField bind:this={codeField} {draft} {problems} tick={null} label="Scenario as text" seek={() => {}} />
      </div>
      {#if !hasNames}<ProblemList {checker} {draft} goTo={(line) => codeField?.goTo(line)} />{/if}
    </div>
  {/if}
</details>

<style>
  details {
    min-width: 0;
  }
  .stack {
    --gap: 0.5rem;
    grid-template-columns: minmax(0, 1fr);
    margin-top: 0.5rem;
  }
  .text {
    height: 12rem;
  }
</style>
