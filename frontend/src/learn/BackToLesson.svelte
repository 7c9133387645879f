<script lang="ts">
  /** A banner with a link back to the lesson, shown on the lesson's run and on its branches. */
  import { link } from "../routing/router.svelte";
  import type { Run } from "../run/run.svelte";
  import { pausedLesson } from "./progress";

  let { run }: { run: Run } = $props();

  const paused = pausedLesson();
  const related = $derived(paused !== null && run.family.some((member) => member.id === paused.run));
</script>

{#if paused && related}
  <p class="banner">
    <span>The lesson “{paused.title}” is paused. You can now experiment with its run.</span>
    <a {...link({ name: "learn", lesson: paused.lesson })}><strong>Back to the lesson</strong></a>
  </p>
{/if}

<style>
  p {
    justify-content: center;
  }
</style>
