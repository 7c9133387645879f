<script lang="ts">
  /** The switch that makes clients send an operation in each tick, and the count of their answers so far. */
  import { isUnanswered } from "../../run/operations";
  import { formatCount } from "../../run/phrasing";
  import type { Run } from "../../run/run.svelte";

  let { run }: { run: Run } = $props();

  const HELP = "Adds LOAD to the scenario: clients create 20 keys, and then read or update one in each tick";

  const loads = $derived(run.info?.loads ?? []);
  const isOn = $derived(loads.some(([first, end]) => first <= run.cursor && run.cursor < end));
  const since = $derived(loads.find(([first]) => first < run.cursor)?.[0] ?? Infinity);
  const ended = $derived(run.operations.filter(({ started, ended }) => started >= since && ended !== null));
  const unanswered = $derived(ended.filter(isUnanswered).length);
</script>

<div class="row small">
  <button
    role="switch"
    aria-checked={isOn}
    disabled={run.disabledReason !== null}
    title={run.disabledReason ?? HELP}
    onclick={() => run.switchLoad(!isOn)}
  >
    <i aria-hidden="true"></i>Busy clients
  </button>
  {#if ended.length}
    <span class={unanswered ? "bad" : "quiet"} title="The operations since tick {since} that have ended" data-answered>
      {formatCount(ended.length - unanswered)} of {formatCount(ended.length)} answered
    </span>
  {/if}
</div>

<style>
  .row {
    --gap: 0 0.5rem;
    justify-content: space-between;
  }
  button {
    gap: 0.375rem;
    min-height: 1.5rem;
    padding: 0;
    border: 0;
    background: none;
  }
  i {
    box-sizing: content-box;
    width: 1.5rem;
    height: 0.75rem;
    padding: 1px;
    border: 1px solid currentColor;
    border-radius: 1rem;
  }
  i::before {
    content: "";
    display: block;
    width: 0.75rem;
    height: 0.75rem;
    border-radius: 50%;
    background: currentColor;
  }
  [aria-checked="true"] i {
    color: var(--accent);
    background: var(--accent-soft);
  }
  [aria-checked="true"] i::before {
    margin-left: auto;
  }
  span {
    font-variant-numeric: tabular-nums;
  }
</style>
