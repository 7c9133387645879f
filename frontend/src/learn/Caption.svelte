<script lang="ts">
  /**
   * The caption of a scene. While the scene is playing, its outcome is hidden so that the text does not give it away.
   */
  import type { Lesson, LessonStep } from "../wire";
  import Prose from "../ui/Prose.svelte";
  import { splitCaption } from "./scene";

  let {
    lesson,
    step,
    moving,
    onedit,
  }: {
    lesson: Lesson;
    step: LessonStep;
    moving: boolean;
    /** Called when the user clicks the headline. */
    onedit?: (() => void) | undefined;
  } = $props();

  /** A text with more characters than this gets a smaller font. */
  const LONG_TEXT_CHARS = 300;
  const [headline, note] = $derived(splitCaption(step.text, lesson.form));
  const [first = "", outcome = ""] = $derived(headline.split(/(?<=^[^.]*\.) (.*)/s));
</script>

<!--
  Each text gets a new element, because a browser that translates the page replaces its text nodes. See `Sentence`.
-->
{#key `${step.text} ${moving} ${outcome}`}<div class={{ long: step.text.length > LONG_TEXT_CHARS }} translate="yes">
    {#if moving && lesson.form !== "story"}
      <h1 class="quiet">…</h1>
    {:else}
      <!-- svelte-ignore a11y_click_events_have_key_events, a11y_no_noninteractive_element_interactions (the keyboard has the button Edit) -->
      <h1
        class={{ editable: onedit }}
        title={onedit && "Click to change this caption"}
        onclick={() => getSelection()?.isCollapsed && onedit?.()}
      >
        <Prose plain text={first || lesson.title} />{#if !moving && outcome}{" "}<span class={{ wrong: step.wrong }}>
            <Prose plain text={outcome} />
          </span>{/if}
      </h1>
    {/if}
    {#if !moving}<Prose text={note} />{/if}
  </div>{/key}

<style>
  h1 {
    font-size: 2.5em;
    font-weight: 640;
    letter-spacing: -0.02em;
    line-height: 1.16;
    text-wrap: balance;
    overflow-wrap: anywhere;
  }
  .editable:hover {
    border-radius: 0.15em;
    outline: 1px dashed var(--line-strong);
    outline-offset: 3px;
  }
  .wrong {
    color: var(--failed);
  }
  div :global(p) {
    margin-top: 0.8em;
    color: var(--quiet);
    font-size: 1.4em;
    line-height: 1.42;
    text-wrap: pretty;
  }
  div :global(p strong) {
    color: var(--text);
    font-weight: 600;
  }
  @media (min-width: 900px) {
    .long {
      font-size: 0.85em;
    }
  }
  @media (max-width: 899px) {
    h1 {
      font-size: 1.5em;
    }
    div :global(p) {
      margin-top: 0.4em;
      font-size: 1.0625em;
    }
  }
</style>
