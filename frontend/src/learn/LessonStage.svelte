<script lang="ts">
  /** Plays a lesson in one of its runs, and saves the learner's progress. */
  import { onDestroy, untrack } from "svelte";
  import FindFailure from "../hunt/FindFailure.svelte";
  import { link, router } from "../routing/router.svelte";
  import { LESSONS, type RunRoute } from "../routing/routes";
  import { followBranches } from "../run/followBranches";
  import { openRun } from "../run/socketSource";
  import { hasFailed, OUTCOME_WORDS } from "../run/operations";
  import { whyOperation } from "../run/questions";
  import WhyButton from "../why/WhyButton.svelte";
  import type { Finding, Highlight, Lesson, LessonInfo, LessonStep } from "../wire";
  import EditableStory from "./EditableStory.svelte";
  import { readProgress, savePausedLesson, saveProgress } from "./progress";
  import { highlightsOf, selectKeyOf } from "./scene";
  import { StoryPlayer } from "./storyPlayer.svelte";

  let {
    id,
    lesson,
    nextLesson,
    onfound,
    oncompare,
    onrunchange,
  }: {
    /** The id of the lesson's run, or of the run with the failure that was found in the current step. */
    id: string;
    lesson: Lesson;
    nextLesson: LessonInfo | null;
    /** Called when the learner opens a failure that the search has found. */
    onfound: (finding: Finding, moment: RunRoute) => void;
    /** Called to compare the failing run with a run of the correct store. */
    oncompare: (tick: number) => void;
    /** Called when the new step belongs to another run. */
    onrunchange: () => void;
  } = $props();

  const EVIDENCE: readonly Highlight[] = [
    { kind: "panel", what: "properties" },
    { kind: "panel", what: "operations" },
  ];
  const { name, title, steps } = untrack(() => lesson);
  const run = untrack(() => openRun(id, null));
  const progress = readProgress(name)!;
  const found = run.id === progress.run ? undefined : progress.found[progress.step];

  /** Adapt a step to this run. A failure search step hides its question until a failure has been found. */
  function adaptToRun(step: LessonStep): LessonStep {
    if (found) return { ...step, tick: found.tick!, highlights: EVIDENCE };
    return step.hunt ? { ...step, question: null } : step;
  }

  const player = untrack(() => new StoryPlayer(run, { ...lesson, steps: steps.map(adaptToRun) }));
  const step = $derived(player.step!);
  const failed = $derived(
    run.operations.find((op) => hasFailed(op) && highlightsOf(step, "operation").includes(String(op.transaction))),
  );
  player.answers = progress.answers;
  run.focus.story = progress.step + 1;
  followBranches(run);
  savePausedLesson({ lesson: name, title, run: run.id });
  onDestroy(() => run.close());

  $effect(() => {
    if (run.focus.story === null) return untrack(() => router.go(run.routeAt(run.model.pastTick)));
    const { index, answers, last, draft } = player;
    const saved = readProgress(name) ?? progress;
    if (!draft) saveProgress(name, { ...saved, step: index, answers, done: saved.done || last });
    if ((saved.found[index]?.run ?? progress.run) !== run.id) untrack(onrunchange);
    else focusOn(player.pictured!);
  });

  /** Select the peer or key that the step highlights, and switch to its view. */
  function focusOn(step: LessonStep) {
    if (found) return void Object.assign(run.focus, { selection: found.selection, tab: found.tab });
    const [peer] = highlightsOf(step, "peer");
    if (peer && highlightsOf(step, "panel").includes("selected")) untrack(() => run.selectPeer(Number(peer)));
    else selectKeyOf(step, run);
    Object.assign(run.focus, {
      tab: highlightsOf(step, "view")[0] ?? null,
      observer: Number(highlightsOf(step, "observer")[0]) || null,
      why: null,
    });
  }

  function repeat() {
    player.answers = {};
    player.go(0);
  }
</script>

<EditableStory {run} {lesson} {player}>
  <div class="row tasks">
    {#if step.hunt && !player.asking}
      <FindFailure name={title} text={step.hunt} again={found !== undefined} {onfound} />
    {:else if found && player.revealed}
      <button onclick={() => oncompare(step.tick)}>Compare with the correct store</button>
    {:else if failed && !player.asking && lesson.form !== "story"}
      <WhyButton {run} question={whyOperation(failed.transaction)} text={OUTCOME_WORDS[failed.outcome!].question} />
    {/if}
    {#if player.isOver && !player.presenting}<button class="link" onclick={repeat}>Repeat the lesson</button>{/if}
  </div>
  {#snippet onward()}
    {#if nextLesson}
      <a title={nextLesson.title} {...link({ name: "learn", lesson: nextLesson.name })}>Next lesson</a>
    {:else}
      <a {...link(LESSONS)}>All lessons</a>
    {/if}
  {/snippet}
</EditableStory>

<style>
  .tasks > :global(button) {
    margin-top: 1em;
  }
  .tasks > :global(button:not(.link)) {
    padding: 0.5em 1.1em;
    border-color: var(--accent);
    border-radius: 2em;
    font-size: 1.15em;
    font-weight: 600;
  }
</style>
