<script lang="ts">
  /** A dialog for editing a draft's TOML file in a code editor. It is loaded only when it is opened. */
  import { defaultKeymap, history, historyKeymap } from "@codemirror/commands";
  import { EditorView, keymap, lineNumbers } from "@codemirror/view";
  import { onMount, tick } from "svelte";
  import { theme } from "../editor/codeEditor";
  import Modal from "../ui/Modal.svelte";
  import type { LessonDraft } from "./lessonDraft.svelte";

  let {
    draft,
    index,
    onapply,
    onclose,
  }: {
    draft: LessonDraft;
    /** The index of the scene to scroll to. */
    index: number;
    onapply: (text: string) => void;
    onclose: () => void;
  } = $props();

  let box: HTMLElement;
  let view: EditorView;
  const text = $derived(draft.stored.text ?? draft.checked.text);

  function goTo(line: number) {
    const { from } = view.state.doc.line(Math.min(line, view.state.doc.lines));
    view.dispatch({ selection: { anchor: from }, effects: EditorView.scrollIntoView(from, { y: "center" }) });
    view.focus();
  }

  onMount(() => {
    const extensions = [
      lineNumbers(),
      history(),
      keymap.of([...defaultKeymap, ...historyKeymap]),
      EditorView.lineWrapping,
      EditorView.contentAttributes.of({ "aria-label": "The lesson as text", tabindex: "0" }),
      EditorView.updateListener.of(({ docChanged, state }) => docChanged && draft.keep({ text: state.doc.toString() })),
      theme,
    ];
    view = new EditorView({ parent: box, doc: text, extensions });
    const steps = text.split("\n").flatMap((line, i) => (line.startsWith("[[steps]]") ? [i + 1] : []));
    void tick().then(() => goTo(steps[index] ?? 1));
    return () => view.destroy();
  });
  $effect(() => {
    if (draft.refusal?.line) goTo(draft.refusal.line);
  });

  function revert() {
    view.dispatch({ changes: { from: 0, to: view.state.doc.length, insert: draft.checked.text } });
    draft.keep({ text: null });
    draft.refusal = null;
    view.focus();
  }
</script>

<Modal title="{draft.checked.lesson.name}.toml" width="60rem" tall {onclose}>
  <div class="stack file">
    <div class="box" bind:this={box}></div>
    {#if draft.refusal}<p class="notice bad wrap" role="alert">{draft.refusal.detail}</p>{/if}
    <div class="apart">
      <p class="quiet small">
        {draft.stored.text === null
          ? ""
          : "This text is saved, but not applied yet. If you apply the text, it replaces all scenes of the lesson."}
      </p>
      <div class="row">
        {#if draft.stored.text !== null}<button onclick={revert}>Revert</button>{/if}
        <button class="primary" onclick={() => draft.busy || onapply(text)}>
          {draft.busy ? "Checking…" : "Apply"}
        </button>
      </div>
    </div>
  </div>
</Modal>

<style>
  .file {
    --gap: 0.75rem;
    grid-template-rows: minmax(8rem, 1fr);
    min-height: 0;
  }
  .box {
    overflow: hidden;
  }
  .notice {
    white-space: pre-line;
  }
</style>
