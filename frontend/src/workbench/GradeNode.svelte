<script lang="ts">
  /** A button that grades the run's node with the course's scenarios. It is hidden if the node cannot be graded. */
  import { router } from "../routing/router.svelte";
  import type { Run } from "../run/run.svelte";

  let { run }: { run: Run } = $props();
</script>

{#if run.node?.can_be_graded}<button
    type="button"
    title="Run the course's scenarios with {run.node!.source}, and grade the runs"
    onclick={() => router.go({ name: "course", node: run.node!.reference })}
  >
    Grade my node
  </button>{/if}
