<script lang="ts">
  /** The page of a run on the server. It shows the dashboard or the run's story. */
  import type { RunRoute } from "../routing/routes";
  import BackToLesson from "../learn/BackToLesson.svelte";
  import EditableStory from "../learn/EditableStory.svelte";
  import Dashboard from "../workbench/Dashboard.svelte";
  import FollowFile from "../workbench/FollowFile.svelte";

  let { route }: { route: RunRoute } = $props();
</script>

{#key route.run}
  <Dashboard {route}>
    {#snippet banner(run)}<BackToLesson {run} /><FollowFile {run} />{/snippet}
    {#snippet story(run)}<FollowFile {run} /><EditableStory {run} />{/snippet}
  </Dashboard>
{/key}
