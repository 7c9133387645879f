<script lang="ts">
  /**
   * A form for a scene's question. The author enters a prediction for each choice, and the simulator finds the right
   * one.
   */
  import { untrack } from "svelte";
  import Icon from "../ui/Icon.svelte";
  import Modal from "../ui/Modal.svelte";
  import type { ChoiceSource, QuestionSource } from "../wire";
  import type { LessonDraft } from "./lessonDraft.svelte";
  import { questionTemplates } from "./questionTemplates";

  let { draft, index, onclose }: { draft: LessonDraft; index: number; onclose: () => void } = $props();

  const id = $props.id();
  const templates = untrack(() => questionTemplates(draft.checked.lesson.steps, index));
  const saved = $derived(draft.source.steps[index]!.question);
  const question = $derived(
    draft.stored.form?.index === index ? draft.stored.form.question : (saved ?? templates[0]!.question),
  );
  const choices = $derived(question.choices);
  const topic = $derived(templates.findIndex((entry) => entry.question.choices[0]!.when === choices[0]!.when));

  const change = (edit: Partial<QuestionSource>) => draft.keep({ form: { index, question: { ...question, ...edit } } });
  const changeChoice = (at: number, edit: Partial<ChoiceSource>) =>
    change({ choices: choices.map((old, i) => (i === at ? { ...old, ...edit } : old)) });

  async function save(question: QuestionSource | null) {
    if (!draft.busy && (await draft.apply(draft.withStep(index, { question })))) onclose();
  }
</script>

<Modal title="Question after scene {index + 1}" width="62rem" {onclose}>
  <form class="stack" onsubmit={(event) => (event.preventDefault(), save(question))}>
    <label>
      Ask about
      <select bind:value={() => topic, (chosen) => change(templates[chosen]!.question)}>
        {#each templates as { label }, i (i)}<option value={i}>{label}</option>{/each}
        <option value={-1} disabled>Your own conditions</option>
      </select>
    </label>
    <label>Question <input required bind:value={() => question.ask, (ask) => change({ ask })} /></label>
    {#each choices as choice, i (i)}
      <fieldset aria-label="Choice {i + 1}">
        <label>
          Answer {i + 1} <input required bind:value={() => choice.text, (text) => changeChoice(i, { text })} />
        </label>
        <label>
          Right if <input
            class="mono"
            required
            list={id}
            spellcheck="false"
            bind:value={() => choice.when, (when) => changeChoice(i, { when })}
          />
        </label>
        <label>
          Feedback for this answer <input
            placeholder="optional"
            bind:value={() => choice.because, (because) => changeChoice(i, { because })}
          />
        </label>
        <button
          type="button"
          class="bare"
          aria-label="Remove answer {i + 1}"
          disabled={choices.length <= 2}
          onclick={() => change({ choices: choices.filter((other) => other !== choice) })}
        >
          <Icon name="cross" />
        </button>
      </fieldset>
    {/each}
    <datalist {id}>
      {#each templates.flatMap((entry) => entry.question.choices) as { when } (when)}<option value={when}
        ></option>{/each}
    </datalist>
    <div>
      <button type="button" onclick={() => change({ choices: [...choices, { text: "", when: "", because: "" }] })}>
        Add an answer
      </button>
    </div>
    {#if draft.refusal}<p class="notice bad wrap" role="alert">{draft.refusal.detail}</p>{/if}
    <div class="apart">
      <p class="quiet">The simulator runs the scenario and marks the right answer.</p>
      <div class="row">
        {#if saved}<button type="button" onclick={() => save(null)}>Remove the question</button>{/if}
        <button class="primary" type="submit">{draft.busy ? "Checking…" : "Check and save"}</button>
      </div>
    </div>
  </form>
</Modal>

<style>
  form {
    --gap: 0.875rem;
    font-size: var(--body);
  }
  fieldset {
    display: grid;
    gap: 0.5rem;
    align-items: end;
  }
  @media (min-width: 900px) {
    fieldset {
      grid-template-columns: 3fr 5fr 3fr auto;
    }
  }
</style>
