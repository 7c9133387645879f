<script lang="ts">
  /**
   * The students' page at /join/CODE. It shows the presenter's current question, with a button for each choice. If the
   * code is missing or unknown, it shows a form for the code.
   */
  import Prose from "../ui/Prose.svelte";
  import { Phone } from "./phone.svelte";

  const [, root, code] = /^(.*)\/join(?:\/([^/]*))?\/?$/.exec(location.pathname)!;
  const phone = new Phone(`${root}/api/lectures/${code}/ballot`);
  if (code) void phone.follow();
  const { ballot, closed, pending, refusal, isOffline } = $derived(phone);
  const poll = $derived((closed ?? ballot)?.poll);
  let typed = $state("");

  function join(event: SubmitEvent) {
    event.preventDefault();
    location.assign(`${root}/join/${encodeURIComponent(typed.replace(/\s/g, ""))}`);
  }
</script>

<main class="stack">
  <p class="apart quiet top">
    <span class="wrap">{ballot?.title ?? "Ringscope"}</span>
    {#if ballot?.revealed && !ballot.over}<span>{ballot.score} of {ballot.revealed} right</span>{/if}
  </p>
  <h1 class="wrap" aria-live="polite">
    {#if !ballot}{!code ? "Join a lecture" : refusal ? "No such lecture" : "Joining…"}
    {:else if ballot.over}{ballot.revealed
        ? `You got ${ballot.score} of ${ballot.revealed} right.`
        : "The lecture has ended."}
    {:else if poll}<Prose plain text={poll.ask} />
    {:else}You have joined.{/if}
  </h1>
  {#if ballot && poll && !ballot.over}
    {const isOpen = $derived(poll.right === null && !closed)}
    {const chosen = $derived(isOpen && pending?.poll === poll.number ? pending.choice : (closed ?? ballot).choice)}
    {#each poll.choices as text, i (i)}
      {const verdict = $derived(i === poll.right ? "right" : poll.right !== null && i === chosen ? "wrong" : "")}
      <button class={verdict} aria-pressed={i === chosen} disabled={!isOpen} onclick={() => phone.vote(poll.number, i)}>
        <b>{i + 1}</b><span class="wrap"><Prose plain {text} /></span><b>{verdict}</b>
      </button>
    {/each}
    <div role="status">
      {#if isOpen}
        <p class="quiet">
          {pending
            ? "Sending…"
            : chosen === null
              ? "Tap your guess."
              : "Your vote was counted. You can still change it."}
        </p>
      {:else if closed}
        <p class="quiet">The vote has ended. Watch what happens on the big screen.</p>
      {:else}
        <div class={["notice", { good: chosen === poll.right, bad: chosen !== null && chosen !== poll.right }]}>
          <strong>{chosen === null ? "The vote has ended." : chosen === poll.right ? "Right." : "Wrong."}</strong>
          <Prose text={ballot.because} />
        </div>
      {/if}
    </div>
  {:else if ballot}
    <p class="quiet">
      {ballot.over
        ? "If the lecture continues, its questions appear here."
        : "Look at the big screen. Questions appear here automatically."}
    </p>
  {:else if !code || refusal}
    <form class="stack" onsubmit={join}>
      <label>
        The code at the end of the address on the big screen<input
          required
          autocapitalize="none"
          autocomplete="off"
          spellcheck="false"
          bind:value={typed}
        />
      </label>
      <button class="primary">Join</button>
    </form>
  {/if}
  {#if refusal || isOffline}<p class="notice doubtful" role="alert">{refusal || "No connection. Trying again…"}</p>{/if}
</main>

<style>
  main {
    --gap: 0.75rem;
    max-width: 34rem;
    margin: auto;
    padding: 1.25rem;
    font-size: 1.125rem;
  }
  .top {
    font-size: 1rem;
  }
  h1 {
    margin: 1.5rem 0 0.75rem;
    font-size: 1.75rem;
    letter-spacing: -0.02em;
    line-height: 1.2;
  }
  label,
  input {
    font-size: inherit;
  }
  form :is(input, button) {
    min-height: 3rem;
  }
  main > button {
    display: grid;
    grid-template-columns: auto 1fr auto;
    gap: 0.875rem;
    min-height: 4rem;
    padding: 0.75rem 1rem;
    border-width: 2px;
    border-radius: 0.75rem;
    color: var(--text);
    text-align: left;
    white-space: normal;
    touch-action: manipulation;
  }
  main > .right {
    border-color: var(--alive);
    background: var(--alive-soft);
  }
  main > .wrong {
    border-color: var(--failed);
    background: var(--failed-soft);
  }
</style>
