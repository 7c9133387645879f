<script lang="ts">
  /** The three cards on the start page: Learn, Grade logs and Explore. */
  import { experimentRoute, gradeRoute, LESSONS } from "../routing/routes";
  import { link } from "../routing/router.svelte";
  import ChooseLogs from "../grade/ChooseLogs.svelte";
  import FindFailure from "../hunt/FindFailure.svelte";
  import { pausedLesson, readProgress } from "../learn/progress";
  import { readLessons } from "../run/api";
  import { withSetting } from "../run/confSettings";
  import { scenarioLoader } from "../run/scenarioLoader.svelte";
  import { servedFiles } from "../run/servedFiles.svelte";
  import type { LessonInfo, ScenarioInfo } from "../wire";

  let { scenarios }: { scenarios: readonly ScenarioInfo[] | null } = $props();

  const servedNode = $derived(servedFiles.own);
  const nodeScenario = $derived(scenarios?.find(({ name }) => name === servedNode?.name));

  /** The scenario that the Explore card offers. It has a partition in which both sides write. */
  const SCENARIO = "double-booking";

  let lessons = $state.raw<LessonInfo[]>([]);
  const paused = pausedLesson();
  const done = $derived(lessons.filter((lesson) => readProgress(lesson.name)?.done).length);
  const nextLesson = $derived(
    lessons.find((lesson) => lesson.name === paused?.lesson && !readProgress(lesson.name)?.done) ??
      lessons.find((lesson) => !readProgress(lesson.name)?.done) ??
      null,
  );

  // Errors are ignored, because the card then just links to the list of lessons.
  void readLessons().then(
    (found) => (lessons = found),
    () => {},
  );
</script>

<div class="entries">
  <section class="box" aria-labelledby="learn">
    <h2 id="learn"><a {...link(LESSONS)}>Learn</a></h2>
    <p class="quiet">
      Short lessons show a run, explain it, and ask what will happen next. Topics range from joining to network
      partitions.
    </p>
    <p class="row way">
      {#if nextLesson}
        <a class="button" {...link({ name: "learn", lesson: nextLesson.name })}>
          {readProgress(nextLesson.name) ? "Continue" : done ? "Next" : "Start"}: {nextLesson.title}
        </a>
      {:else}
        <a class="button" {...link(LESSONS)}>See the lessons</a>
      {/if}
      {#if done}<span class="quiet small">{done} of {lessons.length} done</span>{/if}
    </p>
  </section>
  <section class="box" aria-labelledby="grade-logs">
    <h2 id="grade-logs"><a {...link(gradeRoute(null))}>Grade logs</a></h2>
    <p class="quiet">
      Drop the <code>dbg.log</code> of any program here, or the logs of a whole class. Ringscope explains each lost point,
      and you can replay the log.
    </p>
    <div class="row way"><ChooseLogs /></div>
  </section>
  <section class="box" aria-labelledby="explore">
    <h2 id="explore"><a href="#scenarios">Explore</a></h2>
    <p class="quiet">
      Inject more than twenty kinds of faults, rewind, and branch at any tick. Or search for faults that break
      {servedNode?.source ?? "the store"}.
    </p>
    <p class="row way">
      {#if servedNode}
        {#if nodeScenario}
          <FindFailure name={servedNode.name} text={withSetting(nodeScenario.text, "NODE", servedNode.node!)} />
        {/if}
      {:else}
        <button disabled={scenarioLoader.busy} onclick={() => scenarioLoader.scenario(SCENARIO)}>
          Run “{SCENARIO}”
        </button>
        <FindFailure name="ten-peers" text={"MAX_NNB: 10\nTICKS: 200\n"} />
        <a class="button" {...link(experimentRoute())}>Experiment</a>
      {/if}
    </p>
  </section>
</div>

<style>
  .entries {
    display: grid;
    grid-template-columns: repeat(auto-fit, minmax(min(17rem, 100%), 1fr));
    gap: 1rem;
  }
  section {
    display: grid;
    grid-template-columns: minmax(0, 1fr);
    grid-row: span 3;
    grid-template-rows: subgrid;
    gap: 0.5rem;
    padding: 1.25rem;
    border-top: 3px solid var(--accent);
  }
  h2 {
    font-size: 1.25rem;
    font-weight: 650;
  }
  h2 a {
    color: var(--text);
    text-decoration: none;
  }
  h2 a:hover {
    text-decoration: underline;
  }
  .way {
    align-content: start;
    min-height: 2.25rem;
    margin-top: 0.25rem;
  }
  .button {
    display: inline-flex;
    align-items: center;
    min-height: 2rem;
    padding: 0.25rem 0.75rem;
    border: 1px solid var(--line-strong);
    border-radius: 0.375rem;
    color: var(--text);
    text-decoration: none;
  }
  .button:hover {
    border-color: var(--quiet);
    background: var(--sunk);
  }
</style>
