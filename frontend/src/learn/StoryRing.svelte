<script lang="ts">
  /** Draws the ring for a scene, or for one side of a partition, and highlights the peers that the scene is about. */
  import Ring from "../ring/Ring.svelte";
  import { findFigure, groupFigure } from "./sceneFigure";
  import { composeRing } from "./sceneRing";
  import { readScene, type SceneSetting } from "./sceneSubject";
  import StoryCenter from "./StoryCenter.svelte";

  let {
    run,
    step,
    side,
    isLesson,
    isNarrow,
    time,
    scale,
  }: SceneSetting & {
    /** The current time in ticks. It is fractional during an animation. */
    time: number;
    scale: number;
  } = $props();

  const scene = $derived(readScene({ run, step, side, isLesson, isNarrow }));
  const { content, highlighted, selected, faults } = $derived(composeRing(scene));
  const operation = $derived(scene.subject.kind === "operation" ? scene.subject.operation : null);
  const trace = $derived(scene.subject.kind === "operation" ? scene.subject.trace : null);
  const hasPointers = $derived(selected !== null && Boolean(content.appearances[selected - 1]?.pointers));
</script>

<Ring
  mode="story"
  {content}
  {highlighted}
  selected={selected === null ? null : { type: "peer", peer: selected }}
  {scale}
>
  {#snippet over(places)}
    <StoryCenter
      {places}
      {operation}
      {trace}
      wrong={step.wrong || (operation !== null && run.wrong.has(operation.transaction))}
      {time}
      key={scene.key}
      holders={scene.holders}
      figure={findFigure(scene)}
      alive={groupFigure(scene)}
      fault={faults.central}
      hasMark={operation !== null && faults.all.some(({ peers }) => peers.includes(operation.coordinator))}
      bare={faults.onLinks.length > 0 || hasPointers}
    />
  {/snippet}
</Ring>
