<script lang="ts">
  /**
   * The page of an exercise. It shows the current step beside the run that tests the learner's file. If the server does
   * not have that file, it explains how to create it.
   */
  import { untrack } from "svelte";
  import { link } from "../routing/router.svelte";
  import { IS_SITE, LESSONS } from "../routing/routes";
  import type { Headline } from "../run/headline";
  import { nodeOnPage } from "../run/nodeOnPage.svelte";
  import { servedFiles } from "../run/servedFiles.svelte";
  import CopyField from "../ui/CopyField.svelte";
  import Header from "../ui/Header.svelte";
  import type { Exercise } from "../wire";
  import Dashboard from "../workbench/Dashboard.svelte";
  import NodeWarnings from "../workbench/NodeWarnings.svelte";
  import ExerciseCard from "./ExerciseCard.svelte";
  import { ExercisePlayer } from "./exercisePlayer.svelte";
  import Story from "./Story.svelte";

  let { exercise }: { exercise: Exercise } = $props();

  const player = untrack(() => new ExercisePlayer(exercise));
  const error = $derived(player.file?.error ?? player.error);
  const verdict: Headline = $derived.by(() => {
    const [result, step] = [player.results[player.index], `Step ${player.index + 1}`];
    if (error || !result) return { text: `${step} is ${error ? "not checked" : "being checked"}.`, tone: "plain" };
    return result.passed
      ? { text: `${step} has passed.`, tone: "good" }
      : { text: `${step} has not passed yet.`, tone: "doubtful" };
  });
  servedFiles.follow();

  $effect(() => {
    nodeOnPage.exercise = exercise.node;
    return () => (nodeOnPage.exercise = null);
  });
  $effect(() => {
    void player.index;
    if (player.node) untrack(() => void player.check());
    return () => player.stop();
  });
</script>

{#if player.node && player.route}
  {#key player.route.run}
    <Dashboard route={player.route} {verdict}>
      {#snippet banner(run)}<NodeWarnings {run} />{/snippet}
      {#snippet card()}<ExerciseCard {player} />{/snippet}
      {#snippet story(run)}<Story {run} />{/snippet}
    </Dashboard>
  {/key}
{:else}
  <Header />
  <main class="message">
    <h1>{exercise.title}</h1>
    <p>{exercise.summary}</p>
    {#if error}
      <p class="notice bad" role="alert">{error}</p>
    {:else if player.node || !servedFiles.all || IS_SITE}
      <p class="quiet" role="status">Checking {exercise.node}.py…</p>
    {:else}
      <p>
        You write Python in your own editor, and this page checks it whenever you save. This server has no
        <code>{exercise.node}.py</code>. If you started the server, stop it with Ctrl+C. Then, on your own machine:
      </p>
      <div class="stack commands">
        <CopyField label="Create a starter file" what="first command" text="ringscope new {exercise.node}" />
        <CopyField
          label="Start a server with the file"
          what="second command"
          text="ringscope serve {exercise.node}.py"
        />
      </div>
      <p>
        If the new server has the same address, this page continues automatically. Otherwise, open the new address and
        choose this lesson under <em> Learn </em>.
      </p>
    {/if}
    <p><a {...link(LESSONS)}>All lessons</a></p>
  </main>
{/if}

<style>
  .commands {
    width: 100%;
  }
</style>
