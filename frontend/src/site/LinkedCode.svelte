<script lang="ts">
  /** Opens a shared run on the static site. If the link contains code, the user must first read and accept it. */
  import { link } from "../routing/router.svelte";
  import { START } from "../routing/routes";
  import { codeOf, decodeRun, type SharedCode } from "../routing/shareLink";
  import Header from "../ui/Header.svelte";
  import { drafts, saveNode, writeDraft } from "./drafts.svelte";
  import { ACCEPTED_LINK, acceptLink } from "./linkSession";

  let { packed }: { packed: string } = $props();

  async function load({ node, source }: SharedCode) {
    const { error } = await saveNode(node, source);
    if (!drafts.has(node)) writeDraft(node, source);
    if (error) throw new Error(error);
  }
</script>

{#await Promise.all( [decodeRun(packed).then(codeOf), import("../app/SharedRunPage.svelte")] ) then [code, { default: SharedRunPage }]}
  {#if !code}
    <SharedRunPage encoded={packed} />
  {:else if packed === ACCEPTED_LINK}
    {#await load(code)}
      <Header />
      <main class="message" aria-busy="true"><h1>Loading {code.node}.py</h1></main>
    {:then}
      <SharedRunPage encoded={packed} />
    {:catch error}
      <Header />
      <main class="message">
        <h1>{code.node}.py cannot be loaded</h1>
        <p class="notice bad wrap" role="alert">{error.message}</p>
      </main>
    {/await}
  {:else}
    <Header />
    <main class="message">
      <h1>This link contains code</h1>
      <p class="wrap">
        {#if code.author}
          The link says that <strong><bdi>{code.author}</bdi></strong> wrote <code>{code.node}.py</code>. Nobody has
          checked whether that is true.
        {:else}
          <code>{code.node}.py</code> comes from the person who made the link. That person gave no name.
        {/if}
      </p>
      <p>
        The code would run in this tab, in a sandbox without network access. It cannot read or change your nodes and
        runs. But it can affect everything that this tab shows, including grades.
      </p>
      <p class="row">
        <button class="primary" onclick={() => acceptLink(packed)}>Run this code</button>
        <a {...link(START)}>No, thanks</a>
      </p>
      <!-- svelte-ignore a11y_no_noninteractive_tabindex (it scrolls) -->
      <pre class="small" tabindex="0" aria-label="{code.node}.py">{code.source}</pre>
    </main>
  {/if}
{/await}

<style>
  pre {
    width: 100%;
    padding: 0.75rem;
    overflow: auto;
    background: var(--sunk);
  }
</style>
