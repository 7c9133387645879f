<script lang="ts">
  /** Edits one scene of a draft. It replaces the caption with text fields, and shows the scene's question. */
  import { onMount, untrack } from "svelte";
  import { innerHeight, innerWidth } from "svelte/reactivity/window";
  import { showToast } from "../ui/toasts.svelte";
  import Verdict from "../ui/Verdict.svelte";
  import type { LessonDraft } from "./lessonDraft.svelte";
  import Prose from "../ui/Prose.svelte";
  import QuestionForm from "./QuestionForm.svelte";
  import { splitCaption } from "./scene";

  let { draft, index }: { draft: LessonDraft; index: number } = $props();

  let headline = $state("");
  let note = $state("");
  let asking = $state(false);
  let first: HTMLElement;
  const question = $derived(draft.checked.lesson.steps[index]?.question);
  const typed = () => `${headline}\n\n${note}`.trim();

  // Update the fields when the draft changes, unless the change came from these fields.
  $effect.pre(() => {
    const text = draft.source.steps[index]!.text.trim();
    if (text !== untrack(typed)) [headline, note] = splitCaption(text, draft.source.form);
  });
  onMount(() => first.focus());

  const keep = () => draft.keep({ source: draft.withStep(index, { text: typed() }) });

  /** Resize a field to fit its text. The font size depends on the window size, so that is a dependency too. */
  function fit(field: HTMLElement) {
    void [headline, note, innerWidth.current, innerHeight.current];
    field.style.height = "0";
    field.style.height = `${field.scrollHeight + 2}px`;
  }

  async function drop() {
    const [edited, before, dropped] = [draft, draft.source, headline.replaceAll("`", "")];
    if (await edited.apply(edited.withoutStep(index)))
      showToast(dropped, "Scene deleted", "good", { name: "Undo", run: () => void edited.apply(before) });
  }
</script>

<h1 class="visually-hidden">Edit scene {index + 1}</h1>
<div class="stack editor" onchange={() => draft.check()}>
  <textarea
    class="first"
    aria-label="Caption"
    placeholder="Caption"
    readonly={draft.busy}
    bind:this={first}
    bind:value={headline}
    oninput={keep}
    {@attach fit}></textarea>
  <textarea
    class="quiet"
    aria-label="Explanation"
    placeholder="Add an explanation"
    readonly={draft.busy}
    bind:value={note}
    oninput={keep}
    {@attach fit}></textarea>
  <p class="quiet">Write `key` for <code>key</code>, and *word* for <strong>word</strong>.</p>
  {#if question}
    <section class="box stack" aria-label="Question">
      <strong><Prose plain text={question.ask} /></strong>
      {#each question.choices as { text, right }, i (i)}
        <p class="row">
          <Verdict state={right ? "passed" : "failed"} word={right ? "right" : "wrong"} /><span>
            <Prose plain {text} />
          </span>
        </p>
      {/each}
    </section>
  {/if}
  <div class="row">
    <button onclick={() => (asking = !draft.busy)}>{question ? "Change the question" : "Add a question"}</button>
    <button disabled={draft.source.steps.length === 1} onclick={() => draft.busy || drop()}>Delete this scene</button>
  </div>
  {#each draft.checked.lesson.steps[index]?.warnings ?? [] as warning, i (i)}
    <p class="notice doubtful wrap" role="status">{warning}</p>
  {/each}
  {#if draft.refusal && !asking}<p class="notice bad wrap" role="alert">{draft.refusal.detail}</p>{/if}
  <label>
    Title of the lesson <input
      readonly={draft.busy}
      bind:value={() => draft.source.title, (title) => draft.keep({ source: { ...draft.source, title } })}
    />
  </label>
  <p class={draft.isKept ? "quiet" : "bad"} role="status">
    {draft.busy
      ? "Checking…"
      : draft.isKept
        ? "Your draft is saved in this browser."
        : "Your draft is not saved, because this browser's storage is full."}
    Press <em>Done</em> to turn the draft into a lesson with a link that you can share.
  </p>
</div>
{#if asking}<QuestionForm {draft} {index} onclose={() => ((asking = false), draft.busy || void draft.check())} />{/if}

<style>
  .editor {
    --gap: 0.75em;
  }
  textarea {
    overflow: hidden;
    border-style: dashed;
    font-size: 1.3em;
    resize: none;
  }
  .first {
    font-size: 2.1em;
    font-weight: 640;
    letter-spacing: -0.02em;
    line-height: 1.16;
  }
  section {
    padding: 0.75em;
  }
  section .row {
    display: grid;
    grid-template-columns: auto 1fr;
  }
  label,
  input {
    font-size: inherit;
  }
</style>
