<script lang="ts">
  /** A banner that appears while the ring shows one peer's member list instead of the actual state. */
  import { peerAppearances } from "../../run/peers";
  import type { Run } from "../../run/run.svelte";

  let { run }: { run: Run } = $props();
  const members = $derived(run.observer === null ? [] : peerAppearances(run.shown!, run.observer, run.info!));
  const count = (status: string) => members.filter((appearance) => appearance.status === status).length;
</script>

{#if run.observer !== null}
  <p class="notice row small" data-banner="belief">
    <span>
      <strong>
        Local view of peer {run.observer}{run.isReplay ? ", from its log lines" : ", not the actual state"}:
      </strong>
      {count("alive")}
      {run.hasLoggedLists ? "listed" : "trusted"}{#if count("suspected")}, {count("suspected")} suspected{/if}{#if count("unlisted")},
        {count("unlisted")} not listed{/if}.
    </span>
    <button class="link" onclick={() => (run.observer = null)}>
      {run.isReplay ? "Show the whole log" : "Show the actual state"}
    </button>
  </p>
{/if}

<style>
  p {
    margin: 0.5rem 0.5rem 0 1rem;
  }
</style>
