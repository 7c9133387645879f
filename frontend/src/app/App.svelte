<script lang="ts">
  /** Shows the page of the current route, and accepts dropped files on all pages. */
  import { START } from "../routing/routes";
  import { link, router } from "../routing/router.svelte";
  import RejectedScenario from "../editor/RejectedScenario.svelte";
  import { droppedFiles, isLesson, isScenario } from "../grade/files";
  import UploadDialog from "../grade/UploadDialog.svelte";
  import { upload } from "../grade/upload.svelte";
  import { openLesson } from "../learn/customLessons";
  import { scenarioLoader } from "../run/scenarioLoader.svelte";
  import TokenDialog from "../run/TokenDialog.svelte";
  import { takeFocus } from "../ui/focus";
  import Header from "../ui/Header.svelte";
  import Toasts from "../ui/Toasts.svelte";
  import Lazy from "./Lazy.svelte";
  import StartPage from "./StartPage.svelte";

  const route = $derived(router.route);

  /** Number of routes so far. The first leaves the focus to the browser. */
  let opened = 0;
  const onshown = () => void (opened > 1 && takeFocus());
  $effect(() => {
    void route;
    opened++;
    onshown();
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
  <Lazy code={import("./RunPage.svelte")} {onshown}>{#snippet children(Page)}<Page {route} />{/snippet}</Lazy>
{:else if route?.name === "compare"}
  {#key `${route.a}/${route.b}`}
    <Lazy code={import("../compare/ComparePage.svelte")} {onshown}>{#snippet children(Page)}<Page route={route} />{/snippet}</Lazy>
  {/key}
{:else if route?.name === "experiment"}
  <Lazy code={import("../experiment/ExperimentPage.svelte")} {onshown}>{#snippet children(Page)}<Page {route} />{/snippet}</Lazy>
{:else if route?.name === "play"}
  {#key route.packed}
    <Lazy code={import("./SharedRunPage.svelte")} {onshown}>{#snippet children(Page)}<Page encoded={route.packed} />{/snippet}</Lazy>
  {/key}
{:else if route?.name === "learn" && route.lesson === null}
  <Lazy code={import("../learn/LearnPage.svelte")} {onshown}>{#snippet children(Page)}<Page />{/snippet}</Lazy>
{:else if route?.name === "learn"}
  {#key route.lesson}<Lazy code={import("../learn/LessonPage.svelte")} {onshown}>{#snippet children(Page)}<Page name={route.lesson!} />{/snippet}</Lazy>{/key}
{:else if route?.name === "grade"}
  <Lazy code={import("../grade/GradePage.svelte")} {onshown}>{#snippet children(Page)}<Page route={route} />{/snippet}</Lazy>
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
