<script lang="ts">
  /**
   * The "Find a failure" button and its dialog, which runs a failure search on a scenario and can open each finding.
   */
  import { untrack } from "svelte";
  import { encodeLink } from "../routing/shareLink";
  import { type RunRoute, runRoute, formatUrl } from "../routing/routes";
  import { router } from "../routing/router.svelte";
  import { shortName } from "../run/api";
  import { namesNode } from "../run/confSettings";
  import { capitalize, plural } from "../run/phrasing";
  import Modal from "../ui/Modal.svelte";
  import WithCode from "../ui/WithCode.svelte";
  import type { Finding } from "../wire";
  import CodeGaps from "./CodeGaps.svelte";
  import { failureSearch } from "./failureSearch.svelte";
  import { failureTitle } from "./findingWords";

  let {
    name,
    text,
    again = false,
    prepare,
    onfound,
  }: {
    name: string;
    /** The scenario, to which the search adds faults and operations. */
    text: string;
    /** Whether a failure was found before. The button then says "Find another failure". */
    again?: boolean;
    /**
     * Called before the dialog opens, and may change `name` and `text`. If it resolves to false, the dialog stays
     * closed.
     */
    prepare?: () => Promise<boolean>;
    /**
     * Called with a clicked finding and the route to its violation. If omitted, the finding opens on a new page.
     *
     * If it is given, the search looks only for violated guarantees.
     */
    onfound?: (finding: Finding, route: RunRoute) => void;
  } = $props();
  /** Leaves space for the suffix "-failure" within the 64 characters of a scenario's name. */
  const MAX_NAME_CHARS = 56;
  let open = $state(false);
  /** Whether the peers run a user's node. The server then chooses the properties to check and the faults to inject. */
  const isNode = $derived(namesNode(text));
  /** Whether to search only for bugs, and skip wrong answers where consistency does not apply. */
  let strict = $state(untrack(() => onfound !== undefined));

  const search = $derived(failureSearch.latest);
  const findings = $derived(search?.findings ?? []);
  const rate = $derived(
    search && !search.shrinking && search.seconds > 1 && search.tried > search.seconds
      ? `, ${Math.round(search.tried / search.seconds)} a second`
      : "",
  );

  async function openDialog() {
    if (prepare && !(await prepare())) return;
    open = true;
    failureSearch.open(name, text, strict || isNode);
  }

  function close() {
    open = false;
    void failureSearch.stop();
  }

  /** Open a finding at the tick of the violation. */
  async function openFinding(finding: Finding) {
    const { broken, conf, run, key } = finding;
    const route = runRoute(run, {
      tick: broken.tick + 1,
      selection: key ? { type: "key", key } : null,
      tab: broken.property === "consistency" ? "history" : null,
    });
    if (onfound) {
      close();
      return onfound(finding, route);
    }
    const view = formatUrl(route).split("?")[1]!;
    const packed = await encodeLink({ name: `${shortName(name, MAX_NAME_CHARS)}-failure`, conf, view, run_id: run });
    close();
    router.go({ name: "play", packed });
  }
</script>

<button type="button" class={{ primary: onfound && !again }} onclick={openDialog}>
  {again ? "Find another failure" : "Find a failure"}
</button>
{#if open}
  <Modal title="Find a failure in {name}" width="40rem" onclose={close}>
    <p class="quiet">
      The search runs this scenario again and again, with random crashes, network faults and requests, until
      {isNode
        ? "the node breaks one of its rules"
        : strict
          ? "the store violates a guarantee"
          : "a client gets a wrong answer, such as an old value"}. Then it removes every step that is not needed to
      cause the failure.
    </p>
    {#if !onfound && !isNode}
      <label class="choice">
        <input
          type="checkbox"
          bind:checked={strict}
          onchange={() => failureSearch.start(name, text, strict || isNode)}
        />
        <span>
          Look only for bugs. Skip failures where a guarantee does not apply, for example after a long network split, or
          after all replicas of a key crash.
        </span>
      </label>
    {/if}
    {#if failureSearch.assumptions.length}
      <fieldset>
        <legend>The node makes these assumptions. Uncheck an assumption to see what fails when it is not true.</legend>
        {#each failureSearch.assumptions as assumption (assumption.name)}
          <label class="choice">
            <input
              type="checkbox"
              checked={!assumption.is_dropped}
              onchange={() => failureSearch.toggle(assumption.name, name, text)}
            />
            <span>{capitalize(assumption.text)}.</span>
          </label>
        {/each}
      </fieldset>
    {/if}
    {#if failureSearch.problem}
      <p class="notice bad" role="alert">{failureSearch.problem.detail || failureSearch.problem.title}</p>
    {:else}
      <div class="apart">
        <p aria-live="polite">
          {#if !search?.tried && failureSearch.running !== false}Starting…
          {:else if search?.shrinking}Found a failure. Removing unnecessary steps: {plural(search.lines, "step")} left…
          {:else if failureSearch.running}Searching…
          {:else if search?.findings.length}{plural(search.findings.length, "failure")} found.
          {:else if !search?.tried || search.broke || search.error}The search was stopped before it had a result.
          {:else if search.lacking.length}Not passed. The runs gave too little evidence for: {search.lacking.join(
              ", ",
            )}.
          {:else}No failure was found in these runs of {search.subject?.text ?? "the code"}. This does not prove that
            the code is correct, because other runs may fail.{/if}
          {#if search?.tried}<span class="quiet small progress">
              {plural(search.tried, "run")} tried{rate}{search.shrinking && search.variants
                ? `, and ${plural(search.variants, "shorter version")} of this failure`
                : ""}
            </span>{/if}
        </p>
        {#if failureSearch.running}
          <div class="row stop">
            <span class="quiet small" role="timer">{failureSearch.seconds} s</span>
            <button onclick={() => failureSearch.stop()}>Stop</button>
          </div>
        {:else if search}
          <button onclick={() => failureSearch.start(name, text, strict || isNode)}>Search again</button>
        {/if}
      </div>
      {#if search?.state === "failed"}<p class="notice bad" role="alert">{capitalize(search.error ?? "")}</p>{/if}
    {/if}
    {#if search?.coverage.length && !search.findings.length && !search.shrinking}
      <ul class="quiet small" aria-label="What the search covered">
        {#each search.coverage as line (line)}<li>{line}</li>{/each}
      </ul>
      <CodeGaps code={search.code} />
    {/if}
    {@render list(findings.filter((finding) => finding.is_within_assignment))}
    {#if search?.assignment}<p><strong>{search.assignment}</strong></p>{/if}
    {@render list(findings.filter((finding) => !finding.is_within_assignment))}
  </Modal>
{/if}

{#snippet list(shown: readonly Finding[])}
  {#if shown.length}
    <ol class="stack">
      {#each shown as finding (finding.run)}
        {const result = $derived(finding.verdict?.answers[0])}
        <li>
          <button class="box" onclick={() => openFinding(finding)}>
            <strong>{failureTitle(finding.broken.property)}</strong>
            {#if !result?.detail.includes(finding.broken.text)}<span class="wrap">{finding.broken.text}</span>{/if}
            {#if finding.actions.length && finding.is_repeatable}<span class="quiet small">
                These steps cause the failure. Each line shows the tick of the step:
              </span>{/if}
            <code class="quiet">
              {#each finding.actions as line, i (i)}{line}<br />{/each}
            </code>
            {#if result}
              <span class="wrap advice" data-outcome={finding.verdict?.outcome}>
                <strong class={{ bad: finding.verdict?.outcome === "failed" }}>{result.headline}.</strong>
                <WithCode text={[result.detail, result.advice, ...result.parts].join(" ")} />
              </span>
            {/if}
            {#each finding.advice as line (line)}<span class="wrap advice">{line}</span>{/each}
            <span class="go">See tick {finding.broken.tick}</span>
          </button>
        </li>
      {/each}
    </ol>
  {/if}
{/snippet}

<style>
  .progress {
    margin-left: 0.5rem;
  }
  .stop {
    flex: none;
    font-variant-numeric: tabular-nums;
  }
  fieldset {
    min-width: 0;
    margin: 0;
    padding: 0;
    border: 0;
  }
  legend {
    padding: 0 0 0.25rem;
  }
  fieldset .choice {
    background: none;
  }
  .advice {
    font-weight: 400;
  }
  ul li + li {
    margin-top: 0.25rem;
  }
  ol {
    --gap: 0.75rem;
  }
  .box {
    display: grid;
    gap: 0.5rem;
    justify-content: stretch;
    justify-items: start;
    width: 100%;
    padding: 0.75rem 1rem;
    text-align: left;
    white-space: normal;
  }
  .go {
    color: var(--accent);
    font-weight: 600;
  }
</style>
