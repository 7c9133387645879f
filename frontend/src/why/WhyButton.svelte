<script lang="ts">
  /** Button that opens an explanation; absent if there is none. */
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
    /** For screen readers: `about` follows the text, `label` replaces it. */
    about?: string;
    label?: string;
    /** One of many, about nothing that went wrong. */
    quiet?: boolean;
  } = $props();
</script>

{#if run.canAnswer("why", question)}
  <button
    class="small"
    class:quiet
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
