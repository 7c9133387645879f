<script lang="ts">
  /** The button that opens a branch without the faults of `answer`. It is left out if the run cannot branch now. */
  import type { Run } from "../run/run.svelte";
  import type { FaultAnswer } from "../wire";

  let { run, answer, onfollow }: { run: Run; answer: FaultAnswer; onfollow: () => void } = $props();

  function undo() {
    void run.undoFaults(answer);
    onfollow();
  }
</script>

{#if run.isSimulated && !run.pendingActions.length}
  <button class="link small" title="Open a branch without {answer.lines.join(', ')}" onclick={undo}>Undo</button>
{/if}

<style>
  button {
    min-height: 1.5rem;
  }
</style>
