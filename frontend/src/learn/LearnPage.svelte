<script lang="ts">
  /** The page that lists all lessons, exercises and drafts, with the user's progress. */
  import { onMount } from "svelte";
  import { link } from "../routing/router.svelte";
  import { readExercises, readLessons, ApiError } from "../run/api";
  import ChooseFiles from "../ui/ChooseFiles.svelte";
  import Header from "../ui/Header.svelte";
  import Icon from "../ui/Icon.svelte";
  import ErrorPanel from "../ui/ErrorPanel.svelte";
  import type { LessonInfo, Problem } from "../wire";
  import { openLesson } from "./customLessons";
  import { readDrafts } from "./lessonDraft.svelte";
  import { readProgress } from "./progress";

  const drafts = readDrafts();
  let lessons = $state.raw<LessonInfo[] | null>(null);
  let exercises = $state.raw<LessonInfo[]>([]);
  let problem = $state.raw<Problem | null>(null);

  async function load() {
    problem = null;
    try {
      const [watched, written] = await Promise.all([readLessons(), readExercises()]);
      lessons = watched;
      exercises = written.map((exercise) => ({ ...exercise, steps: exercise.steps.length }));
    } catch (error) {
      if (!(error instanceof ApiError)) throw error;
      problem = error.problem;
    }
  }

  const minutes = $derived((lessons ?? []).reduce((sum, lesson) => sum + lesson.minutes, 0));

  function describeProgress(lesson: LessonInfo): string {
    const progress = readProgress(lesson.name);
    if (!progress) return `${lesson.steps} steps`;
    return progress.done ? "done" : `at step ${progress.step + 1} of ${lesson.steps}`;
  }

  onMount(() => {
    document.title = "Learn · Ringscope";
    void load();
  });
</script>

{#snippet entry(lesson: LessonInfo, i: number)}
  {const state = $derived(describeProgress(lesson))}
  <li>
    <a class="box" {...link({ name: "learn", lesson: lesson.name })}>
      <span class={["number", { done: state === "done" }]}>
        {#if state === "done"}<Icon name="check" size={0.875} />{:else}{i + 1}{/if}
      </span>
      <span>
        <strong>{lesson.title}</strong><br />
        <span class="quiet">{lesson.summary}</span>
      </span>
      <span class="quiet small state">{lesson.minutes} min · {state}</span>
    </a>
  </li>
{/snippet}

<Header />
<main class="stack">
  <h1 class="headline">Learn by watching</h1>
  <p class="quiet intro">
    Each lesson shows a small run, explains it, and asks what will happen next. The simulator shows whether you are
    right. You can leave at any time, inject a fault, and come back.
  </p>
  {#if problem}
    <div class="notice bad"><ErrorPanel {problem} again={load} home={false} /></div>
  {:else if lessons}
    <p class="quiet small">
      {lessons.length} lessons, about {minutes} minutes in total. Each lesson uses ideas from the earlier lessons.
    </p>
  {:else}
    <p class="quiet small">Loading…</p>
  {/if}
  <ol class="stack">
    {#each lessons ?? [] as lesson, i (lesson.name)}
      {@render entry(lesson, i)}
    {:else}
      {#if !problem}{#each { length: 8 } as _, i (i)}<li class="skeleton" aria-hidden="true"></li>{/each}{/if}
    {/each}
  </ol>
  {#if exercises.length}
    <h2>Learn by writing</h2>
    <p class="quiet intro">Write a node in Python, in your own editor. Each step is checked whenever you save.</p>
    <ol class="stack">
      {#each exercises as exercise, i (exercise.name)}{@render entry(exercise, i)}{/each}
    </ol>
  {/if}
  <h2>Make your own</h2>
  <p class="quiet intro">
    Press <em>Edit</em> in any story or lesson: change its captions, add questions, and share the link.
  </p>
  {#if drafts.length}
    <ol class="stack" aria-label="Your drafts">
      {#each drafts as { link: lesson, source }, i (i)}
        <li>
          <a class="box" {...link({ name: "learn", lesson })}>
            <span class="number">{i + 1}</span><strong class="wrap">{source.title}</strong><span
              class="quiet small state"
            >
              draft in this browser
            </span>
          </a>
        </li>
      {/each}
    </ol>
  {/if}
  <div>
    <ChooseFiles
      text="Open a lesson"
      label="Choose a lesson's .toml file"
      accept=".toml,.txt"
      onchoose={([file]) => void openLesson(file!)}
    />
  </div>
</main>

<style>
  main {
    --gap: 0.75rem;
    max-width: 48rem;
    margin: 0 auto;
    padding: 3rem 1rem 4rem;
  }
  h2 {
    margin-top: 1.5rem;
    font-size: 1.25rem;
  }
  .intro {
    max-width: 40rem;
    font-size: 1rem;
  }
  ol {
    --gap: 0.5rem;
    margin-top: 0.5rem;
  }
  a {
    display: grid;
    grid-template-columns: 2rem 1fr auto;
    gap: 0.75rem;
    align-items: center;
    padding: 0.75rem 1rem;
    color: var(--text);
    text-decoration: none;
  }
  a:hover {
    border-color: var(--quiet);
    background: var(--sunk);
  }
  .number {
    display: grid;
    place-items: center;
    width: 2rem;
    height: 2rem;
    border-radius: 50%;
    background: var(--accent-soft);
    color: var(--accent);
    font-weight: 600;
  }
  .number.done {
    background: var(--alive-soft);
    color: var(--alive);
  }
  .skeleton {
    height: 4.25rem;
  }
  @media (max-width: 640px) {
    a {
      grid-template-columns: 2rem 1fr;
    }
    .state {
      grid-column: 2;
    }
  }
</style>
