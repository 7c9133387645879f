<script lang="ts">
  /** Handles files that are dropped on any page or chosen in a dialog. Their contents decide how they are opened. */
  import { chosenFiles, droppedFiles, type FileWithPath } from "../grade/files";
  import { upload } from "../grade/upload.svelte";
  import { openLesson } from "../learn/customLessons";
  import { IS_SITE } from "../routing/routes";
  import { ApiError, UNAUTHORIZED } from "../run/api";
  import { nodeOnPage } from "../run/nodeOnPage.svelte";
  import { scenarioLoader } from "../run/scenarioLoader.svelte";
  import { fileOpener, recognize } from "../run/userFiles";
  import Modal from "../ui/Modal.svelte";
  import { showToast } from "../ui/toasts.svelte";
  import { suite } from "./suite.svelte";
  import { isSuite, listTestFiles } from "./suiteFiles";

  /** If there are more files than this, they are treated as submissions to grade. */
  const MAX_CHOICES = 24;
  const UPLOADED_CODE = IS_SITE
    ? "Drop this file alone to load its node. Then choose the node as a store."
    : "A server never runs a node from an upload. To add it to the table, pass it to ringscope serve.";
  type PlayableFile = FileWithPath & { readonly kind: string };

  let isDragging = $state(false);
  let choices: readonly PlayableFile[] = $state.raw([]);
  const hasFile = (event: DragEvent) => event.dataTransfer?.types.includes("Files") ?? false;

  function drag(event: DragEvent) {
    if (!hasFile(event)) return;
    event.preventDefault();
    isDragging = true;
  }

  function drop(event: DragEvent) {
    if (!hasFile(event)) return;
    event.preventDefault();
    isDragging = false;
    void openAll([...event.dataTransfer!.files], droppedFiles(event.dataTransfer!));
  }

  fileOpener.open = (files) => void openAll(files, Promise.resolve(chosenFiles(files)));

  /** Open the files, or upload them for grading. `dropped` has the same files with paths, plus folder contents. */
  async function openAll([first, ...more]: readonly File[], dropped: Promise<readonly FileWithPath[]>) {
    if (nodeOnPage.edit && first && !more.length && /\.py$/i.test(first.name)) return nodeOnPage.edit(first);
    let found: readonly PlayableFile[] = [];
    try {
      if (await isSuite(await dropped)) return gradeSuite(await dropped);
      found = await playable(await dropped);
    } catch (error) {
      // Other errors are left to the upload below. For this error, the upload would prompt for the token a second time.
      if (error instanceof ApiError && error.problem.status === UNAUTHORIZED)
        return showToast(error.message, "Could not read the file", "bad");
    }
    choices = found;
    if (found.length === 1) open(found[0]!);
    if (!found.length) void upload.start(dropped);
  }

  function gradeSuite(files: readonly FileWithPath[]) {
    choices = [];
    const code = files.find(({ path }) => /\.py$/i.test(path));
    if (code) showToast(UPLOADED_CODE, `${code.file.name} is not graded`, "bad");
    void suite.grade({ kind: "files", files: listTestFiles(files) });
  }

  /** Return the scenarios, recordings and lessons among the files, or [] if the files include something to grade. */
  async function playable(files: readonly FileWithPath[]): Promise<PlayableFile[]> {
    if (files.length > MAX_CHOICES || files.some(({ path }) => /\.(cpp|h)$/i.test(path))) return [];
    const found: PlayableFile[] = [];
    for (const entry of files) {
      const { kind } = await recognize(entry.file);
      if (kind === "log" || kind === "archive") return [];
      if (kind === "scenario" || kind === "recording" || kind === "lesson") found.push({ ...entry, kind });
      // Treat an unrecognised `.conf` as a scenario, so that the user sees its mistakes as scenario errors.
      if (kind === "unknown" && /\.conf$/i.test(entry.path)) found.push({ ...entry, kind: "scenario" });
    }
    return found;
  }

  function open({ file, kind }: PlayableFile) {
    choices = [];
    void (kind === "lesson" ? openLesson(file) : scenarioLoader.file(file));
  }
</script>

<svelte:window
  ondragover={drag}
  ondragleave={(event) => event.relatedTarget === null && (isDragging = false)}
  ondrop={drop}
/>
{#if isDragging}
  <div class="veil" aria-hidden="true">
    <p>Drop a scenario to run it, a lesson to open it, or tests, logs, a folder or an archive to grade them</p>
  </div>
{/if}
{#if choices.length}
  <Modal title="Open which file?" width="28rem" button="Cancel" onclose={() => (choices = [])}>
    {#each choices as choice (choice)}
      <button class="wrap" onclick={() => open(choice)}>{choice.path} <span class="quiet">{choice.kind}</span></button>
    {/each}
  </Modal>
{/if}

<style>
  button {
    justify-content: space-between;
    height: auto;
    text-align: start;
    white-space: normal;
  }
  button span {
    flex: none;
  }
  .veil {
    position: fixed;
    inset: 0;
    z-index: 50;
    display: grid;
    place-items: center;
    border: 3px dashed var(--accent);
    background: color-mix(in srgb, var(--surface) 86%, transparent);
    padding: 2rem;
    font-size: 1.25rem;
    font-weight: 600;
    text-align: center;
    pointer-events: none;
  }
</style>
