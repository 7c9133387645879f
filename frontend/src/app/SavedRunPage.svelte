<script lang="ts">
  /** The page of a saved run, which shows the dashboard or the story without a server. It is read-only. */
  import { lastTickOf, snapshotAfter } from "../routing/routes";
  import { untrack } from "svelte";
  import { scheduleUrl } from "../routing/addressBar";
  import { Run } from "../run/run.svelte";
  import { SavedSource, type SavedRun } from "../run/savedSource";
  import { copy } from "../ui/toasts.svelte";
  import Story from "../learn/Story.svelte";
  import Icon from "../ui/Icon.svelte";
  import ToastList from "../ui/ToastList.svelte";
  import { handleRunKey } from "../workbench/shortcuts";
  import Layout from "../workbench/Layout.svelte";

  let { saved }: { saved: SavedRun } = $props();

  /** Return the snapshot number for a URL fragment such as `#tick=226`, or null for any other fragment. */
  const tickOf = (hash: string): number | null => {
    const found = /^#tick=(\d{1,9})$/.exec(hash);
    return found && snapshotAfter(Number(found[1]));
  };
  /** Return the scene number in a URL fragment such as `#story=3`, or null for any other fragment. */
  const storyOf = (hash: string): number | null => {
    const found = /^#story=(\d{1,3})$/.exec(hash);
    return found ? Number(found[1]) : null;
  };
  const run = untrack(
    () => new Run(saved.info.id, tickOf(location.hash), (onUpdate) => new SavedSource(saved, onUpdate)),
  );

  const partial = $derived(
    saved.info.tick < saved.info.ticks ? `, the first ${saved.info.tick} of its ${saved.info.ticks} ticks` : "",
  );

  run.focus.story = storyOf(location.hash);

  /** Apply a new fragment. It is read from the event, because a cursor move may have changed the address bar since. */
  function onHashChange({ newURL }: HashChangeEvent) {
    const { hash } = new URL(newURL);
    const tick = tickOf(hash);
    run.focus.story = storyOf(hash);
    if (tick !== null) run.goTo(tick);
  }

  $effect(() => {
    const tick = run.model.pastTick;
    if (run.focus.story !== null) scheduleUrl(`#story=${run.focus.story}`);
    else scheduleUrl(tick === null ? "#" : `#tick=${lastTickOf(tick)}`);
  });
</script>

<svelte:window
  onkeydown={(event) => run.focus.story === null && handleRunKey(run, event)}
  onhashchange={onHashChange}
/>
{#if run.focus.story !== null}
  <Story {run} />
{:else}
  <Layout {run}>
    {#snippet top()}
      <p class="banner small" data-banner="saved">
        <span>
          <strong>A saved run{partial}.</strong> It is read-only. To change it, run its scenario in Ringscope.
        </span>
      </p>
    {/snippet}
    {#snippet source()}
      <button onclick={() => copy(saved.info.conf, ".conf of this run")}><Icon name="copy" /> Copy the .conf</button>
      <!-- svelte-ignore a11y_no_noninteractive_tabindex (it scrolls) -->
      <pre class="small" tabindex="0" aria-label="Text of the scenario">{saved.info.conf || saved.info.scenario}</pre>
    {/snippet}
  </Layout>
{/if}
<ToastList />

<style>
  pre {
    max-height: 30rem;
    padding: 0.5rem;
    overflow: auto;
    border-radius: 0.25rem;
    background: var(--sunk);
  }
</style>
