<script lang="ts">
  /** The screen for stories and lessons. It shows a large picture with one caption or question at a time. */
  import { onDestroy, type Snippet, untrack } from "svelte";
  import { START } from "../routing/routes";
  import { link } from "../routing/router.svelte";
  import type { Run } from "../run/run.svelte";
  import Header from "../ui/Header.svelte";
  import type { KeyHelp } from "../ui/Help.svelte";
  import { takeFocus } from "../ui/focus";
  import ErrorPanel from "../ui/ErrorPanel.svelte";
  import type { Lesson } from "../wire";
  import Share from "../workbench/Share.svelte";
  import Caption from "./Caption.svelte";
  import Chapters from "./Chapters.svelte";
  import Quiz from "./Quiz.svelte";
  import { highlightsOf, selectKeyOf, suggestionsOf } from "./scene";
  import ScenePicture from "./ScenePicture.svelte";
  import ShareLesson from "./ShareLesson.svelte";
  import { StoryPlayer } from "./storyPlayer.svelte";

  let {
    run,
    lesson = null,
    player = new StoryPlayer(run),
    editTools,
    editor,
    onedit,
    audience,
    children,
    onward,
  }: {
    run: Run;
    /** A lesson to show instead of the run's own story. */
    lesson?: Lesson | null;
    player?: StoryPlayer;
    /** Extra buttons for the header. */
    editTools?: Snippet;
    // Shown instead of the caption while a draft is being edited.
    editor?: Snippet;
    /** Called when the user clicks the caption. */
    onedit?: (() => void) | undefined;
    /** Shown above the caption. */
    audience?: Snippet;
    /** Shown below the caption. */
    children?: Snippet;
    /** The link that is shown at the end of a lesson, such as one to the next lesson. */
    onward?: Snippet;
  } = $props();

  const KEYS: KeyHelp = [
    ["→  Space  Page ↓", "go to the next scene; at a question, see what happens"],
    ["←  Page ↑", "back"],
    ["1 … 9", "go to a chapter; at a question, choose an answer"],
    ["Home  End", "go to the first or last scene"],
    ["a", "turn autoplay on or off"],
    ["g", "guess first"],
    ["p", "present in full screen; click to continue"],
    ["Esc", "end the presentation"],
    ["w", "open the workbench here"],
  ];
  const { quizMode, autoplay, moving, step, pictured, index, presenting, question, phase, isOver, draft } =
    $derived(player);
  const ready = $derived(run.shown !== null && run.info !== null);
  const isOpenQuestion = $derived(question !== null && phase === "guessing");
  const answerText = $derived(step?.hunt ? "Show the answer" : "See what happens");
  const nextText = $derived(
    isOpenQuestion
      ? answerText
      : !isOver || draft
        ? "Next"
        : run.isSimulated
          ? "Try it yourself"
          : "Open the workbench",
  );
  let isBranching = false;

  // The story arrives in several versions. Begin as soon as one has the scene, since later ones only change captions.
  const canBegin = $derived(step !== null && ready);
  $effect(() => {
    if (canBegin) untrack(() => player.begin());
  });
  $effect(() => {
    const actions = run.info?.actions ?? [];
    if (!lesson) untrack(() => void run.story.load(actions));
  });
  onDestroy(() => player.close());

  /** Scroll the caption and the page to the top whenever the scene changes. */
  function scrollToTop(caption: HTMLElement) {
    void index;
    caption.scrollTo(0, 0);
    scrollTo(0, 0);
  }

  /** Open the workbench at the same tick and selection. */
  function openWorkbench() {
    if (pictured && highlightsOf(pictured, "key").length) selectKeyOf(pictured, run);
    run.focus.story = null;
    void takeFocus();
  }

  /** Open a paused branch at the last scene that suggests actions, or else at the current scene. */
  async function openBranch() {
    if (isBranching) return;
    const turning = player.steps.findLast(({ suggest }) => suggest.length) ?? step!;
    isBranching = true;
    run.selectKey(highlightsOf(turning, "key")[0] ?? null);
    await run.tryAt(turning.tick, suggestionsOf(turning));
    isBranching = false;
  }

  function next() {
    if (!isOver || presenting || draft) player.next();
    else if (run.isSimulated) void openBranch();
    else openWorkbench();
  }

  /** During a presentation, a click anywhere but on a control continues the story. */
  function click({ target }: MouseEvent) {
    if (presenting && !(target as HTMLElement).closest("button, a, dialog, [data-own-keys]")) next();
  }

  /** Handle a digit key, counted from 0. It chooses an answer if a question is shown, and otherwise a chapter. */
  function choose(number: number) {
    if (question) player.answer(number);
    else if (number < player.chapters.length) player.go(player.chapters[number]!);
  }

  function key(event: KeyboardEvent) {
    const target = event.target as HTMLElement;
    if (event.ctrlKey || event.metaKey || event.altKey || document.querySelector("dialog[open]")) return;
    if (target.closest("input, select, textarea, [data-own-keys]") && !["PageDown", "PageUp"].includes(event.key))
      return;
    if ((event.key === " " || event.key === "Enter") && target.closest("button, a")) return;
    const back = () => player.back();
    const actions: Record<string, () => void> = {
      ...Object.fromEntries([" ", "ArrowRight", "PageDown", "Enter"].map((name) => [name, next])),
      ...Object.fromEntries(["ArrowLeft", "PageUp", "Backspace"].map((name) => [name, back])),
      Home: () => player.go(0),
      End: () => player.go(player.steps.length - 1),
      ...(draft
        ? {}
        : {
            a: () => player.toggleAutoplay(),
            g: () => (player.quizMode = !quizMode),
            p: () => void player.present(),
            w: openWorkbench,
          }),
      // Some presentation remotes send the up and down keys.
      ...(presenting ? { Escape: () => void player.present(), ArrowDown: next, ArrowUp: back } : {}),
    };
    const act = /^[1-9]$/.test(event.key) ? () => choose(Number(event.key) - 1) : actions[event.key];
    if (!act) return;
    event.stopImmediatePropagation(); // Keep the key from triggering the workbench's shortcuts.
    event.preventDefault();
    act();
  }
</script>

<svelte:window onkeydowncapture={key} onclick={click} />
<svelte:document onfullscreenchange={() => !document.fullscreenElement && (player.presenting = false)} />
<div class={["story", { presenting, moving }]} translate="no">
  {#if !presenting}
    <Header home={!run.source.offline} keys={KEYS}>
      <span class="name one-line">{(draft ?? lesson)?.title ?? run.info?.name}</span>
      {#snippet tools()}
        {#if !draft}
          {#if !lesson}<button
              class="bare"
              aria-pressed={quizMode}
              title="Answer a question before each important event (G)"
              onclick={() => (player.quizMode = !quizMode)}
            >
              Guess first
            </button>{/if}
          <button class="bare wide" title="Full screen, without controls (P)" onclick={() => player.present()}>
            Present
          </button>
        {/if}
        {@render editTools?.()}
        {#if !draft}
          {#if lesson}<ShareLesson {lesson} />{:else if run.info && !run.source.offline}<Share {run} />{/if}
        {/if}
      {/snippet}
    </Header>
  {/if}
  {#if run.model.problem}
    <main class="message"><ErrorPanel problem={run.model.problem} home={!run.source.offline} /></main>
  {:else}
    {#if ready}<ScenePicture {player} />{/if}
    <main class="words">
      {@render audience?.()}
      <p class="when">
        <b>tick {run.tick}</b>
        {#if pictured && !moving && run.cursor !== pictured.tick}
          <button class="link" onclick={() => run.pauseAt(pictured.tick)}>Return to this scene</button>
        {:else}{player.timeSince}{/if}
      </p>
      <!-- svelte-ignore a11y_no_noninteractive_tabindex (a lesson's text may scroll) -->
      <div class="caption" aria-live={draft ? "off" : "polite"} tabindex={lesson ? 0 : undefined} {@attach scrollToTop}>
        {#if draft}
          {@render editor?.()}
        {:else if question}
          <Quiz
            {question}
            answer={player.choice}
            revealed={phase === "marked"}
            playing={phase === "playing"}
            votes={player.votes}
            onanswer={(choice) => player.answer(choice)}
          />
        {:else if step}
          <Caption lesson={player.lesson!} {step} {moving} onedit={presenting ? undefined : onedit} />
        {:else if run.story.problem}
          <ErrorPanel problem={run.story.problem} home={false} />
        {:else}
          <h1 class="quiet when">Computing the story…</h1>
        {/if}
        {#if !draft && !moving}{@render children?.()}{/if}
      </div>
      <div class="go">
        <button class="back" data-repeats disabled={!index && !question} onclick={() => player.back()}>Back</button>
        <button
          class={["next", { primary: !isOpenQuestion && !draft }]}
          disabled={!step || (isOver && draft !== null)}
          data-repeats={!(question || isOver) || undefined}
          onclick={next}
        >
          {nextText}
        </button>
        {#if !draft && !question && !isOver && !lesson}
          <button class="bare auto wide" aria-pressed={autoplay} onclick={() => player.toggleAutoplay()}>
            {autoplay ? "Pause" : "Autoplay"}
          </button>
        {:else if !draft && isOver && !run.source.offline}
          {#if onward}{@render onward()}{:else}<a class="wide" {...link(START)}>Other scenarios</a>{/if}
        {/if}
      </div>
    </main>
    <footer>
      <Chapters {player} />
      {#if !draft}<button class="bare bench wide" title="W" onclick={openWorkbench}>
          Open the workbench here
        </button>{/if}
    </footer>
  {/if}
</div>

<style>
  /* All sizes are multiples of one unit, so that the layout is the same on a projector. */
  .story {
    --u: max(13px, min(calc(100vh / 56.25), calc(100vw / 84)));
    display: grid;
    grid-template: "head head" auto "picture words" minmax(0, 1fr) "foot foot" auto / minmax(0, 1fr) calc(
        33 * var(--u)
      );
    height: calc(100dvh - var(--build-banner, 0px));
    overflow: hidden;
    background: var(--surface);
    font-size: var(--u);
  }
  .story > :global(header) {
    grid-area: head;
  }
  .name {
    font-weight: 600;
  }
  .words {
    display: flex;
    flex-direction: column;
    grid-area: words;
    min-height: 0;
    padding: 1em 1.5em 1.5em 1em;
  }
  /* This space above the caption shrinks first when the text is long. */
  .words::before {
    flex: 0 10000 5em;
    content: "";
  }
  .words:has(:global([aria-label="Class"]))::before {
    flex-basis: 2.5em;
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
    margin: -4px;
    padding: 4px;
    overflow: auto;
  }
  /* Keys and values are not coloured, because colours are reserved for success and failure. */
  .caption :global(code) {
    padding: 0 0.15em;
    background: linear-gradient(var(--line) 0 0) center / 100% 86% no-repeat;
    color: var(--text);
    font: inherit;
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
  footer {
    display: flex;
    gap: 1.5em;
    align-items: end;
    grid-area: foot;
    padding: 0.5em 1.5em 1em;
  }
  .bench {
    color: var(--accent);
    font-weight: 550;
  }
  .presenting {
    grid-template-columns: minmax(0, 1fr) calc(39 * var(--u));
    padding-top: 1.5em;
  }
  .presenting .words {
    font-size: 1.2em;
  }
  .presenting :is(.go, .bench) {
    display: none;
  }
  @media (min-width: 900px) {
    .story :global(header .tools) {
      gap: 0.6em;
    }
  }
  /* On narrow screens, the page scrolls and the buttons stay at the bottom. */
  @media (max-width: 899px) {
    .story {
      --u: 16px;
      grid-template: "head" auto "foot" auto "picture" 1fr "words" auto / minmax(0, 1fr);
      height: auto;
      min-height: calc(100dvh - var(--build-banner, 0px));
      overflow: clip;
    }
    .words {
      padding: 0 1.25em;
    }
    .words::before,
    .story :global(.wide) {
      display: none;
    }
    .caption {
      min-height: max(11.5em, min(13em, 28dvh));
      overflow: visible;
    }
    .when {
      margin-bottom: 0.3em;
      font-size: 1em;
    }
    .go {
      position: sticky;
      bottom: 0;
      padding: 0.5em 0 0.75em;
      background: var(--surface);
    }
    .go button {
      padding: 0 1em;
    }
    .go .next {
      flex: 1 0 auto;
    }
    footer {
      padding: 0.5em 1.25em 0.25em;
    }
  }
</style>
