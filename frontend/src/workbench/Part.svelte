<script lang="ts">
  /** A small panel next to the ring, with a title, a short summary, and a button that makes it the main view. */
  import type { Snippet } from "svelte";
  import type { Run } from "../run/run.svelte";
  import Icon from "../ui/Icon.svelte";
  import { viewIn, viewsOf } from "../views";

  let {
    run,
    name,
    summary = "",
    children,
  }: {
    run: Run;
    /** The name of the view that this panel shows. If the run has no such view, nothing is rendered. */
    name: string;
    summary?: string;
    children: Snippet;
  } = $props();

  const view = $derived(viewsOf(run).find((candidate) => candidate.name === name));
  const isLarge = $derived(viewIn(run) === view);

  function toggle() {
    run.focus.tab = isLarge ? null : name;
    if (isLarge) document.getElementById("view")?.scrollIntoView({ block: "nearest" });
  }
</script>

{#if view}
  <section class={{ open: !isLarge }} aria-label={view.title} data-part={name}>
    <div class="head">
      <h2>{view.title}</h2>
      <span class="small one-line quiet">{summary}</span>
      <button
        class="bare small"
        aria-label="{isLarge ? 'Shrink' : 'Enlarge'} {view.title}"
        title={isLarge ? "Back to the ring (r)" : `Enlarge (${view.key})`}
        onclick={toggle}
      >
        <Icon name={isLarge ? "shrink" : "enlarge"} size={0.875} />
      </button>
    </div>
    {#if !isLarge}<div class="body">{@render children()}</div>{/if}
  </section>
{/if}

<style>
  section {
    display: grid;
    grid-template: auto minmax(0, 1fr) / minmax(0, 1fr);
    min-height: 2rem;
    border-top: 1px solid var(--line);
  }
  .head {
    display: flex;
    gap: 0.25rem;
    align-items: center;
    height: 2rem;
    padding: 0 0.375rem 0 0.75rem;
  }
  span {
    flex: 1;
    text-align: right;
  }
  button {
    padding-inline: 0.3125rem;
    color: var(--quiet);
  }
  .body {
    position: relative;
    padding: 0 0.75rem 0.375rem;
    overflow: hidden auto;
    scrollbar-width: thin;
  }
  @media (min-width: 761px) and (max-height: 48rem) {
    .head {
      height: 1.625rem;
    }
  }
</style>
