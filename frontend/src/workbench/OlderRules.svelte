<script lang="ts">
  /**
   * A button for a run that uses an older version of the simulation rules. It compares the run with the newest rules.
   */
  import { withSetting } from "../run/confSettings";
  import { router } from "../routing/router.svelte";
  import { scenarioLoader } from "../run/scenarioLoader.svelte";
  import type { RunInfo } from "../wire";

  let { info }: { info: RunInfo } = $props();

  function compare() {
    const conf = withSetting(info.conf, "RULES", String(info.newest_rules));
    void scenarioLoader.text(info.name, conf, { tick: info.tick, paused: true }, ({ id }) =>
      router.go({ name: "compare", a: info.id, b: id, more: [], tick: null }),
    );
  }
</script>

{#if info.origin === "run" && info.rules < info.newest_rules}
  <button
    class="bare small older-rules"
    title="Repeat this run with the simulator's newest rules, and compare the two runs"
    disabled={scenarioLoader.busy}
    onclick={compare}
  >
    rules {info.rules}<span>· compare with newest</span>
  </button>
{/if}

<style>
  button {
    color: var(--accent);
    white-space: nowrap;
  }
  @media (max-width: 1100px) {
    span {
      display: none;
    }
  }
</style>
