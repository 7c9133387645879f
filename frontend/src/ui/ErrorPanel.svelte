<script lang="ts">
  /** A problem, with links to continue. */
  import { START } from "../routing/routes";
  import { link } from "../routing/router.svelte";
  import type { Problem } from "../wire";

  let {
    problem,
    again,
    home = true,
  }: {
    problem: Problem;
    /** Retries; undefined: no such button. */
    again?: () => void;
    /** Link to the start page. */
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
