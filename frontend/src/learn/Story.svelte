<script lang="ts">
  /** A run as a story: a large ring, one caption per scene, and a pause after each. */
  import { onDestroy, tick, untrack } from "svelte";
  import { START } from "../routing/routes";
  import { link } from "../routing/router.svelte";
  import { groupsOf } from "../ring/faultShapes";
  import type { Run } from "../run/run.svelte";
  import Header from "../ui/Header.svelte";
  import type { KeyHelp } from "../ui/Help.svelte";
  import { takeFocus } from "../ui/focus";
  import ErrorPanel from "../ui/ErrorPanel.svelte";
  import type { Lesson, LessonStep } from "../wire";
  import Share from "../workbench/Share.svelte";
  import EditStory from "./EditStory.svelte";
  import { isCustom } from "./customLessons";
  import Prose from "./Prose.svelte";
  import Quiz from "./Quiz.svelte";
  import ShareLesson from "./ShareLesson.svelte";
  import StoryRing from "./StoryRing.svelte";
  import { StoryPlayer } from "./storyPlayer.svelte";

  let { run, lesson = null }: {
    run: Run;
    /** Lesson to show instead of the run's own story. */
    lesson?: Lesson | null;
  } = $props();

  const KEYS: KeyHelp = [
    ["→  Space  Page ↓", "next"],
    ["←  Page ↑", "back"],
    ["1 … 9", "chapter"],
    ["Home  End", "first, last scene"],
    ["a", "autoplay on, off"],
    ["g", "guess first"],
    ["p", "present in full screen; a click continues"],
    ["Esc", "end the presentation"],
    ["w", "open the workbench here"],
  ];
  /** Shown until the story is loaded. */
  const NOTHING: LessonStep = { tick: 0, text: "", highlights: [], question: null, chapter: "", since: null, asked: [], hunt: null, wrong: false };
  const player = untrack(() => new StoryPlayer(run, () => lesson ?? run.story.lesson, lesson !== null));
  const { quizMode, autoplay, moving, step, index } = $derived(player);
  let presenting = $state(false);
  let width = $state(innerWidth);
  let captionBox: HTMLElement | undefined = $state();
  const isNarrow = $derived(width < 900);
  const ready = $derived(run.shown !== null && run.info !== null);
  const [title = "", note = ""] = $derived((step?.text ?? "").split(/\n\s*\n/));
  /** First sentence of the caption, and the rest, which appears when the scene has been played. */
  const [done = "", outcome = ""] = $derived(title.split(/(?<=^[^.]*\.) (.*)/s));

  // Start with the first version of the story that has the scene; later ones only replace the captions.
  const canBegin = $derived(step !== null && ready);
  $effect(() => {
    if (canBegin) untrack(() => player.begin());
  });
  $effect(() => {
    const actions = run.info?.actions ?? [];
    if (!lesson) untrack(() => void run.story.load(actions));
  });
  onDestroy(() => player.close());

  /** Maximum number of rings side by side. */
  const MAX_RINGS = 4;
  /** Sides of a partition, each with its own ring; empty: one ring. */
  const sides = $derived.by(() => {
    const cut = run.faults.filter(({ does }) => does === "cuts");
    const groups = cut.map(({ links }) => groupsOf(links, run.size)).find((groups) => groups !== null) ?? [];
    return groups.length > MAX_RINGS ? [] : groups;
  });
  const ringScale = $derived(isNarrow ? 1.1 : sides.length > 2 ? 1.35 : sides.length ? 1.65 : 1.6);

  const chapter = $derived(player.chapters.findLastIndex((first) => first <= index));

  // Hide truncated names of chapters; the current one may overlap the next.
  let names: HTMLElement | undefined = $state();
  $effect(() => {
    void [width, player.chapters, chapter];
    for (const name of names?.querySelectorAll("button") ?? []) name.classList.toggle("cut", name.scrollWidth > name.clientWidth + 1);
  });

  /** Open the workbench at the same tick and selection. */
  function openWorkbench() {
    const named = (kind: string) => step?.highlights.find((one) => one.kind === kind)?.what ?? null;
    if (named("key") !== null) run.selectKey(named("key"), Number(named("operation")) || null);
    run.focus.story = null;
    void takeFocus();
  }
  function next() {
    if (!player.next() && !presenting) openWorkbench();
  }

  async function present() {
    presenting = !presenting;
    if (presenting) await document.documentElement.requestFullscreen?.().catch(() => {});
    else if (document.fullscreenElement) await document.exitFullscreen();
  }

  /** While presenting, a click shows the next scene. */
  function click({ target }: MouseEvent) {
    if (presenting && !(target as HTMLElement).closest("button, a, form")) next();
  }

  function key(event: KeyboardEvent) {
    const target = event.target as HTMLElement;
    if (event.key === "?" || event.ctrlKey || event.metaKey || event.altKey || document.querySelector("dialog[open]")) return;
    if (target.closest("input, select, textarea") && !["PageDown", "PageUp"].includes(event.key)) return;
    if ((event.key === " " || event.key === "Enter") && target.closest("button, a")) return event.stopImmediatePropagation();
    const does: Record<string, () => void> = {
      ...Object.fromEntries([" ", "ArrowRight", "PageDown", "Enter"].map((name) => [name, next])),
      ...Object.fromEntries(["ArrowLeft", "PageUp", "Backspace"].map((name) => [name, () => player.back()])),
      Home: () => player.go(0),
      End: () => player.go(player.steps.length - 1),
      a: () => player.toggleAutoplay(),
      g: () => (player.quizMode = !player.quizMode),
      p: () => void present(),
      w: openWorkbench,
      ...(presenting ? { Escape: () => void present() } : {}),
    };
    const first = /^[1-9]$/.test(event.key) ? player.chapters[Number(event.key) - 1] : undefined;
    const act = first === undefined ? does[event.key] : () => player.go(first);
    event.stopImmediatePropagation(); // not to the workbench's shortcuts
    if (!act) return;
    event.preventDefault();
    act();
  }

  async function answer(choice: number) {
    player.answer(choice);
    await tick();
    captionBox?.querySelector<HTMLElement>("[role=status]")?.focus();
  }
</script>

<svelte:window bind:innerWidth={width} onkeydowncapture={key} onclick={click} />
<svelte:document onfullscreenchange={() => !document.fullscreenElement && (presenting = false)} />
<div class="story" class:presenting class:moving>
  {#if !presenting}
    <Header home={!run.source.offline} keys={KEYS}>
      <span class="name one-line">{lesson?.title ?? run.info?.name}</span>
      {#snippet tools()}
        <button class="bare" aria-pressed={quizMode} title="Answer a question before each turning point (G)" onclick={() => (player.quizMode = !quizMode)}>Guess first</button>
        <button class="bare wide" title="Full screen, without controls (P)" onclick={present}>Present</button>
        {#if run.info && !run.source.offline && !run.isReplay && (!lesson || isCustom(lesson.name))}<EditStory {run} custom={lesson?.name ?? null} step={index} />{/if}
        {#if lesson}<ShareLesson {lesson} />{:else if run.info && !run.source.offline}<Share {run} />{/if}
      {/snippet}
    </Header>
  {/if}
  {#if run.model.problem}
    <main class="message"><ErrorPanel problem={run.model.problem} home={!run.source.offline} /></main>
  {:else}
    <div class="picture" class:parts={sides.length} class:many={sides.length > 2} role="group" aria-label="State at tick {run.tick}">
      {#if ready}
        {#each sides.length ? sides : [null] as side, i (i)}
          <div class="world"><StoryRing {run} step={step ?? NOTHING} {side} time={player.time} scale={ringScale} /></div>
        {/each}
      {/if}
    </div>
    <main class="words" bind:this={captionBox}>
      <p class="when"><b>tick {run.tick}</b> {player.timeSince}</p>
      <div class="caption" class:asking={player.asking} aria-live="polite">
        {#if player.asking && step?.question}
          <Quiz question={step.question} answer={player.answers[index] ?? null} onanswer={answer} />
        {:else if step}
          <h1><Prose plain text={done} />{#if !moving && outcome}{" "}<span class:wrong={step.wrong}><Prose plain text={outcome} /></span>{/if}</h1>
          {#if !moving}<p><Prose plain text={note} /></p>{/if}
        {:else if run.story.problem}
          <ErrorPanel problem={run.story.problem} home={false} />
        {:else}
          <h1 class="quiet">{run.info?.name ?? ""}</h1>
        {/if}
      </div>
      <div class="go">
        <button class="back" disabled={!index} onclick={() => player.back()}>Back</button>
        <button class="primary next" disabled={!step || (player.asking && player.answers[index] === undefined)} onclick={next}>{!player.last || moving ? "Next" : run.source.offline ? "Open the workbench" : "Try it yourself"}</button>
        {#if !player.last || moving}
          <button class="bare auto" aria-pressed={autoplay} onclick={() => player.toggleAutoplay()}>{autoplay ? "Pause" : "Autoplay"}</button>
        {:else if !lesson && !run.source.offline}
          <a class="auto" {...link(START)}>Other scenarios</a>
        {/if}
      </div>
    </main>
    <div class="foot">
      <nav aria-label="Chapters" bind:this={names}><ol>
        {#each player.chapters as first, i (first)}
          {@const many = (player.chapters[i + 1] ?? player.steps.length) - first}
          <li style:flex-grow={many + 1}>
            <button class="bare one-line" aria-current={i === chapter ? "step" : undefined} onclick={() => player.go(first)}>{player.steps[first]!.chapter || "Beginning"}</button>
            <span class="bars" aria-hidden="true">
              {#each { length: many } as _, k (k)}<i class:done={first + k < index} class:at={first + k === index}></i>{/each}
            </span>
          </li>
        {/each}
      </ol></nav>
      <button class="bare bench" class:over={player.last && !moving} title="W" onclick={openWorkbench}>Open the workbench here</button>
    </div>
  {/if}
</div>

<style>
  /* All sizes have one unit, so that the layout is the same on a projector. */
  .story {
    --u: max(13px, min(calc(100vh / 56.25), calc(100vw / 84)));
    display: grid;
    grid-template: auto minmax(0, 1fr) auto / minmax(0, 1fr) calc(30 * var(--u));
    height: 100dvh;
    overflow: hidden;
    background: var(--surface);
    font-size: var(--u);
  }
  .story > :global(header) {
    grid-column: 1 / -1;
  }
  .name {
    font-weight: 600;
  }
  .picture {
    position: relative;
    grid-row: 2;
    min-width: 0;
    min-height: 0;
  }
  .world {
    position: absolute;
    inset: 0;
  }
  /* The gaps between the rings represent the partition. */
  .parts {
    display: grid;
    grid-template-columns: 1fr 1fr;
    gap: 3px;
    margin-right: 1.5em;
    background: var(--failed);
  }
  .parts .world {
    position: relative;
    min-width: 0;
    min-height: 0;
    background: var(--surface);
  }
  .many .world:last-child:nth-child(odd) {
    grid-column: 1 / -1;
  }
  .words {
    display: flex;
    flex-direction: column;
    grid-row: 2;
    grid-column: 2;
    min-height: 0;
    padding: 7em 1.5em 3em 1em;
  }
  .when {
    margin-bottom: 0.8em;
    color: var(--quiet);
    font-size: 1.25em;
  }
  .when b {
    margin-right: 0.4em;
    color: var(--text);
    font-weight: 600;
  }
  .caption {
    min-height: 0;
    overflow: auto;
  }
  h1 {
    font-size: 2.5em;
    font-weight: 640;
    letter-spacing: -0.02em;
    line-height: 1.16;
    text-wrap: balance;
    overflow-wrap: anywhere;
  }
  /* Same style as keys on the ring. */
  .caption :global(code) {
    padding: 0;
    background: none;
    color: var(--accent);
    font: inherit;
  }
  .wrong {
    color: var(--failed);
  }
  .wrong :global(code) {
    color: inherit;
    font-style: italic;
  }
  .caption p {
    margin-top: 0.8em;
    color: var(--quiet);
    font-size: 1.4em;
    line-height: 1.42;
    text-wrap: pretty;
  }
  .caption :global(form) {
    border: 0;
    font-size: 1.25em;
  }
  .caption :global(:is(.choice, form button)) {
    font-size: inherit;
  }
  .go {
    display: flex;
    gap: 0.75em;
    align-items: center;
    margin-top: auto;
    padding-top: 1em;
  }
  .go button {
    height: 3.25em;
    padding: 0 1.4em;
    border-radius: 1.7em;
    font-weight: 600;
  }
  .go .next {
    min-width: 9em;
  }
  .go .auto {
    padding: 0 0.5em;
    color: var(--quiet);
    font-weight: 500;
  }
  .foot {
    display: flex;
    gap: 1.5em;
    align-items: end;
    grid-row: 3;
    grid-column: 1 / -1;
    padding: 0.5em 1.5em 1em;
  }
  nav {
    flex: 1;
    min-width: 0;
  }
  ol {
    display: flex;
    gap: 0.6em;
    min-width: 0;
  }
  li {
    flex: 1 1 0;
    min-width: 0;
  }
  li button {
    display: block;
    width: 100%;
    min-height: 0;
    padding: 0.3em 0;
    color: var(--quiet);
    text-align: left;
  }
  li :global(.cut:not([aria-current])),
  li:has(:global(.cut[aria-current])) + li button {
    color: transparent;
  }
  li :global(.cut[aria-current]) {
    overflow: visible;
  }
  li button[aria-current] {
    color: var(--text);
    font-weight: 600;
  }
  .bars {
    display: flex;
    gap: 0.2em;
    align-items: center;
    height: 0.8em;
  }
  .bars i {
    flex: 1;
    height: 0.375em;
    border-radius: 0.2em;
    background: var(--line);
  }
  .bars .done {
    background: color-mix(in srgb, var(--accent) 45%, var(--surface));
  }
  .bars .at {
    height: 0.75em;
    background: var(--accent);
  }
  .bench {
    color: var(--accent);
    font-weight: 550;
  }
  /* The large button opens the workbench, too. */
  .over {
    visibility: hidden;
  }
  .presenting {
    grid-template-columns: minmax(0, 1fr) calc(31 * var(--u));
  }
  .presenting .picture {
    margin-top: 1.5em;
  }
  .presenting h1 {
    font-size: 2.9em;
  }
  .presenting .caption p {
    font-size: 1.75em;
  }
  .presenting .when {
    font-size: 1.5em;
  }
  .presenting :is(.go, .bench, li button) {
    display: none;
  }
  @media (max-width: 899px) {
    .story {
      --u: 16px;
      grid-template: auto minmax(0, 1fr) auto auto auto / minmax(0, 1fr);
    }
    .words {
      grid-row: 3;
      grid-column: 1;
      padding: 0 1.25em;
    }
    .caption {
      height: max(11.5em, min(14em, 31dvh));
    }
    .asking {
      height: auto;
      max-height: 55dvh;
    }
    .when {
      margin-bottom: 0.3em;
      font-size: 1em;
    }
    h1 {
      font-size: 1.5em;
    }
    .caption p {
      margin-top: 0.4em;
      font-size: 1.0625em;
    }
    .go {
      order: 2;
      padding: 0.5em 0;
    }
    .go .next {
      flex: 1;
    }
    .auto,
    .story :global(.wide),
    .foot button {
      display: none;
    }
    .foot {
      grid-row: 4;
      grid-column: 1;
      padding: 0.25em 1.25em 0.75em;
    }
    .parts {
      margin: 0;
    }
    .parts:not(.many) {
      grid-template: 1fr 1fr / 1fr;
    }
  }
</style>
