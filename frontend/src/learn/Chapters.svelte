<script lang="ts">
  /** Shows the progress through a story, with a bar for each scene and a button for each chapter. */
  import type { StoryPlayer } from "./storyPlayer.svelte";

  let { player }: { player: StoryPlayer } = $props();

  const { index, chapters, steps } = $derived(player);
  const chapter = $derived(chapters.findLastIndex((first) => first <= index));

  // Chapter names that do not fit are hidden. The current name is always shown, and may cover the next one.
  let width = $state(0);
  function markTruncated(names: HTMLElement) {
    void [width, chapters, chapter];
    for (const name of names.querySelectorAll("button"))
      name.classList.toggle("cut", name.scrollWidth > name.clientWidth + 1);
  }
</script>

<nav aria-label="Chapters" bind:clientWidth={width} {@attach markTruncated}>
  <ol>
    {#each chapters as first, i (first)}
      {const sceneCount = $derived((chapters[i + 1] ?? steps.length) - first)}
      <li style:flex-grow={sceneCount + 1}>
        {#if !player.presenting && chapters.length > 1}
          <button
            class="bare one-line"
            aria-current={i === chapter ? "step" : undefined}
            onclick={() => player.go(first)}
          >
            {steps[first]!.chapter || "Beginning"}
          </button>
        {:else if !player.presenting && sceneCount > 1}
          <span class="quiet">{index + 1} of {sceneCount}</span>
        {/if}
        <span class="bars" aria-hidden="true">
          {#each { length: sceneCount } as _, k (k)}<i class={{ done: first + k < index, at: first + k === index }}
            ></i>{/each}
        </span>
      </li>
    {/each}
  </ol>
</nav>

<style>
  nav {
    flex: 1;
    min-width: 0;
  }
  ol {
    display: flex;
    gap: 0.6em;
    min-width: 0;
  }
  li {
    flex: 1 1 0;
    min-width: 0;
  }
  li button {
    display: block;
    width: 100%;
    min-height: 0;
    padding: 0.3em 0;
    color: var(--quiet);
    text-align: left;
  }
  li :global(.cut:not([aria-current])),
  li:has(:global(.cut[aria-current])) + li button {
    color: transparent;
  }
  li :global(.cut[aria-current]) {
    overflow: visible;
  }
  li button[aria-current] {
    color: var(--text);
    font-weight: 600;
  }
  .bars {
    display: flex;
    gap: 0.2em;
    align-items: center;
    height: 0.8em;
  }
  .bars i {
    flex: 1;
    height: 0.375em;
    border-radius: 0.2em;
    background: var(--line);
  }
  .bars .done {
    background: color-mix(in srgb, var(--accent) 45%, var(--surface));
  }
  .bars .at {
    height: 0.75em;
    background: var(--accent);
  }
  @media (max-width: 899px) {
    li button,
    .quiet {
      display: none;
    }
  }
</style>
