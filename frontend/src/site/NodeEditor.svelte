<script lang="ts">
  /** The editor for a user's node on the static site. Saving works like saving a served file on a server. */
  import { onMount, untrack } from "svelte";
  import type { CodeEditor } from "../editor/codeEditor";
  import { failureSearch } from "../hunt/failureSearch.svelte";
  import FindFailure from "../hunt/FindFailure.svelte";
  import { codeCounts, gapNote } from "../hunt/gapWords";
  import { link, router } from "../routing/router.svelte";
  import { runRoute } from "../routing/routes";
  import { ApiError, readScenarios, startRun } from "../run/api";
  import { nodeOnPage } from "../run/nodeOnPage.svelte";
  import { servedFiles } from "../run/servedFiles.svelte";
  import { download } from "../ui/download";
  import ManualLink from "../ui/ManualLink.svelte";
  import Menu from "../ui/Menu.svelte";
  import type { ScenarioInfo, ServedFile } from "../wire";
  import { AUTHOR_KEY, drafts, saveNode, writeDraft } from "./drafts.svelte";
  import { engine } from "./engine.svelte";

  let {
    name,
    onhide,
    onplay,
  }: {
    name: string;
    onhide: () => void;
    /** Called just before the page beside the editor shows a run or a grade that the user requested. */
    onplay: () => void;
  } = $props();

  let box: HTMLElement;
  let editor = $state.raw<CodeEditor | null>(null);
  /** The error of the last save, or null if it succeeded. */
  let saveError: { text: string; line: number | null } | null = $state.raw(null);
  let pendingSaves = $state(0);
  /** The node's default scenario, from which a failure search starts. */
  let searched: ScenarioInfo | undefined = $state.raw();
  /** The last text that was saved successfully, and the reference of that version of the node. */
  let saved: { source: string; node: string | null } | undefined = $state.raw();
  const source = $derived(drafts.get(name) ?? "");
  const served = $derived(servedFiles.ofNode(name)?.node);
  const { run } = $derived(nodeOnPage);
  const raised = $derived.by(() => {
    const mark = run?.node?.reference === served ? run?.model.marks.find(({ lane }) => lane === "error") : null;
    return mark && { text: mark.text, line: mark.file === `${name}.py` ? mark.line : null };
  });
  const { text: error, line } = $derived(saveError ?? raised ?? { text: null, line: null });
  /** The code coverage of the last failure search, or null unless that search ran exactly the current text. */
  const coverage = $derived.by(() => {
    const hunt = failureSearch.latest;
    return hunt?.code.lines && saved?.source === source && saved.node === hunt.node ? hunt.code : null;
  });
  const notes = $derived(
    (coverage?.gaps ?? []).map((gap) => ({
      line: gap.line,
      text: gapNote(gap),
      shadedTo: gap.kind === "never-reached" ? gap.last_line : null,
    })),
  );

  onMount(() => {
    const opening = import("../editor/pythonEditor").then(
      ({ pythonEditor }) =>
        box && (editor = pythonEditor(box, source, `${name}.py`, (text) => writeDraft(name, text), play)),
    );
    return () => void opening.then((opened) => opened?.close());
  });
  $effect(() => editor?.show(source, []));
  $effect(() => editor?.showProblems(error && line ? [{ line, message: error }] : []));
  $effect(() => editor?.showNotes(notes));
  const isAwaited = $derived(nodeOnPage.exercise !== null && servedFiles.all !== null && !servedFiles.ofNode(name));
  $effect(() => void (isAwaited && untrack(() => save())));

  /** Save the draft, and call `next` if the code loads without an error. Resolves to whether both steps succeeded. */
  async function save(next: (file: ServedFile) => unknown = () => {}): Promise<boolean> {
    if (engine.isSilent || engine.state === "failed") void engine.start();
    pendingSaves++;
    try {
      const text = source;
      const file = await saveNode(name, text);
      saveError = file.error ? { text: file.error, line: file.line } : null;
      if (!saveError) saved = { source: text, node: file.node };
      if (!saveError) await next(file);
    } catch (problem) {
      if (!(problem instanceof ApiError)) throw problem;
      saveError = { text: problem.message, line: null };
    } finally {
      pendingSaves--;
    }
    return !saveError;
  }

  function play() {
    const [before, route, played] = [served, router.route, run?.node?.reference];
    void save(async (file) => {
      onplay();
      // An exercise or an open run picks up the changed file by itself, so no new run is needed.
      if (nodeOnPage.exercise || route !== router.route || (played && before && before !== file.node)) return;
      router.go(runRoute((await startRun({ scenario: file.name })).id));
    });
  }

  const grade = () => save(({ node }) => (onplay(), router.go({ name: "course", node: node! })));
  const prepareSearch = () =>
    save(async (file) => (searched = (await readScenarios()).find((scenario) => scenario.name === file.name)));
</script>

<aside aria-label="Your node">
  <div class="row tools">
    <h2 class="mono one-line" title="{name}.py">{name}.py</h2>
    <button class="primary" title="Ctrl+S" onclick={play}>Save and {nodeOnPage.exercise ? "check" : "run"}</button>
    <button title="Save your node, run the course's scenarios with it, and grade the runs" onclick={grade}>
      Grade my node
    </button>
    <FindFailure {name} text={searched?.text ?? ""} prepare={prepareSearch} />
  </div>
  <div class="code" bind:this={box}></div>
  <div class="stack small">
    {#if pendingSaves}
      <p class="quiet" role="status">Saving…</p>
    {:else if error}
      <p class="notice bad wrap" role="alert">
        {error}
        {#if line}<button class="link" onclick={() => editor?.goTo(line)}>Go to line {line}</button>{/if}
      </p>
    {:else if coverage}
      {const [first] = $derived(coverage.gaps)}
      <p class="quiet">
        {codeCounts(coverage)}
        {#if first}<button class="link" onclick={() => editor?.goTo(first.line)}>
            Go to the first untested case
          </button>{/if}
      </p>
    {/if}
    <div class="row quiet foot">
      <ManualLink page="reference/nodes.html">Manual</ManualLink>
      <a {...link({ name: "write", node: null })}>Your nodes</a>
      <span class="one-line">To leave: press Esc, then Tab.</span>
      <Menu label="More options for {name}.py" upwards>
        <label>
          Your name, shown in links <input
            maxlength="60"
            value={localStorage.getItem(AUTHOR_KEY)}
            oninput={({ currentTarget }) => localStorage.setItem(AUTHOR_KEY, currentTarget.value)}
          />
        </label>
        <button class="bare" onclick={() => download(`${name}.py`, new Blob([source]))}>Download</button>
        <button class="bare" onclick={onhide}>Hide the editor</button>
      </Menu>
    </div>
  </div>
</aside>

<style>
  aside {
    display: grid;
    grid-template: auto minmax(0, 1fr) auto / minmax(0, 1fr);
    height: 100%;
    border-right: 1px solid var(--line-strong);
    background: var(--surface);
  }
  aside > :not(.code) {
    padding: 0.25rem 0.5rem 0.25rem 0.75rem;
  }
  .tools {
    --gap: 0.25rem;
    min-height: 3rem;
  }
  .tools > :global(button) {
    padding-inline: 0.4375rem;
    font-size: var(--small);
  }
  h2 {
    flex: 1 1 5rem;
    font-size: var(--small);
  }
  .code {
    padding: 3px;
    border-block: 1px solid var(--line);
  }
  .notice {
    max-height: 30dvh;
    margin-top: 0.25rem;
    overflow: auto;
  }
  .foot {
    --gap: 0.75rem;
    flex-wrap: nowrap;
    white-space: nowrap;
  }
  .foot span {
    flex: 1;
  }
  /* On small screens, the editor's tab already shows the file name. */
  @media (max-width: 480px) {
    h2 {
      display: none;
    }
    .tools > :global(button) {
      flex: 1 1 auto;
      padding-inline: 0.25rem;
    }
  }
</style>
