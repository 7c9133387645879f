<script lang="ts">
  /** Shows the page of the current route, and accepts dropped files on all pages. */
  import { START } from "../routing/routes";
  import { link, router } from "../routing/router.svelte";
  import RejectedScenario from "../editor/RejectedScenario.svelte";
  import { droppedFiles, isLesson, isScenario } from "../grade/files";
  import GradePage from "../grade/GradePage.svelte";
  import UploadDialog from "../grade/UploadDialog.svelte";
  import { upload } from "../grade/upload.svelte";
  import BackToLesson from "../learn/BackToLesson.svelte";
  import LearnPage from "../learn/LearnPage.svelte";
  import LessonPage from "../learn/LessonPage.svelte";
  import { openLesson } from "../learn/customLessons";
  import EditableStory from "../learn/EditableStory.svelte";
  import { scenarioLoader } from "../run/scenarioLoader.svelte";
  import TokenDialog from "../run/TokenDialog.svelte";
  import { takeFocus } from "../ui/focus";
  import Header from "../ui/Header.svelte";
  import Toasts from "../ui/Toasts.svelte";
  import Dashboard from "../workbench/Dashboard.svelte";
  import FollowFile from "../workbench/FollowFile.svelte";
  import StartPage from "./StartPage.svelte";

  const route = $derived(router.route);

  let opened = false;
  $effect(() => {
    void route;
    if (opened) void takeFocus();
    opened = true;
  });

  // --- dropped files ---

  let isDragging = $state(false);
  const hasFile = (event: DragEvent) => event.dataTransfer?.types.includes("Files") ?? false;

  function drag(event: DragEvent) {
    if (!hasFile(event)) return;
    event.preventDefault();
    isDragging = true;
  }

  async function drop(event: DragEvent) {
    if (!hasFile(event)) return;
    event.preventDefault();
    isDragging = false;
    const dropped = droppedFiles(event.dataTransfer!);
    const files = await dropped.catch(() => []); // the upload reports the error
    if (isScenario(files)) void scenarioLoader.file(files[0]!.file);
    else if (isLesson(files)) void openLesson(files[0]!.file);
    else void upload.start(dropped);
  }
</script>

<svelte:window ondragover={drag} ondragleave={(event) => event.relatedTarget === null && (isDragging = false)} ondrop={drop} />
{#if route?.name === "start"}
  <StartPage />
{:else if route?.name === "run"}
  {#key route.run}
    <Dashboard route={route}>
      {#snippet banner(run)}<BackToLesson {run} /><FollowFile {run} />{/snippet}
      {#snippet story(run)}<FollowFile {run} /><EditableStory {run} />{/snippet}
    </Dashboard>
  {/key}
{:else if route?.name === "compare"}
  {#key `${route.a}/${route.b}`}
    {#await import("../compare/ComparePage.svelte") then { default: ComparePage }}<ComparePage route={route} />{/await}
  {/key}
{:else if route?.name === "experiment"}
  {#await import("../experiment/ExperimentPage.svelte") then { default: ExperimentPage }}<ExperimentPage {route} />{/await}
{:else if route?.name === "play"}
  {#key route.packed}
    {#await import("./SharedRunPage.svelte") then { default: SharedRunPage }}<SharedRunPage encoded={route.packed} />{/await}
  {/key}
{:else if route?.name === "learn" && route.lesson === null}
  <LearnPage />
{:else if route?.name === "learn"}
  {#key route.lesson}<LessonPage name={route.lesson!} />{/key}
{:else if route?.name === "grade"}
  <GradePage route={route} />
{:else}
  <Header />
  <main class="message">
    <h1>Page not found</h1>
    <p><a {...link(START)}>Choose a scenario or a run</a></p>
  </main>
{/if}
{#if isDragging}
  <div class="veil" aria-hidden="true"><p>Drop a <code>.conf</code> to run it, a <code>.toml</code> to open a lesson, or logs, a folder or a zip to grade them</p></div>
{/if}
<UploadDialog />
<RejectedScenario />
<TokenDialog />
<Toasts />

<style>
  .veil {
    position: fixed;
    inset: 0;
    z-index: 50;
    display: grid;
    place-items: center;
    border: 3px dashed var(--accent);
    background: color-mix(in srgb, var(--surface) 86%, transparent);
    padding: 2rem;
    font-size: 1.25rem;
    font-weight: 600;
    text-align: center;
    pointer-events: none;
  }
</style>
