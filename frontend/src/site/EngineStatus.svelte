<script lang="ts">
  /** Shows a progress bar while the in-browser engine is loading, and a banner if it hangs or has failed. */
  import { engine } from "./engine.svelte";
  import { journal } from "./journal";

  const megabytes = (bytes: number) => (bytes / 1e6).toFixed(1);
  const clearRunsAndRestart = () => journal.clear().then(() => engine.start());
</script>

{#if engine.state === "failed"}
  <p class="banner" role="alert">
    {engine.error}
    {#if engine.isSupported}<button class="link" onclick={() => engine.start()}>Start it again</button>{/if}
    {#if engine.suspectsJournal}<button class="link" onclick={clearRunsAndRestart}>
        Delete all stored runs and start again
      </button>{/if}
  </p>
{:else if engine.isSilent}
  <p class="banner">
    <span role="alert">The engine does not answer. Either it is busy computing, or a node is in an endless loop.</span>
    <button class="link" onclick={() => engine.start()}>Restart the engine</button>
  </p>
{:else if engine.state !== "ready"}
  <label class="loading small">
    {engine.state === "loading"
      ? `Loading the engine, ${megabytes(engine.loaded)} of ${megabytes(engine.size)} MB`
      : "Starting the engine"}
    <progress value={(0.8 * engine.loaded) / engine.size}></progress>
  </label>
{/if}

<style>
  .banner {
    background: var(--failed-soft);
  }
  /* This floats above the page, so that the layout does not shift when it disappears. */
  .loading {
    position: fixed;
    top: 0;
    left: 50%;
    z-index: 40;
    display: grid;
    padding: 0.25rem 0.75rem;
    border-radius: 0 0 0.375rem 0.375rem;
    background: var(--raised);
    box-shadow: var(--shadow);
    white-space: nowrap;
    translate: -50%;
    pointer-events: none;
  }
  progress {
    width: 100%;
    height: 0.5rem;
    accent-color: var(--accent);
  }
</style>
