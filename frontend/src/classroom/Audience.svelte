<script lang="ts">
  /** The class, on the stage of an open lecture: how to join, how many have voted, and the results. */
  import { onMount, untrack } from "svelte";
  import { plural } from "../run/phrasing";
  import Modal from "../ui/Modal.svelte";
  import type { QuizQuestion } from "../wire";
  import { total } from "./difficulty";
  import LectureResults from "./LectureResults.svelte";
  import { presenter } from "./presenter.svelte";
  import QrCode from "./QrCode.svelte";
  import WallAddress from "./WallAddress.svelte";

  let {
    stage,
    title,
  }: {
    stage: {
      readonly index: number;
      /** null: none is on the wall. */
      readonly question: QuizQuestion | null;
      readonly phase: "scene" | "guessing" | "playing" | "marked";
      readonly isOver: boolean;
      readonly last: boolean;
      quizMode: boolean;
      votes: readonly number[] | null;
      showResults: (() => void) | null;
      present(presenting: boolean): void;
      go(index: number): void;
    };
    title: string;
  } = $props();

  const REFRESH_MS = 300;
  const { lecture, url, dialog } = $derived(presenter);
  const phones = $derived(lecture?.phones ?? 0);
  const shown = $derived(
    lecture?.results[lecture.shown ?? -1] ??
      lecture?.results.findLast(({ scene, poll }) => scene === stage.index && poll.ask === stage.question?.ask),
  );
  const votes = $derived(stage.question && shown?.scene === stage.index ? shown.votes : null);

  // The browser resumes a lesson where it was left, which is at its end after a rehearsal or an earlier class.
  // This comes first, so that the phones are not told that it is over.
  onMount(() => {
    if (presenter.beginLesson(title) && stage.last) stage.go(0);
  });
  $effect(() => {
    // While the run shows the answer, the phones have no question, so they can neither vote nor know more than the wall.
    const question = stage.phase === "playing" ? null : stage.question;
    const wall = {
      title,
      scene: stage.index,
      question,
      revealed: stage.phase === "marked",
      over: stage.isOver && !stage.question,
    };
    untrack(() => presenter.show(wall));
  });
  $effect(() => void (stage.votes = votes));
  onMount(() => {
    stage.quizMode = true;
    stage.showResults = showResults;
    const timer = setInterval(() => presenter.sync(), REFRESH_MS);
    return () => {
      clearInterval(timer);
      stage.votes = stage.showResults = null;
    };
  });

  const showResults = () => (presenter.dialog = "results");
  const close = () => (presenter.dialog = null);
  function start() {
    close();
    stage.present(true);
  }

  /** A clicker has no other keys. */
  function key(event: KeyboardEvent) {
    if (dialog === "invitation" && ["PageDown", "ArrowRight", "ArrowDown"].includes(event.key)) start();
    else if (dialog && ["PageUp", "ArrowLeft"].includes(event.key)) close();
  }
</script>

<svelte:window onkeydown={key} />
<section aria-label="Class">
  <button class="bare code" aria-label="Show the invitation" onclick={() => (presenter.dialog = "invitation")}>
    <QrCode {url} />
  </button>
  <div>
    <p class="count" class:doubtful={presenter.isOffline}>
      {#if presenter.isOffline}No connection to the phones
      {:else if votes}{total(votes)} of {Math.max(phones, total(votes))} answered
      {:else}{plural(phones, "phone")}{/if}
    </p>
    <p class="quiet wrap">{url.replace(/^https?:\/\//, "")}</p>
    <button class="link" onclick={showResults}>Results</button>
  </div>
</section>
{#if dialog === "invitation"}
  <Modal title="Join on your phone" width="64rem" onclose={close}>
    <WallAddress {url} />
    <p class="apart joined">
      <span role="status">{plural(phones, "phone")} joined</span><button class="primary" onclick={start}>Start</button>
    </p>
  </Modal>
{:else if dialog && lecture}
  <Modal title="Hardest first" width="64rem" onclose={close}>
    <LectureResults {lecture} onend={() => presenter.end()} />
  </Modal>
{/if}

<style>
  section {
    display: flex;
    flex-direction: row-reverse;
    order: -1; /* in the corner, where it stays however long the caption is */
    align-self: end;
    gap: 0.75em;
    align-items: start;
    margin-bottom: -1.9em; /* beside the tick: a long question needs the room */
    text-align: right;
  }
  button {
    position: relative; /* above the line of the tick */
  }
  .code {
    flex: none;
    width: 6em;
    padding: 0;
  }
  .count {
    font-size: 1.4em;
    font-weight: 600;
  }
  .joined {
    font-size: 1.25rem;
  }
  @media (max-width: 899px) {
    section {
      margin-bottom: 0;
    }
    .code {
      width: 3em;
    }
    .count {
      font-size: 1em;
    }
    .quiet {
      display: none;
    }
  }
</style>
