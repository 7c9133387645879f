<script lang="ts" generics="Page">
  /** Renders a page once its dynamically imported `code` has loaded, or an error message if loading fails. */
  import type { Snippet } from "svelte";
  import Header from "../ui/Header.svelte";

  let {
    code,
    onshown,
    children,
  }: { code: Promise<{ default: Page }>; onshown: () => void; children: Snippet<[Page]> } = $props();
</script>

{#await code}
  <p class="visually-hidden">Loading…</p>
{:then { default: page }}
  {@render children(page)}
  <template {@attach onshown}></template>
{:catch}
  <Header />
  <main class="message">
    <h1>This page could not be loaded</h1>
    <p>The server does not answer, or it was updated after you opened this page.</p>
    <button class="primary" onclick={() => location.reload()}>Load it again</button>
  </main>
{/await}
