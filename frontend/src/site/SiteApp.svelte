<script lang="ts">
  /** The root of the static site: the usual pages, with the engine's status above and the node editor beside them. */
  import { MediaQuery } from "svelte/reactivity";
  import App from "../app/App.svelte";
  import { router } from "../routing/router.svelte";
  import { ROOT } from "../routing/routes";
  import { fetchResponse } from "../run/api";
  import { nodeOnPage } from "../run/nodeOnPage.svelte";
  import { download } from "../ui/download";
  import Tabs from "../ui/Tabs.svelte";
  import { showToast } from "../ui/toasts.svelte";
  import { drafts, writeDraft } from "./drafts.svelte";
  import { engine } from "./engine.svelte";
  import EngineStatus from "./EngineStatus.svelte";
  import LinkedCode from "./LinkedCode.svelte";
  import { ACCEPTED_LINK, leaveLink } from "./linkSession";
  import NodeEditor from "./NodeEditor.svelte";
  import { startData } from "./siteFiles";
  import WritePage from "./WritePage.svelte";

  const { route } = $derived(router);
  const { run, exercise } = $derived(nodeOnPage);
  /**
   * The name of the current page's node. It is kept while a run loads, so the editor keeps its caret and undo history.
   */
  let node: string | null = $state(null);
  let hidden: string | null = $state(null);
  let above = $state(0);
  const draft = $derived(node !== null && drafts.has(node) && (run?.focus.story ?? null) === null ? node : null);
  const hasEditor = $derived(draft !== null && draft !== hidden);
  /** On a narrow screen, the editor and the page do not fit side by side, so each gets a tab. */
  const narrow = new MediaQuery("max-width: 1180px");
  const hasTabs = $derived(hasEditor && narrow.current);
  let tab: "code" | "page" = $state("page");
  const pageTitle = $derived(exercise ? "Task and run" : route?.name === "course" ? "Grade" : "Run");

  $effect(() => {
    if (route?.name === "write") node = route.node;
    else if (route?.name === "course") node = route.node?.split("@")[0] ?? null;
    else if (route?.name !== "run" && route?.name !== "play") node = exercise;
    else if (run?.info) node = run.node?.name ?? null;
  });
  $effect(() => void (tab = route?.name === "write" ? "code" : "page"));
  $effect(() => void (nodeOnPage.editing = hasEditor && (!hasTabs || tab === "code") ? draft : null));
  $effect(() => {
    const name = exercise;
    if (name) void startData.then(({ skeletons }) => drafts.has(name) || writeDraft(name, skeletons[name] ?? ""));
  });
  // Register the service worker only after the engine's large files have loaded, so that they are not fetched twice.
  $effect(() => {
    if (engine.state === "starting") navigator.serviceWorker?.register(`${ROOT}/service-worker.js`).catch(console.warn);
  });

  /** Turn a click on an `/api/` link into a download. Opening the engine's file would give it the site's privileges. */
  async function followFile(event: MouseEvent) {
    const anchor = (event.target as Element).closest<HTMLAnchorElement>("a[href]");
    const address = anchor?.getAttribute("href") ?? "";
    if (!anchor || !address.startsWith(`${ROOT}/api/`)) return;
    event.preventDefault();
    const name = anchor.download || anchor.pathname.split("/").at(-1)!;
    anchor.style.cursor = "progress";
    try {
      const answer = await fetchResponse(address.slice(`${ROOT}/api`.length));
      download(name, new Blob([await answer.arrayBuffer()], { type: "application/octet-stream" }));
    } catch (error) {
      showToast((error as Error).message, `${name} was not saved`, "bad");
    }
    anchor.style.cursor = "";
  }
</script>

{#snippet page()}
  {#if route?.name === "write"}
    <WritePage node={route.node} />
  {:else if route?.name === "play"}
    {#key route.packed}<LinkedCode packed={route.packed} />{/key}
  {/if}
{/snippet}

<svelte:window onclickcapture={followFile} />
<section aria-label="Engine" data-engine={engine.state} bind:clientHeight={above}>
  {#if ACCEPTED_LINK !== null}
    <p class="banner small">
      <span>
        <strong>This tab runs code from a link</strong>, in a sandbox without network access. Nothing here is kept after
        you close the tab.
      </span>
      <button class="link" onclick={leaveLink}>Back to your own work</button>
    </p>
  {/if}
  <EngineStatus />
  {#if draft && draft === hidden}<p class="banner small">
      <button class="link" onclick={() => (hidden = null)}>Edit {draft}.py</button>
    </p>{/if}
  {#if hasTabs}
    <div class="tabs">
      <Tabs
        label="Code or page"
        panel="site"
        tabs={[
          ["code", `${draft}.py`],
          ["page", pageTitle],
        ]}
        chosen={tab}
        onchoose={(name) => (tab = name)}
      />
    </div>
  {/if}
</section>
<div
  id="site"
  class={{ split: hasEditor }}
  role={hasTabs ? "tabpanel" : null}
  aria-labelledby={hasTabs ? `site-${tab}` : null}
  style:--screen="calc(100dvh - {above}px)"
>
  {#if draft && hasEditor}
    <div class="editor" hidden={hasTabs && tab !== "code"}>
      {#key draft}<NodeEditor name={draft} onhide={() => (hidden = draft)} onplay={() => (tab = "page")} />{/key}
    </div>
  {/if}
  <div class="pages" hidden={hasTabs && tab !== "page"}>
    <App page={route?.name === "write" || route?.name === "play" ? page : undefined} />
  </div>
</div>

<style>
  .editor {
    height: var(--screen);
  }
  section:has(.tabs) {
    position: sticky;
    top: 0;
    z-index: 50;
  }
  .tabs {
    padding: 0.25rem 0.5rem;
    border-bottom: 1px solid var(--line);
    background: var(--surface);
  }
  .tabs :global([role="tab"]) {
    flex: 1 1 0;
  }
  @media (min-width: 761px) {
    .pages > :global(:is(.page, .story)) {
      height: var(--screen);
    }
  }
  @media (min-width: 1181px) {
    .split {
      display: grid;
      grid-template-columns: min(38%, 52rem) minmax(0, 1fr);
    }
    .editor {
      position: sticky;
      top: 0;
    }
  }
</style>
