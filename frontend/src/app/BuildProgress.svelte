<script lang="ts">
  /** Shows what a new installation still builds in the background, and which requests wait for that. */
  import { readHealth } from "../run/api";
  import type { Health } from "../wire";

  const POLL_MILLISECONDS = 1000;

  let health: Health | null = $state.raw(null);

  async function poll() {
    health = await readHealth().catch(() => null);
    if (health?.compiling || health?.is_building_saved_page) setTimeout(poll, POLL_MILLISECONDS);
  }
  void poll();
</script>

{#if health?.compiling}
  {@const { kernel, kernels, max_peers } = health.compiling}
  <p class="banner small" role="status">
    <!-- Linking follows the last kernel, so the bar must not be full before that. -->
    <label>Compiling the simulation, only this once <progress value={kernel} max={kernels + 1}></progress></label>
    <span>Small runs work now. Runs of more than {max_peers} peers, searches and grading jobs start afterwards.</span>
  </p>
{/if}
{#if health?.is_building_saved_page}
  <p class="banner small" role="status">Building the page for saved runs. A download of run.html starts afterwards.</p>
{/if}

<style>
  progress {
    width: 5rem;
    margin-left: 0.5rem;
    vertical-align: middle;
  }
</style>
