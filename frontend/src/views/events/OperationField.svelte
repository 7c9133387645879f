<script lang="ts">
  /**
   * A text field for sending a client operation, in the same syntax as in a scenario, such as `create coffee black`.
   */
  import { premiseWarning } from "../../faults/premiseWarning";
  import { exampleOf, OPERATION_KINDS, quote, withWord, wordsOf } from "../../run/peerActions";
  import { joinWords } from "../../run/phrasing";
  import type { Run } from "../../run/run.svelte";
  import { type OperationKind, OPERATIONS } from "../../wire";

  let { run }: { run: Run } = $props();

  const SYNTAX_HELP =
    "Add “via 3” to choose the peer, or “every 5” to repeat. Put quotes around text that contains spaces";

  let field = $state<HTMLInputElement>();
  let text = $state("");
  let mistake = $state("");
  const kinds = $derived(run.node?.operations ?? OPERATION_KINDS);
  const workload = $derived(run.node?.workload);
  const key = $derived(quote(run.followedKey ?? "x"));
  // The course's C++ cannot create a key twice, so each example has a new key.
  const newKey = $derived(run.node?.language === "C++" ? `tea${(run.info?.actions.length ?? 0) + 1}` : "coffee");
  const example = $derived(
    workload
      ? exampleOf(workload, kinds[0]!, key).join(" ")
      : `${kinds[0]} ${newKey}${OPERATIONS[kinds[0] as OperationKind]?.stores ? " black" : ""}`,
  );
  // Submitting an empty field sends the example that the placeholder shows.
  const line = $derived(text.trim() || example);
  const words = $derived(wordsOf(line));
  const kind = $derived(kinds.find((name) => name === words[0]?.toLowerCase()));
  const choices = $derived((kind && workload?.choices?.[kind]) || []);
  const help = $derived(workload ? `${workload.forms.join(", ")}. ${SYNTAX_HELP}` : SYNTAX_HELP);
  const warning = $derived(premiseWarning(line, run));

  function choose(wordIndex: number, word: string) {
    text = withWord(line, exampleOf(workload!, kind!, key, true), wordIndex, word);
    field?.focus();
  }

  async function submit(event: SubmitEvent) {
    event.preventDefault();
    mistake = kind ? "" : `Begin with ${joinWords(kinds, "or")}, as in “${example}”.`;
    if (kind && (await run.act(line, (problem) => (mistake = problem.detail || problem.title)))) text = "";
  }
</script>

<form onsubmit={submit}>
  <input
    class="small"
    aria-label="Operation to send"
    title={run.disabledReason ?? help}
    placeholder="{example} ↵"
    maxlength="2000"
    autocomplete="off"
    autocapitalize="none"
    spellcheck="false"
    aria-invalid={mistake ? true : undefined}
    disabled={run.disabledReason !== null}
    bind:this={field}
    bind:value={text}
  />
  {#if text}<button class="primary">Send</button>{/if}
  {#each choices as options, i (i)}
    {#if options.length}
      <div role="group" aria-label="Choices for {kind}">
        {#each options as word (word)}
          <button
            type="button"
            class="small"
            aria-pressed={words[i + 1]?.toLowerCase() === word.toLowerCase()}
            disabled={run.disabledReason !== null}
            onclick={() => choose(i + 1, word)}
          >
            {word}
          </button>
        {/each}
      </div>
    {/if}
  {/each}
  {#if mistake}<p class="bad small" role="alert">{mistake}</p>{/if}
  {#if warning && text}<p class="small" role="status" data-premise>{warning}</p>{/if}
</form>

<style>
  form,
  div {
    display: flex;
    flex-wrap: wrap;
    gap: 0.25rem 0.375rem;
  }
  input {
    flex: 1;
    min-width: 0;
  }
  div,
  p {
    flex-basis: 100%;
  }
</style>
