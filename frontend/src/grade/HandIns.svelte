<script lang="ts">
  /** The hand-ins of a class, newest first, with the grades that each has changed. Staff can withdraw one. */
  import { tick } from "svelte";
  import { ApiError, withdrawHandIn } from "../run/api";
  import { plural } from "../run/phrasing";
  import { takeFocus } from "../ui/focus";
  import Modal from "../ui/Modal.svelte";
  import { showToast } from "../ui/toasts.svelte";
  import type { HandIn, LogGrading } from "../wire";
  import { originOf } from "./classNames";
  import HandInChanges from "./HandInChanges.svelte";
  import { upload } from "./upload.svelte";
  import Waiting from "./Waiting.svelte";

  let { grading, onchange }: { grading: LogGrading; onchange: (grading: LogGrading) => void } = $props();

  /** The number of hand-ins that are listed until the user expands the list. */
  const COLLAPSED_HAND_INS = 4;
  const id = $props.id();
  const handIns = $derived([...(grading.sheet?.hand_ins ?? [])].reverse());
  const counting = $derived(handIns.filter((handIn) => !handIn.is_withdrawn));
  const hasBothAssignments = $derived(Object.keys(grading.sheet?.maxima ?? {}).length > 1);
  /** The hand-in that this tab has just added, 0 if its upload was a repetition, or null without an upload. */
  const added = $derived(upload.continued?.grading === grading.id ? upload.continued.handIn : null);
  let isExpanded = $state(false);
  /** The hand-in whose withdrawal the user is asked to confirm. */
  let chosen = $state.raw<HandIn | null>(null);
  let isWithdrawing = $state(false);
  let failure = $state("");
  let heading: HTMLElement | undefined = $state();

  function choose(handIn: HandIn) {
    chosen = handIn;
    failure = "";
  }

  async function withdraw({ number }: HandIn) {
    isWithdrawing = true;
    try {
      const changed = await withdrawHandIn(grading.id, number);
      upload.forget();
      onchange(changed);
      showToast("The grades are now those without its work.", `Hand-in ${number} is withdrawn`);
      await close();
    } catch (error) {
      if (!(error instanceof ApiError)) throw error;
      failure = error.message;
    } finally {
      isWithdrawing = false;
    }
  }

  function keep() {
    if (failure) void close();
    else chosen = null;
  }

  /** Close the dialog when it cannot return the focus to the button that opened it. */
  async function close() {
    chosen = null;
    await tick();
    heading?.focus();
    await takeFocus();
  }
</script>

{#if added === 0 && counting.length}
  <p class="notice" role="status">
    Your upload has the same work as hand-in {counting[0]!.number}, so no hand-in was added.
  </p>
{/if}
{#if handIns.length === 1}
  <p class="quiet small wrap only">Hand-in 1: {originOf(handIns[0]!)}</p>
{:else if handIns.length}
  <section class="stack box" aria-labelledby={id}>
    <h2 {id} tabindex="-1" bind:this={heading}>Hand-ins</h2>
    <ol>
      {#each isExpanded ? handIns : handIns.slice(0, COLLAPSED_HAND_INS) as handIn (handIn.number)}
        <li class="stack" aria-label="Hand-in {handIn.number}">
          <div class="title">
            <p class="wrap">
              <b class={{ quiet: handIn.is_withdrawn }}>Hand-in {handIn.number}</b>
              {#if handIn.is_withdrawn}<span class="pill small">withdrawn</span>
              {:else if handIn.number === added}<span class="pill small added">just added</span>{/if}
              <span class="quiet">{originOf(handIn)}</span>
            </p>
            {#if !handIn.is_withdrawn && counting.length > 1}
              <button aria-label="Withdraw hand-in {handIn.number}" onclick={() => choose(handIn)}>Withdraw</button>
            {/if}
          </div>
          {#if !handIn.is_withdrawn}
            <HandInChanges {handIn} isExpanded={handIn === counting[0]} {hasBothAssignments} />
          {/if}
        </li>
      {/each}
    </ol>
    {#if handIns.length > COLLAPSED_HAND_INS}
      <p>
        <button class="link" aria-expanded={isExpanded} onclick={() => (isExpanded = !isExpanded)}>
          {isExpanded ? "Fewer" : plural(handIns.length - COLLAPSED_HAND_INS, "earlier hand-in")}
        </button>
      </p>
    {/if}
    {#if grading.sheet?.choices.corrections.length}
      <p class="quiet small">These points are those of the work, before your corrections.</p>
    {/if}
  </section>
{/if}

{#if chosen && isWithdrawing}
  <Waiting title="Withdrawing hand-in {chosen.number}">The class is being graded without this work.</Waiting>
{:else if chosen}
  {const handIn = $derived(chosen)}
  <Modal title="Withdraw hand-in {handIn.number}?" width="32rem" button="" onclose={keep}>
    <p class="quiet wrap">{originOf(handIn)}</p>
    <p>
      The class will be graded from the other hand-ins alone. The roster, the settings and the corrections stay as they
      are. To bring the work back, upload it again.
    </p>
    {#if failure}<p class="notice bad wrap" role="alert">{failure}</p>{/if}
    <div class="row">
      <button onclick={keep}>Keep the hand-in</button>
      <button class="bad" onclick={() => withdraw(handIn)}>Withdraw the hand-in</button>
    </div>
  </Modal>
{/if}

<style>
  section {
    padding: 1rem 1.25rem 0.5rem;
  }
  h2 {
    width: fit-content;
    font-size: 1rem;
  }
  li {
    --gap: 0.125rem;
    padding: 0.5rem 0;
    border-top: 1px solid var(--line);
  }
  .title {
    display: grid;
    grid-template-columns: minmax(0, 1fr) auto;
    gap: 0.5rem;
    align-items: baseline;
  }
  .title p > * {
    margin-right: 0.25rem;
  }
  .added {
    background: var(--accent-soft);
    color: var(--text);
  }
  /* The line belongs to the settings above it. */
  :global(section) + .only {
    margin-top: -1.5rem;
  }
</style>
