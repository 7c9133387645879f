<script lang="ts">
  /** The root component. It shows the page for the current route, and the dialogs and toasts that all pages share. */
  import type { Snippet } from "svelte";
  import { IS_SITE, runRoute, START } from "../routing/routes";
  import { link, router } from "../routing/router.svelte";
  import FaultyFile from "../editor/FaultyFile.svelte";
  import RejectedScenario from "../editor/RejectedScenario.svelte";
  import UploadDialog from "../grade/UploadDialog.svelte";
  import { notebookCell } from "../run/notebookCell.svelte";
  import { servedFiles } from "../run/servedFiles.svelte";
  import TokenDialog from "../run/TokenDialog.svelte";
  import { takeFocus } from "../ui/focus";
  import Header from "../ui/Header.svelte";
  import ToastList from "../ui/ToastList.svelte";
  import BuildProgress from "./BuildProgress.svelte";
  import FileDrop from "./FileDrop.svelte";
  import Lazy from "./Lazy.svelte";
  import StartPage from "./StartPage.svelte";

  /** If `page` is given, it is shown instead of the route's page. */
  let { page }: { page?: Snippet } = $props();

  const route = $derived(router.route);

  /** The number of routes opened so far. We move the keyboard focus after navigation, but not on the first page. */
  let opened = 0;
  const onshown = () => void (opened > 1 && takeFocus());
  $effect(() => {
    void route;
    opened++;
    onshown();
  });
</script>

{#if !IS_SITE}<BuildProgress />{/if}
<!-- A frame has no back button. -->
{#if notebookCell?.current && route?.name !== "run"}
  <p class="banner small"><a {...link(runRoute(notebookCell.current))}>Back to the run of this cell</a></p>
{/if}
{#if page}
  {@render page()}
{:else if route?.name === "start"}
  <StartPage />
{:else if route?.name === "course"}
  <!-- If the URL names no node, this page grades the served code, and does so again whenever that is saved. -->
  {#await servedFiles.followIfAny() then}
    {const node = $derived(route.node ?? servedFiles.own?.node ?? undefined)}
    {#key node}<Lazy code={import("./CoursePage.svelte")} {onshown}>
        {#snippet children(Page)}<Page {node} />{/snippet}
      </Lazy>{/key}
  {/await}
{:else if route?.name === "suite"}
  <Lazy code={import("./SuitePage.svelte")} {onshown}>{#snippet children(Page)}<Page job={route.job} />{/snippet}</Lazy>
{:else if route?.name === "run"}
  <Lazy code={import("./RunPage.svelte")} {onshown}>{#snippet children(Page)}<Page {route} />{/snippet}</Lazy>
{:else if route?.name === "compare"}
  {#key `${route.a}/${route.b}`}
    <Lazy code={import("../compare/ComparePage.svelte")} {onshown}>
      {#snippet children(Page)}<Page {route} />{/snippet}
    </Lazy>
  {/key}
{:else if route?.name === "experiment"}
  {#key route}
    <Lazy code={import("../experiment/ExperimentPage.svelte")} {onshown}>
      {#snippet children(Page)}<Page {route} />{/snippet}
    </Lazy>
  {/key}
{:else if route?.name === "play"}
  {#key route.packed}
    <Lazy code={import("./SharedRunPage.svelte")} {onshown}>
      {#snippet children(Page)}<Page encoded={route.packed} />{/snippet}
    </Lazy>
  {/key}
{:else if route?.name === "learn" && route.lesson === null}
  <Lazy code={import("../learn/LearnPage.svelte")} {onshown}>{#snippet children(Page)}<Page />{/snippet}</Lazy>
{:else if route?.name === "learn"}
  {#key route.lesson}<Lazy code={import("../learn/LessonPage.svelte")} {onshown}>
      {#snippet children(Page)}<Page name={route.lesson!} />{/snippet}
    </Lazy>{/key}
{:else if route?.name === "grade"}
  <Lazy code={import("../grade/GradePage.svelte")} {onshown}>{#snippet children(Page)}<Page {route} />{/snippet}</Lazy>
{:else}
  <Header />
  <main class="message">
    <h1>Page not found</h1>
    <p><a {...link(START)}>Choose a scenario or a run</a></p>
  </main>
{/if}
<FileDrop />
<FaultyFile />
<UploadDialog />
<RejectedScenario />
<TokenDialog />
<ToastList />
