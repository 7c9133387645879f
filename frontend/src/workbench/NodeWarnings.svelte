<script lang="ts">
  /** Warning banners for a file that fails to load, for C++ build problems, and for a nondeterministic node. */
  import { canInspectCpp } from "../cpp/looks";
  import Review from "../cpp/Review.svelte";
  import { ApiError, readDeterminism, UNAUTHORIZED } from "../run/api";
  import { nodeOnPage } from "../run/nodeOnPage.svelte";
  import type { Run } from "../run/run.svelte";
  import { servedFiles } from "../run/servedFiles.svelte";
  import { standings } from "../run/standings.svelte";

  let { run }: { run: Run } = $props();

  const hasNode = $derived(Boolean(run.info?.node));
  const brokenFiles = $derived(run.info ? servedFiles.ofRun(run.info).filter(({ error }) => error) : []);
  let difference: string | null = $state(null);
  /** Whether the banner with the grade already explains why runs differ. */
  const isExplained = $derived(standings.of(run.info?.node?.reference ?? "")?.next?.id === "memory-error");

  $effect(() => {
    nodeOnPage.run = run;
    return () => (nodeOnPage.run = null);
  });
  $effect(() => {
    if (!hasNode) return;
    readDeterminism(run.id).then(
      (answer) => (difference = answer.difference),
      (error: ApiError) => {
        const isOutdated = error.problem.type.endsWith(":outdated");
        difference =
          error.problem.status && error.problem.status !== UNAUTHORIZED && !isOutdated
            ? `Ringscope could not run the node a second time to compare the results. ${error.message}`
            : null;
      },
    );
  });
</script>

{#each nodeOnPage.exercise || nodeOnPage.editing ? [] : brokenFiles as { name, error } (name)}
  <p class="banner" role="alert">
    <strong class="lines">{error}</strong>
    <span>This run and its result belong to an earlier version. The page keeps them until the file loads again.</span>
  </p>
{/each}
{#if canInspectCpp(run)}<Review {run} />{/if}
{#if difference && !isExplained}<p class="banner" role="alert">{difference}</p>{/if}

<style>
  .lines {
    max-height: 30vh;
    overflow: auto;
    white-space: pre-line;
  }
  .banner {
    background: var(--failed-soft);
  }
</style>
