<script lang="ts">
  /** An error box that shows why the server refused to start a scenario. */
  import { scenarioLoader } from "../run/scenarioLoader.svelte";

  const rejected = $derived(scenarioLoader.rejected);
  let box: HTMLElement | undefined = $state();
  $effect(() => {
    if (rejected) box?.focus();
  });

  const close = () => (scenarioLoader.rejected = null);

  function closeOnEscape(event: KeyboardEvent) {
    if (!rejected || event.key !== "Escape") return;
    event.preventDefault(); // This makes the other Escape handlers ignore the key press.
    close();
  }
</script>

<svelte:window onkeydowncapture={closeOnEscape} />
{#if rejected}
  <div class="refusal raised" role="alert" tabindex="-1" bind:this={box}>
    <h2>{rejected.what} was not started</h2>
    <pre>{rejected.problem.detail || rejected.problem.title}</pre>
    <button onclick={close}>Close</button>
  </div>
{/if}

<style>
  .refusal {
    position: fixed;
    top: 5rem;
    left: 50%;
    z-index: 45;
    display: grid;
    gap: 0.75rem;
    justify-items: start;
    width: min(40rem, calc(100vw - 2rem));
    padding: 1.25rem;
    translate: -50% 0;
    border-top: 3px solid var(--failed);
  }
  pre {
    width: 100%;
    max-height: 40vh;
    margin: 0;
    padding: 0.75rem;
    overflow: auto;
    border-radius: 0.25rem;
    background: var(--failed-soft);
    font-size: var(--small);
    white-space: pre-wrap;
  }
</style>
