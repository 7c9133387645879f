<script lang="ts">
  /** Shows an error's title and details, with an optional retry button and a link to the start page. */
  import { START } from "../routing/routes";
  import { link } from "../routing/router.svelte";
  import type { Problem } from "../wire";

  let {
    problem,
    again,
    home = true,
  }: {
    problem: Problem;
    /** Called by the "Try again" button. If it is omitted, there is no such button. */
    again?: (() => void) | undefined;
    /** Whether to show a link to the start page. */
    home?: boolean;
  } = $props();
</script>

<div role="alert">
  <h1>{problem.title}</h1>
  <p>{problem.detail}</p>
</div>
{#if again}<button onclick={again}>Try again</button>{/if}
{#if home}<p><a {...link(START)}>Choose a scenario or another run</a></p>{/if}

<style>
  div {
    display: contents;
  }
</style>
