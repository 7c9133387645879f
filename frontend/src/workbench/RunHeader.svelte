<script lang="ts">
  /** The header of a run's page. It shows the scenario, the code that the peers run, and the run's state. */
  import FindFailure from "../hunt/FindFailure.svelte";
  import { nodeOnPage } from "../run/nodeOnPage.svelte";
  import type { Run } from "../run/run.svelte";
  import { servedFiles } from "../run/servedFiles.svelte";
  import { fileOpener } from "../run/userFiles";
  import ChooseFiles from "../ui/ChooseFiles.svelte";
  import { takeFocus } from "../ui/focus";
  import Header from "../ui/Header.svelte";
  import Icon from "../ui/Icon.svelte";
  import GradeNode from "./GradeNode.svelte";
  import OlderRules from "./OlderRules.svelte";
  import SaveAsTest from "./SaveAsTest.svelte";
  import Share from "./Share.svelte";

  let { run }: { run: Run } = $props();
  /** Scenes are numbered from 1. This value opens the story at the scene of the current tick. */
  const SCENE_AT_CURSOR = 0;
  const info = $derived(run.info);
  const isOffline = $derived(run.source.offline);
  const isOwn = $derived(servedFiles.isOwn(info));
  const code = $derived.by(() => {
    if (run.isReplay) return "the program that wrote this log";
    if (info?.subject?.kind === "example") return `example ${run.node!.title}`;
    if (run.node) return `${isOwn ? "your " : ""}${run.node.title}`;
    return info?.store === "SOUND" ? "built-in store" : `built-in store with bug ${info?.store}`;
  });
  const isOpen = $derived(run.focus.panel === "scenario");
  /** The CSS class and the label for the state of the run or its connection. */
  const [state, stateLabel] = $derived.by(() => {
    if (isOffline) return ["saved", "saved"];
    if (run.model.link === "live") return [info?.state ?? "", run.isReplay ? "replay" : (info?.state ?? "")];
    return run.model.link === "lost" ? ["lost", "no connection"] : ["connecting", "connecting"];
  });

  function openStory() {
    run.focus.story = SCENE_AT_CURSOR;
    void takeFocus();
  }
</script>

{#snippet ownTools(layout: "wide" | "narrow")}
  <!-- These buttons are hidden while the node's editor or the scenario panel is open, since those have them too. -->
  {#if info && isOwn && !isOpen && !nodeOnPage.editing}<div class="own {layout}">
      <GradeNode {run} /><FindFailure name={info.name} text={info.scenario} />
    </div>{/if}
{/snippet}

<Header home={!isOffline}>
  <div class="facts-of-run">
    {#if info}
      <div class="what">
        <button
          class="bare name"
          aria-expanded={isOpen}
          aria-label="{run.isReplay ? 'Log' : 'Scenario'}: {info.name}"
          title={run.isReplay ? "About this log" : "Read and edit the scenario, or start another"}
          onclick={() => Object.assign(run.focus, { panel: isOpen ? null : "scenario", why: null })}
        >
          <strong class="one-line">{info.name}</strong><Icon name="down" size={0.75} />
        </button>
        <span class="quiet small one-line" data-code title="The peers run {info.subject?.text ?? code}">
          {code}{#if !run.isReplay && !nodeOnPage.editing}<span class="seed">, seed {info.seed}</span>{/if}
        </span>
      </div>
      {#if !(state === "finished" && run.inPast && !run.isReplay)}<span class="pill small {state}">
          {stateLabel}
        </span>{/if}
      {#if !isOffline}<OlderRules {info} />{/if}
      {#if info.label && !info.of_lesson}<span class="quiet one-line label" title={info.label}>
          {info.label}
        </span>{/if}
    {:else}
      <span class="quiet">{stateLabel}…</span>
    {/if}
  </div>
  {#snippet tools()}
    {@render ownTools("wide")}
    {#if !isOffline && !nodeOnPage.editing}<div class={["load", { optional: isOwn }]}>
        <ChooseFiles text="Load a .conf" label="Choose a file" many bare onchoose={fileOpener.open} />
      </div>{/if}
    {#if info?.injected.length && !isOffline && !nodeOnPage.editing}<div class={["test", { crowded: isOwn }]}>
        <SaveAsTest {run} bare />
      </div>{/if}
    {#if info}<button class="bare story" title="Show the run as a story, starting at this tick" onclick={openStory}>
        Story
      </button>{/if}
    {#if info && !isOffline}<Share {run} />{/if}
  {/snippet}
</Header>
<aside class="below" aria-label="Tools for your node">{@render ownTools("narrow")}</aside>

<style>
  .facts-of-run {
    display: flex;
    flex: 1;
    gap: 0.5rem;
    align-items: center;
    min-width: 0;
  }
  .what {
    display: flex;
    gap: 0 0.5rem;
    align-items: center;
    min-width: 0;
  }
  .what > span {
    flex-shrink: 100000;
  }
  .name {
    min-width: 0;
    max-width: 100%;
    border-color: var(--line);
  }
  .load,
  .test {
    display: flex;
  }
  .own {
    display: flex;
    gap: 0.25rem;
  }
  button,
  .own > :global(button) {
    padding: 0.25rem 0.5rem;
  }
  /* Hide only the buttons. Hiding their parent would also hide an open dialog, which would still block the page. */
  @container page (width > 52rem) {
    .below:not(:has(:global(dialog))),
    .narrow > :global(button) {
      display: none;
    }
  }
  .below:not(:has(.own)) {
    display: none;
  }
  @container page (max-width: 52rem) {
    .wide {
      display: contents;
    }
    .wide > :global(button) {
      display: none;
    }
    .below {
      padding: 0.25rem 0.5rem;
      border-bottom: 1px solid var(--line);
      background: var(--surface);
    }
  }
  /* The buttons for the user's node need this space. The scenario panel also has a button to load files. */
  @container page (52rem < width < 68rem) {
    .optional {
      display: none;
    }
  }
  /* The Share dialog also has this button. */
  @container page (width < 56rem) {
    .test {
      display: none;
    }
  }
  @container page (width < 76rem) {
    .crowded {
      display: none;
    }
  }
  .label {
    flex: 1;
  }
  .story {
    color: var(--accent);
    font-weight: 600;
  }
  .pill {
    padding: 0.0625rem 0.5rem;
  }
  .broken,
  .lost {
    background: var(--failed-soft);
    color: var(--failed);
  }
  @media (max-width: 760px) {
    .what {
      flex-direction: column;
      align-items: start;
      line-height: 1.2;
    }
    .what > span {
      max-width: 100%;
    }
    .name {
      min-height: 1.5rem;
      padding: 0;
      border: 0;
    }
    /* The scenario panel also has a button to load files. */
    .load,
    .seed {
      display: none;
    }
  }
  @media (max-width: 480px) {
    /* The playback controls show these states, too. */
    .pill:not(.lost, .broken),
    .label {
      display: none;
    }
  }
</style>
