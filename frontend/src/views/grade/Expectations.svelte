<script lang="ts">
  /** Lists the `EXPECT` lines of a scenario as of the cursor. A click on a row goes to its tick. */
  import {
    type ExpectationState,
    expectationsOf,
    expectationState,
    isOpen,
    tickOfExpectation,
    whyExpectation,
  } from "../../run/expectations";
  import type { Run } from "../../run/run.svelte";
  import Verdict, { type VerdictState } from "../../ui/Verdict.svelte";
  import WhyButton from "../../why/WhyButton.svelte";
  import type { Check } from "../../wire";

  let { run, compact }: { run: Run; compact: boolean } = $props();

  const STYLES: Readonly<Record<ExpectationState, { sign: VerdictState; word: string }>> = {
    pending: { sign: "pending", word: "pending" },
    running: { sign: "pending", word: "running" },
    passed: { sign: "passed", word: "passed" },
    failed: { sign: "failed", word: "failed" },
    undecided: { sign: "doubtful", word: "not decided" },
  };

  /** Go to the result of `check`, even if the cursor is before it. If the run has none yet, go to its start. */
  function goToTick(check: Check) {
    const newest = expectationsOf(run.lastGrade).find(({ id }) => id === check.id) ?? check;
    run.goAheadTo(tickOfExpectation(newest));
  }
</script>

<ul class={{ small: compact }} aria-label="Expectations">
  {#each expectationsOf(run.grade) as check (check.id)}
    <!-- A grade is only sent when it changes, so the tick of the snapshot says whether the check has started. -->
    {const state = $derived(expectationState(check, run.shown!.tick))}
    {const { sign, word } = $derived(STYLES[state])}
    {const { line, expected, seen } = $derived(check.expectation!)}
    {const tick = $derived(tickOfExpectation(check))}
    {const hasResult = $derived(!isOpen(check))}
    <li class={state} data-expectation={line} data-verdict={state}>
      <button class="bare check" title="Go to the tick of this expectation" onclick={() => goToTick(check)}>
        <Verdict state={sign} {word} />
        <code>{check.title}</code>
        <span class="evidence small quiet">
          <span>
            Line {line}, tick {tick}{#if state === "running" || state === "undecided"}<b aria-hidden="true">
                , {word}
              </b>{/if}.
          </span>
          {#if !compact || state !== "passed"}<span>Expected: {expected}.</span>{/if}
          {#if hasResult}<span>Seen: {seen}</span>{/if}
        </span>
      </button>
      <div class="ask">
        {#if hasResult}
          <WhyButton {run} question={whyExpectation(check)} about="line {line}" quiet={state === "passed"} />
        {/if}
      </div>
    </li>
  {/each}
</ul>

<style>
  li {
    display: grid;
    grid-template-columns: minmax(0, 1fr) auto;
    gap: 0.25rem;
    align-items: center;
    margin: 0 -0.5rem;
    padding-right: 0.5rem;
    border-top: 1px solid var(--line);
  }
  .check {
    display: grid;
    grid-template-columns: 1.25rem minmax(0, 1fr);
    gap: 0.125rem 0.375rem;
    padding: 0.25rem 0 0.25rem 0.5rem;
    border-radius: 0;
    font-size: inherit;
    line-height: 1.2;
    text-align: left;
    white-space: normal;
    overflow-wrap: anywhere;
  }
  code {
    padding: 0;
    background: none;
    white-space: normal;
  }
  .evidence {
    grid-column: 2;
  }
  /* The button has its place from the start, so that the text does not wrap again when the result arrives. */
  .ask {
    min-width: 3.25rem;
    text-align: right;
  }
  .ask :global(button) {
    min-height: 1.5rem;
    padding: 0 0.4375rem;
  }
  .running {
    background: var(--accent-soft);
    box-shadow: inset 3px 0 var(--accent);
  }
  .passed code {
    color: var(--alive);
  }
  .failed code {
    color: var(--failed);
    font-weight: 600;
  }
  :is(.failed, .undecided, .running) .evidence {
    color: var(--text);
  }
</style>
