<script lang="ts">
  /** Header of a run: name, seed, id and state. */
  import type { Run } from "../run/run.svelte";
  import { takeFocus } from "../ui/focus";
  import { copy } from "../ui/toasts.svelte";
  import Header from "../ui/Header.svelte";
  import Icon from "../ui/Icon.svelte";
  import OlderRules from "./OlderRules.svelte";
  import Share from "./Share.svelte";

  let { run }: { run: Run } = $props();
  const info = $derived(run.info);
  const saved = $derived(run.source.offline);
  /** CSS class and label of the state. */
  const [state, word] = $derived.by(() => {
    if (saved) return ["saved", "saved"];
    if (run.model.link === "live") return [info?.state ?? "", run.isReplay ? "replay" : (info?.state ?? "")];
    return run.model.link === "lost" ? ["lost", "no connection"] : ["connecting", "connecting"];
  });

  function openStory() {
    run.focus.story = 0;
    void takeFocus();
  }
</script>

{#snippet fact(name: string, value: string, what: string, copied: string)}
  <button class="bare {name}" title="Copy the {what}" onclick={() => copy(copied, what)}>
    <span class="quiet">{name}</span>
    {value}
    <Icon name="copy" size={0.8} />
  </button>
{/snippet}

<Header home={!saved}>
  <div class="facts-of-run">
    {#if info}
      <strong class="one-line">{info.name}</strong>
      {#if !run.isReplay}{@render fact("seed", String(info.seed), "seed", String(info.seed))}{/if}
      {@render fact("run", info.id.slice(0, 10), "link to this tick", location.href)}
      <span class="pill small {state}">{word}</span>
      {#if !saved}<OlderRules {info} />{/if}
    {:else}
      <span class="quiet">{word}…</span>
    {/if}
  </div>
  {#snippet tools()}
    {#if info}<button class="bare story" title="Show the run as a story, from this tick on" onclick={openStory}>Story</button>{/if}
    {#if info && !saved}<Share {run} />{/if}
  {/snippet}
</Header>

<style>
  .facts-of-run {
    display: flex;
    flex: 1;
    gap: 0.5rem;
    align-items: center;
    min-width: 0;
  }
  strong {
    margin-right: 0.5rem;
  }
  button {
    padding: 0.25rem 0.5rem;
  }
  .story {
    color: var(--accent);
    font-weight: 600;
  }
  button :global(svg) {
    color: var(--quiet);
  }
  .pill {
    margin-left: 0.5rem;
    padding: 0.0625rem 0.5rem;
  }
  .running {
    background: var(--alive-soft);
    color: var(--alive);
  }
  .broken,
  .lost {
    background: var(--failed-soft);
    color: var(--failed);
  }
  @media (max-width: 720px) {
    .run {
      display: none;
    }
    strong,
    .pill {
      margin: 0;
    }
  }
  @media (max-width: 480px) {
    /* The playback controls show these states, too. */
    .pill:not(.lost, .broken):has(+ :global(.older-rules)),
    .seed {
      display: none;
    }
  }
</style>
