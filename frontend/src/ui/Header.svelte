<script lang="ts">
  /** The top bar of every page, with the logo, the page's own title and tools, and the links to help. */
  import type { Snippet } from "svelte";
  import { HAS_MANUAL, START } from "../routing/routes";
  import { link } from "../routing/router.svelte";
  import Help, { type KeyHelp } from "./Help.svelte";
  import ManualLink from "./ManualLink.svelte";

  let {
    home = true,
    keys,
    children,
    tools,
  }: {
    /** Whether the logo links to the start page. */
    home?: boolean;
    /** The keyboard shortcuts to list in the help. The default is the shortcuts of a run's page. */
    keys?: KeyHelp;
    children?: Snippet;
    tools?: Snippet;
  } = $props();
</script>

{#snippet brand()}
  <svg viewBox="0 0 32 32" aria-hidden="true">
    <circle cx="16" cy="16" r="10.5" fill="none" stroke="var(--alive)" stroke-width="2.5" />
    <circle cx="16" cy="5.5" r="4.25" fill="var(--alive)" />
    <circle cx="25.1" cy="21.2" r="4.25" fill="var(--alive)" />
    <circle cx="6.9" cy="21.2" r="4.25" fill="var(--suspect)" />
  </svg>
  Ringscope
{/snippet}

<header>
  {#if home}<a class="brand" {...link(START)}>{@render brand()}</a>{:else}<span class="brand">
      {@render brand()}
    </span>{/if}
  {@render children?.()}
  <div class="tools">
    {@render tools?.()}
    {#if HAS_MANUAL}
      <span class={["manual", { optional: Boolean(children) }]}><ManualLink page="index.html">Manual</ManualLink></span>
    {/if}
    <Help {keys} />
  </div>
</header>

<style>
  header {
    display: flex;
    gap: 1.5rem;
    align-items: center;
    min-height: 3.25rem;
    padding: 0 1rem;
    border-bottom: 1px solid var(--line);
    background: var(--surface);
  }
  .brand {
    display: inline-flex;
    gap: 0.5rem;
    align-items: center;
    color: var(--text);
    font-size: 1rem;
    font-weight: 650;
    letter-spacing: -0.01em;
    text-decoration: none;
  }
  .brand svg {
    width: 1.5rem;
    height: 1.5rem;
  }
  .tools {
    display: flex;
    gap: 0.25rem;
    margin-left: auto;
  }
  .tools > :global(button) {
    min-width: 2rem;
    padding: 0.25rem;
  }
  .manual {
    align-self: center;
    padding-inline: 0.5rem;
  }
  /* A page with a title needs the space. Its help links to the manual too. */
  @media (max-width: 999px) {
    .optional {
      display: none;
    }
  }
  @media (min-width: 761px) and (max-height: 48rem) {
    header {
      min-height: 2.5rem;
    }
  }
  @media (max-width: 720px) {
    header {
      gap: 0.5rem;
      padding: 0 0.5rem;
    }
    .brand {
      font-size: 0;
      gap: 0;
    }
  }
</style>
