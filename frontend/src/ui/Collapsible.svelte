<script lang="ts" module>
  import { type Snippet, tick } from "svelte";

  const chosen: Record<string, string> = $state({});

  /** Open or close a section. The choice is kept in the browser. */
  export async function unfold(name: string, open = true): Promise<void> {
    localStorage.setItem(`fold.${name}`, (chosen[name] = open ? "open" : "shut"));
    await tick();
    if (open) document.querySelector(`[data-fold="${name}"]`)?.scrollIntoView({ block: "nearest" });
  }
</script>

<script lang="ts">
  /** Section that the user can collapse to its title and a summary. */
  import Icon from "./Icon.svelte";

  let { name, title, summary = "", tone = "quiet", folded = false, children }: {
    name: string;
    title: string;
    summary?: string;
    /** CSS class that colours the summary. */
    tone?: string;
    /** Until the user chooses. */
    folded?: boolean;
    children: Snippet;
  } = $props();

  const shown = $derived((chosen[name] ?? localStorage.getItem(`fold.${name}`) ?? (folded ? "shut" : "open")) === "open");
</script>

<section data-fold={name}>
  <h2>
    <button class="bare" aria-expanded={shown} onclick={() => unfold(name, !shown)}>
      <span class="arrow" class:shown><Icon name="chevron" size={0.75} /></span>{title}
      <span class="summary small {tone}">{#each summary.split(/(?<=,) /) as part, i (i)}{i ? " " : ""}<span>{part}</span>{/each}</span>
    </button>
  </h2>
  {#if shown}<div class="body stack">{@render children()}</div>{/if}
</section>

<style>
  section {
    border-top: 1px solid var(--line);
  }
  h2 button {
    width: calc(100% + 1rem);
    margin-inline: -0.5rem;
    padding: 0.6875rem 0.5rem;
    font-weight: 600;
    outline-offset: -2px;
  }
  .summary {
    flex: 1;
    padding-left: 0.5rem;
    font-weight: 400;
    text-align: right;
    white-space: normal;
  }
  /* A number stays on the line of its word. */
  .summary span {
    display: inline-block;
  }
  .arrow {
    display: inline-flex;
    color: var(--quiet);
    transition: rotate 0.15s;
  }
  .arrow.shown {
    rotate: 90deg;
  }
  .body {
    --gap: 0.75rem;
    padding-bottom: 1rem;
  }
</style>
