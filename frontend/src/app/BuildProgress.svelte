<script lang="ts">
  /** Shows what a new installation still builds in the background, and which requests wait for that. */
  import { readHealth } from "../run/api";
  import type { Health } from "../wire";

  const POLL_MILLISECONDS = 1000;

  let health: Health | null = $state.raw(null);
  const isBuilding = $derived.by(() => Boolean(health?.compiling || health?.is_building_saved_page));

  async function poll() {
    health = await readHealth().catch(() => null);
    if (isBuilding) setTimeout(poll, POLL_MILLISECONDS);
  }
  void poll();

  let height = $state(0);
  // A page that fills the window subtracts this, so that its controls stay in sight.
  $effect(() => document.documentElement.style.setProperty("--build-banner", `${isBuilding ? height : 0}px`));
</script>

{#if health && isBuilding}
  <p class="banner small" role="status" data-panel="build" bind:offsetHeight={height}>
    {#if health.compiling}
      {const { kernel, kernels, max_peers } = $derived(health.compiling)}
      <span>
        <!-- Linking follows the last kernel, so the bar must not be full before that. -->
        <progress aria-label="Compiling" value={kernel} max={kernels + 1}></progress>
        Compiling the simulation. Small runs work now. Runs of over {max_peers} peers, searches and grading jobs wait.
      </span>
    {/if}
    {#if health.is_building_saved_page}<span>Preparing the download of runs as HTML.</span>{/if}
  </p>
{/if}

<style>
  progress {
    width: 5rem;
    margin-right: 0.5rem;
    vertical-align: middle;
  }
</style>
