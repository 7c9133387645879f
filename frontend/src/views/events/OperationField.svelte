<script lang="ts">
  /** A field that sends a client operation, typed as on a line of a scenario. */
  import { OPERATION_KINDS } from "../../run/peerActions";
  import { joinWords } from "../../run/phrasing";
  import type { Run } from "../../run/run.svelte";
  import { type OperationKind, OPERATIONS } from "../../wire";

  let { run }: { run: Run } = $props();

  let text = $state("");
  let mistake = $state("");
  const kinds = $derived(run.node?.operations ?? OPERATION_KINDS);
  const forms = $derived(run.node?.workload?.forms.map((form) => form.toLowerCase()));
  const example = $derived(
    forms?.[0]?.replaceAll(/ (\w+)/g, (_, name) => (name === "key" ? " x" : " 1")) ??
      `${kinds[0]} coffee${OPERATIONS[kinds[0] as OperationKind]?.stores ? " black" : ""}`,
  );

  async function submit(event: SubmitEvent) {
    event.preventDefault();
    // An empty field sends what it shows.
    const line = text.trim() || example;
    const isKnown = kinds.some((kind) => kind === line.split(/\s/)[0]!.toLowerCase());
    mistake = isKnown ? "" : `Begin with ${joinWords(kinds, "or")}, as in “${example}”.`;
    if (isKnown && (await run.act(line, (problem) => (mistake = problem.detail || problem.title)))) text = "";
  }
</script>

<form onsubmit={submit}>
  <input
    class="small"
    aria-label="Operation to send"
    title="{forms ? `${forms.join(', ')}. ` : ''}Add “via 3” to choose the peer, and quotes around words with blanks"
    placeholder="{example} ↵"
    maxlength="2000"
    autocomplete="off"
    autocapitalize="none"
    spellcheck="false"
    aria-invalid={mistake ? true : undefined}
    disabled={run.disabledReason !== null}
    bind:value={text}
  />
  {#if text}<button class="primary">Send</button>{/if}
  {#if mistake}<p class="bad small" role="alert">{mistake}</p>{/if}
</form>

<style>
  form {
    display: flex;
    flex-wrap: wrap;
    gap: 0.25rem 0.375rem;
  }
  input {
    flex: 1;
    min-width: 0;
  }
  p {
    flex-basis: 100%;
  }
</style>
