<script lang="ts">
  /** The page of a lesson. It opens one run for the lesson, and another for each failure that the learner finds. */
  import { untrack } from "svelte";
  import { LESSONS, type RunRoute } from "../routing/routes";
  import { link, router } from "../routing/router.svelte";
  import { readExercises, readLessons, readRun, ApiError, startRun } from "../run/api";
  import Header from "../ui/Header.svelte";
  import ErrorPanel from "../ui/ErrorPanel.svelte";
  import type { Exercise, Finding, Lesson, LessonInfo, Problem, RunInfo } from "../wire";
  import { loadLesson } from "./customLessons";
  import LessonStage from "./LessonStage.svelte";
  import { saveProgress, readProgress } from "./progress";

  const props: { name: string } = $props();
  /** The name is read only once, because the route may change while the lesson is loading. */
  const name = untrack(() => props.name);

  let lesson = $state.raw<Lesson | null>(null);
  let exercise = $state.raw<Exercise | null>(null);
  let nextLesson = $state.raw<LessonInfo | null>(null);
  let run = $state.raw<RunInfo | null>(null);
  let problem = $state.raw<Problem | null>(null);

  async function load() {
    problem = null;
    try {
      exercise = (await readExercises()).find((entry) => entry.name === name) ?? null;
      if (exercise) return;
      const [found, all] = await Promise.all([loadLesson(name), readLessons()]);
      await open(found);
      const at = all.findIndex((info) => info.name === name);
      nextLesson = (at >= 0 && all[at + 1]) || null;
      lesson = { ...found, name };
      document.title = `${found.title} · Ringscope`;
    } catch (error) {
      if (!(error instanceof ApiError)) throw error;
      problem = error.problem;
    }
  }

  /** Open the run of the current step. */
  async function open(of: Lesson) {
    run = (await readFindingRun()) ?? (await resume(of)) ?? (await begin(of));
  }

  /** Return the run of the failure that the learner found in this step, or null if the server has none. */
  async function readFindingRun(): Promise<RunInfo | null> {
    const progress = readProgress(name);
    const found = progress?.found[progress.step];
    if (!found) return null;
    return readRun(found.run).catch(() => {
      const { [progress.step]: _, ...others } = progress.found;
      saveProgress(name, { ...progress, found: others });
      return null;
    });
  }

  /** Start another run from the scenario `text`, paused at `tick`, and pass it to `open`. `what` ends its label. */
  async function startExtraRun(what: string, text: string, tick: number, open: (run: RunInfo) => void) {
    try {
      const label = `Lesson: ${lesson!.title}, ${what}`;
      open(await startRun({ text, name: run!.name, label, of_lesson: true, tick, paused: true }));
    } catch (error) {
      if (!(error instanceof ApiError)) throw error;
      problem = error.problem;
    }
  }

  /** Open a failure that the search has found in this step, and save it in the learner's progress. */
  const openFinding = ({ conf }: Finding, moment: RunRoute) =>
    startExtraRun("failure", conf, moment.tick!, (started) => {
      const progress = readProgress(name)!;
      const found = { ...progress.found, [progress.step]: { ...moment, run: started.id } };
      saveProgress(name, { ...progress, found });
      run = started;
    });

  /** Compare the failing run with the same scenario on the correct store. */
  function compare(at: number) {
    const { id, conf, tick } = run!;
    const correctConf = conf.replace(/^STORE:.*\n/m, "");
    void startExtraRun("correct store", correctConf, tick, (other) =>
      router.go({ name: "compare", a: id, b: other.id, tick: at }),
    );
  }

  /** Return the run of an earlier visit, if the server still has it and the lesson is unchanged. */
  async function resume(found: Lesson): Promise<RunInfo | null> {
    const progress = readProgress(name);
    const info = progress && (await readRun(progress.run).catch(() => null));
    return info && info.conf === found.conf && !info.actions.length ? info : null;
  }

  async function begin(found: Lesson): Promise<RunInfo> {
    const progress = readProgress(name);
    const step = Math.min(progress?.step ?? 0, found.steps.length - 1);
    const started = await startRun({
      text: found.conf,
      name: found.name,
      label: `Lesson: ${found.title}`,
      of_lesson: true,
      tick: found.steps[step]!.tick,
      paused: true,
    });
    saveProgress(name, { found: {}, answers: {}, done: false, ...progress, run: started.id, step });
    return started;
  }

  untrack(() => void load());
</script>

{#if exercise}
  {#await import("./ExercisePage.svelte") then { default: ExercisePage }}<ExercisePage {exercise} />{/await}
{:else if lesson && run && !problem}
  {#key run.id}
    <LessonStage
      id={run.id}
      {lesson}
      {nextLesson}
      onfound={openFinding}
      oncompare={compare}
      onrunchange={() => open(lesson!)}
    />
  {/key}
{:else}
  <Header />
  <main class="message">
    {#if problem}
      <ErrorPanel {problem} again={load} home={false} />
      <p><a {...link(LESSONS)}>All lessons</a></p>
    {:else}
      <p class="quiet" role="status">Loading the lesson…</p>
    {/if}
  </main>
{/if}
