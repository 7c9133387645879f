<script lang="ts">
  /** A form that injects one kind of fault. It previews the `AT` line that will be added to the scenario. */
  import Icon from "../ui/Icon.svelte";
  import { scenarioLoader } from "../run/scenarioLoader.svelte";
  import { validateForm, type FormValues, splitInHalves, lineOf, prefill } from "./formValues";
  import type { Run } from "../run/run.svelte";
  import { servedFiles } from "../run/servedFiles.svelte";
  import type { FaultForm, FaultField } from "../wire";
  import { palette } from "./palette.svelte";
  import { premiseWarning } from "./premiseWarning";

  let { run, fault }: { run: Run; fault: FaultForm } = $props();
  const id = $props.id();

  let typed: FormValues = $state.raw({});
  /** The line that the server last rejected. The error is shown only while the form produces that same line. */
  let rejectedLine: string | null = $state(null);

  const context = $derived({
    peers: run.shown!.peers,
    tick: run.cursor,
    ticks: run.horizon,
    messages: run.node?.messages,
    key: run.followedKey ?? run.info!.tested_key ?? run.keys[0]?.key,
  });
  const values = $derived({ ...prefill(fault, context, run.selection), ...typed });
  const errors = $derived(validateForm(fault, values, context));
  const line = $derived(lineOf(fault, values));
  const warning = $derived(premiseWarning(fault.words, run));
  const isValid = $derived(Object.keys(errors).length === 0);
  const rejection = $derived(rejectedLine === line ? run.rejection : null);

  /** The fault's description. The long version is about the built-in store, so a user's node gets only the summary. */
  const paragraph = $derived(run.node ? fault.summary : fault.paragraph);

  const errorOf = (field: FaultField): string | undefined =>
    values[field.name] || field.name in typed ? errors[field.name] : undefined;
  const enter = (name: string, text: string) => (typed = { ...typed, [name]: text });
  const placeholders: Partial<Record<FaultField["kind"], string>> = { until: "the end", peers: "all" };

  async function act(event: SubmitEvent) {
    event.preventDefault();
    if (!isValid) return;
    // An accepted action closes the form, so its derived values must not be read afterwards.
    const sent = line;
    if (await run.act(sent)) palette.isOpen = false;
    else rejectedLine = sent;
  }
</script>

<form onsubmit={act} aria-label={fault.title} data-form={fault.name}>
  {#if warning}<p class="small" data-premise>{warning}</p>{/if}
  <p class="small quiet">{paragraph}</p>
  <div class="fields" onfocusin={() => run.hold()} oninput={() => run.hold()}>
    {#each fault.fields as field (field.name)}
      {const error = $derived(errorOf(field))}
      <label class={{ wide: field.kind === "groups" || field.kind === "key" }}>
        {field.label}
        <input
          value={values[field.name]}
          oninput={(event) => enter(field.name, event.currentTarget.value)}
          placeholder={field.optional ? placeholders[field.kind] : field.example}
          inputmode={["peer", "newcomer", "until", "ticks"].includes(field.kind) ? "numeric" : undefined}
          list={field.kind === "peers" ? `${id}-peers` : field.kind === "key" ? "keys" : undefined}
          autocomplete="off"
          spellcheck="false"
          aria-invalid={error ? true : undefined}
          aria-describedby={error ? `${id}-${field.name}` : undefined}
        />
        {#if error}<span class="wrong" id="{id}-{field.name}">{error}</span>{/if}
      </label>
      {#if field.kind === "groups"}
        <button type="button" class="bare" onclick={() => enter(field.name, splitInHalves(context.peers))}>
          In halves
        </button>
      {/if}
    {/each}
  </div>
  <code class={{ unfinished: !isValid }}>AT {run.cursor} {line}</code>
  {#if rejection}<p class="refusal small" role="alert">{rejection.detail || rejection.title}</p>{/if}
  {#if run.disabledReason}<p class="small quiet">{run.disabledReason}</p>{/if}
  <button class="primary" type="submit" disabled={!isValid || run.disabledReason !== null}>
    {run.inPast || run.isOver ? "Inject here: new branch" : "Inject"}
  </button>
  {#if fault.demo && !run.node}
    <button
      type="button"
      disabled={scenarioLoader.busy}
      title="Starts {fault.demo}.conf as a new run"
      onclick={() => scenarioLoader.scenario(fault.demo)}
    >
      <Icon name="play" size={0.75} /> Run the demo{servedFiles.named.length ? " with the built-in store" : ""}
    </button>
  {/if}
  <datalist id="{id}-peers"><option value="ALL"></option><option value="OTHERS"></option></datalist>
</form>

<style>
  form {
    display: grid;
    gap: 0.5rem;
    padding: 0.25rem 0.5rem 0.75rem;
  }
  .fields {
    display: grid;
    grid-template-columns: repeat(2, minmax(0, 1fr));
    gap: 0.5rem;
    align-items: start;
  }
  button {
    white-space: normal;
  }
  .fields:empty {
    display: none;
  }
  /* Inject stays in sight if the menu is lower than the form. */
  .primary {
    position: sticky;
    bottom: 0.25rem;
    box-shadow: 0 0 0 0.25rem var(--raised);
  }
  input {
    scroll-margin-bottom: 3rem;
  }
  .wide {
    grid-column: 1 / -1;
  }
  .fields > button {
    justify-self: start;
    min-height: 1.5rem;
    padding: 0 0.25rem;
    color: var(--accent);
  }
  .wrong {
    color: var(--failed);
  }
  input[aria-invalid="true"] {
    border-color: var(--failed);
  }
  code {
    padding: 0.375rem 0.5rem;
    border-radius: 0.25rem;
    background: var(--sunk);
    overflow-wrap: anywhere;
  }
  .unfinished {
    color: var(--quiet);
    text-decoration: underline dotted;
  }
  .refusal {
    padding: 0.375rem 0.5rem;
    border-left: 3px solid var(--failed);
    background: var(--failed-soft);
  }
</style>
