<script lang="ts">
  /**
   * A `Story` with an editor that produces a custom lesson, and with voting for a class. Saved runs use `Story` alone.
   */
  import { type ComponentProps, onDestroy } from "svelte";
  import { MediaQuery } from "svelte/reactivity";
  import Audience from "../classroom/Audience.svelte";
  import InviteButton from "../classroom/InviteButton.svelte";
  import { presenter } from "../classroom/presenter.svelte";
  import { ApiError, editLesson, readLessonText } from "../run/api";
  import { takeFocus } from "../ui/focus";
  import { showToast } from "../ui/toasts.svelte";
  import type { EditedLesson } from "../wire";
  import { decodeLessonFile, isCustom, nameOf, openEdited } from "./customLessons";
  import { findDraft, LessonDraft, replaceDraft } from "./lessonDraft.svelte";
  import SceneEditor from "./SceneEditor.svelte";
  import Story from "./Story.svelte";
  import { StoryPlayer } from "./storyPlayer.svelte";

  let { run, lesson = null, player = new StoryPlayer(run), ...rest }: ComponentProps<typeof Story> = $props();

  let draft = $state.raw<LessonDraft | null>(null);
  let isOpening = $state(false);
  let hasLeft = false;
  let showsText = $state(false);
  const origin = $derived(lesson?.name ?? run.info?.run_id ?? "");
  const title = $derived(lesson?.title ?? run.info?.name ?? "");
  const canEdit = $derived(run.info !== null && run.isSimulated && !lesson?.steps.some(({ hunt }) => hunt));
  /** Clicking the caption opens the editor only with a mouse, and never during a lecture. */
  const hasMouse = new MediaQuery("(hover: hover) and (min-width: 900px)");
  const editsByClick = $derived(canEdit && hasMouse.current && !presenter.code);
  const sceneTick = $derived(player.draft && player.step?.tick);

  onDestroy(() => (hasLeft = true));

  $effect(() => {
    player.draft = draft?.checked.lesson ?? null;
  });
  // After an edit, the current index may refer to a different scene, so show it again.
  $effect(() => {
    if (sceneTick) queueMicrotask(() => void player.show());
  });

  async function load(): Promise<EditedLesson> {
    const link = findDraft(origin)?.link ?? origin;
    if (isCustom(link)) return decodeLessonFile(link).then(({ name, toml }) => editLesson(name, toml));
    return lesson ? editLesson(lesson.name, null) : editLesson(run.info!.name, await readLessonText(run.id));
  }

  async function open() {
    if (isOpening) return; // Disabling the button instead would make it lose the focus.
    isOpening = true;
    player.autoplay = false;
    try {
      const checked = await load();
      draft = new LessonDraft(origin, checked, await nameOf({ name: checked.lesson.name, toml: checked.text }));
      void draft.check();
    } catch (error) {
      if (!(error instanceof ApiError)) throw error;
      // A large run is slow to load, so the user may have left or even deleted it in the meantime.
      if (hasLeft) return;
      const remedy = findDraft(origin) ? { name: "Discard the draft", run: () => void replaceDraft(origin) } : null;
      showToast(error.problem.detail, error.problem.title, "bad", remedy);
    }
    isOpening = false;
  }

  function close() {
    draft = player.draft = null;
    void player.show(false);
    void takeFocus();
  }

  /** Finish editing, and open the draft as a lesson. If nothing has changed, just close the editor. */
  async function finish() {
    if (!(await draft!.check())) return;
    const { stored, checked } = draft!;
    if (stored.link === origin || !findDraft(stored.link)) close();
    else openEdited(stored.link, checked.lesson, run.id, player.index);
  }

  function discard() {
    const discarded = draft!;
    if (findDraft(origin))
      showToast(discarded.source.title, "Draft discarded", "good", {
        name: "Undo",
        run: () => (draft = discarded).keep({}),
      });
    discarded.discard();
    close();
  }

  async function openText() {
    await draft!.check();
    showsText = true;
  }

  /** Apply the edited TOML text. If its scenario has changed, the draft no longer fits this run, so editing ends. */
  async function applyText(text: string) {
    const { conf } = draft!.checked.lesson;
    if (!(await draft!.apply(text))) return;
    showsText = false;
    draft!.keep({ text: null });
    if (draft!.checked.lesson.conf === conf) return;
    draft!.keep({ origins: [] });
    await finish();
  }
</script>

<Story {run} {lesson} {player} {...rest} onedit={editsByClick ? open : undefined}>
  {#snippet editTools()}
    {#if !draft}<InviteButton {title} />{/if}
    {#if draft}
      <button class="bare" title="Edit the lesson's file" disabled={draft.busy} onclick={openText}>Text</button>
      <button class="bare" onclick={discard}>Discard</button>
      <button class="primary" style:padding-inline="1em" disabled={draft.busy} onclick={finish}>Done</button>
    {:else if canEdit}
      <button class="bare wide" title="Change captions and questions" onclick={open}>
        {isOpening ? "Opening…" : findDraft(origin) ? "Edit draft" : "Edit"}
      </button>
    {/if}
  {/snippet}
  {#snippet audience()}
    {#if presenter.code && !draft}<Audience stage={player} {title} />{/if}
  {/snippet}
  {#snippet editor()}
    {#if draft}<SceneEditor {draft} index={Math.min(player.index, draft.source.steps.length - 1)} />{/if}
  {/snippet}
</Story>
{#if draft && showsText}
  {#await import("./LessonText.svelte") then { default: LessonText }}
    <LessonText
      {draft}
      index={player.index}
      onapply={applyText}
      onclose={() => ((showsText = false), void draft!.check())}
    />
  {/await}
{/if}
