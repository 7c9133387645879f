<script lang="ts">
  /** A scenario editor with the list of errors in the text, and buttons to run, save and download the scenario. */
  import { MAX_LINK_LENGTH, encodeLink } from "../routing/shareLink";
  import { follow, router } from "../routing/router.svelte";
  import { experimentWithText, lastTickOf, formatUrl } from "../routing/routes";
  import { nodeOnPage } from "../run/nodeOnPage.svelte";
  import { onDestroy, tick as settled } from "svelte";
  import { freeName, readScenarios, ApiError, storeScenario } from "../run/api";
  import FindFailure from "../hunt/FindFailure.svelte";
  import { copy, showToast } from "../ui/toasts.svelte";
  import Icon from "../ui/Icon.svelte";
  import { scenarioLoader } from "../run/scenarioLoader.svelte";
  import { download } from "../ui/download";
  import type { Run } from "../run/run.svelte";
  import { plural } from "../run/phrasing";
  import type { ScenarioInfo } from "../wire";
  import { Checker } from "./checker.svelte";
  import { type Draft, saveEdits } from "./draft.svelte";
  import { findDivergence } from "./confLines";
  import CodeField from "./CodeField.svelte";
  import NodeSettings from "./NodeSettings.svelte";
  import ProblemList from "./ProblemList.svelte";

  let {
    draft,
    run = null,
    wide = false,
    isKept = true,
  }: {
    draft: Draft;
    run?: Run | null;
    wide?: boolean;
    /** Whether the edits are saved in the browser, so that they survive a reload. */
    isKept?: boolean;
  } = $props();
  const id = $props.id();
  /** Maximum length of a branch's label. */
  const MAX_LABEL_LENGTH = 80;

  const checker = new Checker();
  onDestroy(() => checker.close());
  let codeField: CodeField | undefined = $state();
  let saving = $state(false);
  let name = $state("");
  let field: HTMLInputElement | undefined = $state();

  $effect(() => checker.check(draft.name, draft.text));
  $effect(() => {
    if (isKept) saveEdits(run?.id ?? "new", draft.edits);
  });

  const tick = $derived(run?.cursor ?? null);
  const problems = $derived(checker.checkedText === draft.text ? (checker.result?.problems ?? []) : []);

  const experiment = $derived(experimentWithText(draft.name, draft.text));

  function openExperiment() {
    router.go(experiment);
    scenarioLoader.faulty = scenarioLoader.rejected = null;
  }

  /** The first action that the edits change. Null if there is no run or no change, or if a setting was changed. */
  const divergence = $derived(run && findDivergence(draft.runText, draft.text));

  /**
   * Start the edited scenario. If only actions were changed, it starts as a branch of the current run.
   *
   * @param to The number of the snapshot at which the new run pauses. If omitted, the run keeps playing.
   */
  function start(to?: number) {
    const pauseOptions = to === undefined ? {} : { tick: to, paused: true };
    if (!run || !divergence) return scenarioLoader.text(draft.name, draft.text, pauseOptions);
    const forked_at = Math.min(divergence.tick, run.end);
    const branch = { parent: run.id, forked_at, label: divergence.what.slice(0, MAX_LABEL_LENGTH), speed: run.speed };
    return scenarioLoader.text(draft.name, draft.text, { tick: forked_at, ...branch, ...pauseOptions }, run.onBranch);
  }

  /** Open the save form with an unused name filled in, or close the form if it is open. */
  async function openSaveForm() {
    if (saving) {
      saving = false;
      return;
    }
    const taken = new Set((await readScenarios().catch(() => [])).map(({ name }) => name));
    name = freeName(draft.name, taken);
    saving = true;
    await settled();
    field?.focus();
    field?.select();
  }

  async function save(event: SubmitEvent) {
    event.preventDefault();
    try {
      const stored = await storeScenario(name.trim(), draft.text);
      saving = false;
      draft.name = stored.name;
      const link = await linkTo(stored);
      const share =
        link.length > MAX_LINK_LENGTH ? null : { name: "Copy a link to share it", run: () => void copy(link, "link") };
      showToast(`${stored.name}.conf is in the list of scenarios`, "Saved", "good", share);
    } catch (error) {
      if (!(error instanceof ApiError)) throw error;
      showToast(error.problem.detail || error.problem.title, "Not saved", "bad");
    }
  }

  /** Return a link that contains the scenario. */
  const linkTo = async ({ name, text }: ScenarioInfo): Promise<string> =>
    location.origin +
    formatUrl({
      name: "play",
      packed: await encodeLink({ name, conf: text, view: "", ...(await nodeOnPage.codeFor(text)) }),
    });
</script>

<div class={["panel", { wide }]}>
  <div class="state small">
    {#if run}
      <span class="quiet">run</span>
      <button class="link mono" title="Copy the run id" onclick={() => copy(run.info!.run_id, "run id")}>
        {run.info!.run_id}
        <Icon name="copy" size={0.75} />
      </button>
      {#if draft.isEdited}
        <span class="edited">
          edited: {draft.changedLines === 1 ? "1 line differs" : `${draft.changedLines} lines differ`}
        </span>
        <button class="link" onclick={() => draft.revert()}>Revert</button>
      {:else}
        <span class="quiet">not edited</span>
      {/if}
    {/if}
  </div>
  {#if draft.newLines.length}
    <div class="news small" role="status">
      <p>The run has {plural(draft.newLines.length, "new line")}. Your edits are kept.</p>
      <pre>{draft.newLines.join("\n")}</pre>
      <button onclick={() => draft.mergeNewLines()}>Add to my text</button>
    </div>
  {/if}
  <div class="text">
    <CodeField
      bind:this={codeField}
      {draft}
      {problems}
      {tick}
      label="Scenario as text"
      seek={(to) => run?.goToMark(to)}
      autofocus={wide}
    />
  </div>
  <ProblemList {checker} {draft} goTo={(line) => codeField?.goTo(line)} />
  {#if checker.result?.names.length}
    <p class="small">
      Replace each name with a number, or
      <a href={formatUrl(experiment)} onclick={(event) => follow(event, openExperiment)}>
        try several numbers in an experiment
      </a>.
    </p>
  {/if}
  {#if checker.constants.length}<NodeSettings {draft} constants={checker.constants} />{/if}
  <div class="row">
    <button
      class="primary"
      title={divergence ? `Run as a branch from tick ${divergence.tick}` : "Start a new run"}
      disabled={scenarioLoader.busy}
      onclick={() => start()}
    >
      Run
    </button>
    {#if run && tick}
      <button disabled={scenarioLoader.busy} onclick={() => start(tick)}>Run to tick {lastTickOf(tick)}</button>
    {/if}
    <FindFailure name={draft.name} text={draft.text} />
    <button aria-expanded={saving} onclick={openSaveForm}>Save …</button>
    <button onclick={() => download(`${draft.name}.conf`, new Blob([draft.text], { type: "text/plain" }))}>
      Download
    </button>
    <button onclick={() => copy(draft.text, "scenario")}>Copy</button>
  </div>
  {#if saving}
    <form class="row" onsubmit={save}>
      <label for="{id}-name">Name</label>
      <input id="{id}-name" required maxlength="64" autocomplete="off" bind:this={field} bind:value={name} />
      <button type="submit">Save</button>
    </form>
  {/if}
  <p class="quiet help">
    <kbd>Ctrl+Space</kbd> completes a word. <kbd>Alt+Enter</kbd> or ▸ shows the run at the tick that is written in the
    line. <kbd>Tab</kbd> leaves the editor.
  </p>
</div>

<style>
  .panel {
    display: flex;
    flex-direction: column;
    gap: 0.5rem;
    min-width: 0;
  }
  .text {
    height: 18rem;
  }
  .wide {
    min-height: 0;
    overflow: auto;
  }
  .wide .text {
    flex: 1 0 12rem;
    height: 12rem;
  }
  .state,
  .row {
    display: flex;
    flex-wrap: wrap;
    gap: 0.25rem 0.5rem;
    align-items: center;
  }
  .state:empty {
    display: none;
  }
  .state .link {
    display: inline-flex;
    gap: 0.25rem;
    font-size: inherit;
  }
  .edited {
    color: var(--suspect-text);
    font-weight: 600;
  }
  .news {
    display: grid;
    gap: 0.375rem;
    justify-items: start;
    padding: 0.5rem;
    border-left: 3px solid var(--suspect);
    background: var(--suspect-soft);
  }
  .news pre {
    max-width: 100%;
    max-height: 5rem;
    margin: 0;
    overflow: auto;
  }
  .row button {
    padding: 0.25rem 0.5rem;
  }
  form input {
    flex: 1 1 6rem;
    width: auto;
    min-width: 0;
  }
  .help {
    font-size: var(--small);
    line-height: 1.6;
  }
</style>
