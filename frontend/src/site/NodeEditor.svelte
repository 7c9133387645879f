<script lang="ts">
  /** Editor of a draft. To the pages beside it, a save is what saving a served file is on a server. */
  import { onMount, untrack } from "svelte";
  import type { CodeEditor } from "../editor/codeEditor";
  import { failureSearch } from "../hunt/failureSearch.svelte";
  import FindFailure from "../hunt/FindFailure.svelte";
  import { codeCounts, gapNote } from "../hunt/gapWords";
  import { link, router } from "../routing/router.svelte";
  import { ROOT, runRoute } from "../routing/routes";
  import { ApiError, readScenarios, startRun } from "../run/api";
  import { nodeOnPage } from "../run/nodeOnPage.svelte";
  import { servedFiles } from "../run/servedFiles.svelte";
  import { download } from "../ui/download";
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
    /** The page beside it is about to show what the user has asked for. */
    onplay: () => void;
  } = $props();

  let box: HTMLElement;
  let editor = $state.raw<CodeEditor | null>(null);
  /** Why the last save has failed. */
  let refusal: { text: string; line: number | null } | null = $state.raw(null);
  let saves = $state(0);
  /** The node's own scenario, around which a search begins. */
  let searched: ScenarioInfo | undefined = $state.raw();
  /** The last text that was saved, and the version of the node that it is. */
  let saved: { source: string; node: string | null } | undefined = $state.raw();
  const source = $derived(drafts.get(name) ?? "");
  const served = $derived(servedFiles.ofNode(name)?.node);
  const { run } = $derived(nodeOnPage);
  const raised = $derived.by(() => {
    const mark = run?.node?.reference === served ? run?.model.marks.find(({ lane }) => lane === "error") : null;
    return mark && { text: mark.text, line: mark.file === `${name}.py` ? mark.line : null };
  });
  const { text: error, line } = $derived(refusal ?? raised ?? { text: null, line: null });
  /** What the last search has reached, if it was in exactly this text. */
  const reached = $derived.by(() => {
    const hunt = failureSearch.latest;
    return hunt?.code.lines && saved?.source === source && saved.node === hunt.node ? hunt.code : null;
  });
  const notes = $derived(
    (reached?.gaps ?? []).map((gap) => ({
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

  /** Save, and if the file loads, go on with `next`. Return whether all went well. */
  async function save(next: (file: ServedFile) => unknown = () => {}): Promise<boolean> {
    if (engine.isSilent || engine.state === "failed") void engine.start();
    saves++;
    try {
      const text = source;
      const file = await saveNode(name, text);
      refusal = file.error ? { text: file.error, line: file.line } : null;
      if (!refusal) saved = { source: text, node: file.node };
      if (!refusal) await next(file);
    } catch (problem) {
      if (!(problem instanceof ApiError)) throw problem;
      refusal = { text: problem.message, line: null };
    } finally {
      saves--;
    }
    return !refusal;
  }

  function play() {
    const [before, route, played] = [served, router.route, run?.node?.reference];
    void save(async (file) => {
      onplay();
      // An exercise and an open run follow a changed file by themselves.
      if (nodeOnPage.exercise || route !== router.route || (played && before && before !== file.node)) return;
      router.go(runRoute((await startRun({ scenario: file.name })).id));
    });
  }

  const grade = () => save(({ node }) => (onplay(), router.go({ name: "course", node: node! })));
  const prepareSearch = () =>
    save(async (file) => (searched = (await readScenarios()).find((one) => one.name === file.name)));
</script>

<aside aria-label="Your node">
  <div class="row tools">
    <h2 class="mono one-line" title="{name}.py">{name}.py</h2>
    <button class="primary" title="Ctrl+S" onclick={play}>Save and {nodeOnPage.exercise ? "check" : "play"}</button>
    <button title="Save, play the course's scenarios with it, and grade them" onclick={grade}>Grade my node</button>
    <FindFailure {name} text={searched?.text ?? ""} prepare={prepareSearch} />
  </div>
  <div class="code" bind:this={box}></div>
  <div class="stack small">
    {#if saves}
      <p class="quiet" role="status">Saving…</p>
    {:else if error}
      <p class="notice bad wrap" role="alert">
        {error}
        {#if line}<button class="link" onclick={() => editor?.goTo(line)}>Go to line {line}</button>{/if}
      </p>
    {:else if reached}
      {@const [first] = reached.gaps}
      <p class="quiet">
        {codeCounts(reached)}
        {#if first}<button class="link" onclick={() => editor?.goTo(first.line)}>Go to the first gap</button>{/if}
      </p>
    {/if}
    <div class="row quiet foot">
      <a href="{ROOT}/manual/docs/reference/nodes.html" target="_blank">Manual</a>
      <a {...link({ name: "write", node: null })}>Your nodes</a>
      <span class="one-line">Esc, then Tab leaves the text.</span>
      <Menu label="More on {name}.py" upwards>
        <label>
          Your name, for links <input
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
  /* Its tab has the name. */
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
