<script lang="ts" module>
  import { readWords, ApiError } from "../run/api";
  import type { ConfWord } from "../wire";

  /** Settings, verbs and keywords of a `.conf` for completion, loaded once. */
  let words: readonly ConfWord[] = [];

  async function loadWords() {
    if (words.length) return;
    try {
      words = await readWords();
    } catch (error) {
      // The editor works without completion.
      if (!(error instanceof ApiError)) throw error;
    }
  }
</script>

<script lang="ts">
  /** The text field for editing a scenario. CodeMirror is loaded on first use, with a plain text area as fallback. */
  import { onMount } from "svelte";
  import type { ConfProblem } from "../wire";
  import type { CodeEditor } from "./codeEditor";
  import type { Draft } from "./draft.svelte";

  let {
    draft,
    problems,
    tick,
    label,
    seek,
    autofocus = false,
  }: {
    draft: Draft;
    problems: readonly ConfProblem[];
    /** The number of the snapshot at the run's time cursor, or null if the scenario has no run. */
    tick: number | null;
    label: string;
    /** Called to move the run's time cursor to a tick. */
    seek: (tick: number) => void;
    autofocus?: boolean;
  } = $props();

  let box: HTMLElement;
  let editor = $state.raw<CodeEditor | null>(null);
  let failed = $state(false);

  /** Move the caret to a line, counted from 1. Does nothing until the editor has loaded. */
  export const goTo = (line: number) => editor?.goTo(line);

  onMount(() => {
    let closed = false;
    void loadWords();
    void open(() => closed);
    return () => {
      closed = true;
      draft.editorState = editor?.state ?? null;
      editor?.close();
    };
  });

  async function open(isDestroyed: () => boolean) {
    const loaded = await import("./codeEditor").catch(() => null);
    failed = loaded === null;
    if (!loaded || isDestroyed()) return;
    editor = new loaded.CodeEditor(box, draft.editorState, draft.text, label, {
      changed: (text) => (draft.text = text),
      language: loaded.confLanguage({ seek, words: () => words }),
    });
    if (autofocus) editor.focus();
  }

  /** The numbers of the lines that the editor currently highlights as added. */
  let shownLines: readonly number[] = [];
  $effect(() => {
    const { text, addedLines } = draft;
    if (editor && (editor.text !== text || shownLines !== addedLines)) editor.show(text, (shownLines = addedLines));
  });
  $effect(() => editor?.showTick(tick));
  $effect(() => editor?.showProblems(problems));
</script>

<div class={["box", { waiting: !editor }]} bind:this={box}>
  {#if failed}
    <textarea aria-label={label} spellcheck="false" bind:value={draft.text}></textarea>
  {:else if !editor}
    <pre aria-hidden="true">{draft.text}</pre>
  {/if}
</div>

<style>
  .box {
    height: 100%;
    min-height: 0;
    overflow: hidden;
    border: 1px solid var(--line-strong);
    border-radius: 0.375rem;
  }
  pre,
  textarea {
    height: 100%;
    margin: 0;
    padding: 0.375rem 0.375rem 0.375rem 2.75rem;
    overflow: auto;
    font: var(--small)/1.5 var(--mono);
    white-space: pre-wrap;
  }
  textarea {
    padding-left: 0.5rem;
    border: 0;
  }
</style>
