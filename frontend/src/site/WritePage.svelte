<script lang="ts">
  /** Lists the user's nodes on the static site, and offers skeletons and examples from which to start a new node. */
  import { link } from "../routing/router.svelte";
  import { LESSONS } from "../routing/routes";
  import Header from "../ui/Header.svelte";
  import { beginDraft, deleteDraft, drafts } from "./drafts.svelte";
  import { startData } from "./siteFiles";

  let { node }: { node: string | null } = $props();
</script>

{#snippet choices(title: string, sources: Readonly<Record<string, string>>)}
  <h2>{title}</h2>
  <div class="row" role="group" aria-label={title}>
    {#each Object.entries(sources) as [name, source] (name)}
      <button title={/"""(.*?)("""|\n)/.exec(source)?.[1]} onclick={() => beginDraft(`my-${name}`, source)}>
        {name}
      </button>
    {/each}
  </div>
{/snippet}

<Header />
<main class="message">
  <h1>Write your own node</h1>
  {#if node && drafts.has(node)}
    <p>
      Press <strong>Save and run</strong> to start a run in which every peer uses <code>{node}.py</code>. Each time you
      save again, the page shows the same tick with the new code.
    </p>
  {:else}
    {#if node}<p class="notice bad">
        {node}.py is not saved in this browser. To send a node to someone, run it and press Share.
      </p>{/if}
    <p>
      A node is a Python class that every peer runs. Your code is stored only in this browser. <a {...link(LESSONS)}>
        Three lessons
      </a> show you how to write a node, step by step.
    </p>
    {#each drafts.keys() as name (name)}
      <p class="row">
        <a class="mono" {...link({ name: "write", node: name })}>{name}.py</a>
        <button class="bare small" aria-label="Delete {name}.py" onclick={() => deleteDraft(name)}>Delete</button>
      </p>
    {/each}
    {#await startData then { skeletons, examples }}
      {@render choices("Begin with a starter file", skeletons)}
      {@render choices("Change an example", examples)}
    {/await}
    <p class="quiet">Or drop a <code>.py</code> file on this page.</p>
  {/if}
</main>
