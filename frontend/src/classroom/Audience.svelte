<script lang="ts">
  /** Shows the class during a lecture: how to join, how many have voted, and the results. */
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
      /** The question on the presenter's screen, or null. */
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

  // The browser resumes a lesson where it was left, which is the end after a rehearsal or an earlier class. So rewind
  // it. This must run before the effect below, which would otherwise report to the phones that the lesson is over.
  onMount(() => {
    if (presenter.beginLesson(title) && stage.last) stage.go(0);
  });
  $effect(() => {
    // While the run plays up to the answer, the phones get no question. So they cannot vote, or see the answer early.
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

  /** Let the forward and back keys control the dialogs, because a presentation remote has no other keys. */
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
    <p class={["count", { doubtful: presenter.isOffline }]}>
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
    <LectureResults {lecture} />
  </Modal>
{/if}

<style>
  section {
    display: flex;
    flex-direction: row-reverse;
    order: -1; /* Stay in the corner, however long the caption is. */
    align-self: end;
    gap: 0.75em;
    align-items: start;
    margin-bottom: -1.9em; /* Sit beside the tick, to leave space for a long question. */
    text-align: right;
  }
  button {
    position: relative; /* Stack above the line that shows the tick. */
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
