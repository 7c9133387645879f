<script lang="ts">
  /** A button that opens the explanation for `question`. It is hidden if the run cannot answer that question. */
  import type { Run } from "../run/run.svelte";

  let {
    run,
    question,
    text = "Why?",
    about,
    label,
    quiet = false,
  }: {
    run: Run;
    question: string;
    text?: string;
    /** Text that screen readers read after `text`, to say what the button is about. */
    about?: string;
    /** The button's tooltip. Screen readers read it instead of `text`. */
    label?: string;
    /** Whether to use a subtle style, for long lists of buttons about events that are not problems. */
    quiet?: boolean;
  } = $props();
</script>

{#if run.canAnswer("why", question)}
  <button
    class={["small", { quiet }]}
    title={label}
    aria-label={label}
    aria-pressed={run.focus.why === question}
    onclick={() => run.askWhy(question)}
  >
    {text}{#if about}<span class="visually-hidden"> {about}</span>{/if}
  </button>
{/if}

<style>
  button {
    border-color: var(--accent);
    border-radius: 1rem;
    background: var(--surface);
    color: var(--accent);
    font-weight: 600;
  }
  button.quiet {
    padding-inline: 0.25rem;
    border-color: transparent;
    color: var(--quiet);
    font-weight: 400;
  }
  button:hover {
    background: var(--accent-soft);
  }
  button[aria-pressed="true"] {
    background: var(--accent);
    color: var(--on-accent);
  }
</style>
