<script lang="ts">
  /** The Share button and its dialog, which offers links to the current tick and downloads of the run's files. */
  import { MAX_LINK_LENGTH, encodeLink } from "../routing/shareLink";
  import { IS_LOCALHOST, IS_SITE, lastTickOf, type RunRoute, formatUrl, serverUrl } from "../routing/routes";
  import { ApiError, fetchResponse, fileOf } from "../run/api";
  import { nodeOnPage } from "../run/nodeOnPage.svelte";
  import type { Run } from "../run/run.svelte";
  import CopyField from "../ui/CopyField.svelte";
  import { download } from "../ui/download";
  import Icon from "../ui/Icon.svelte";
  import Modal from "../ui/Modal.svelte";
  import { showToast } from "../ui/toasts.svelte";
  import type { RunInfo } from "../wire";
  import SaveAsTest from "./SaveAsTest.svelte";

  let { run }: { run: Run } = $props();
  /** The route at the time the dialog was opened, or null while it is closed. The run may advance in the meantime. */
  let route: RunRoute | null = $state.raw(null);
  /** Whether the user has asked to share code. The dialog always opens without it. */
  let withCode = $state(false);

  /** The number of ticks exported for ShiViz. It would need minutes to load the log of a whole run. */
  const SHIVIZ_TICKS = 20;
  const FILES = [
    ["run.conf", "the scenario, with its seed and injected actions"],
    ["run.html", "a page that works without a server or a network"],
    ["lesson.toml", "the story as a lesson: edit captions and questions, then drop the file on this page"],
    ["dbg.log", "the log in the course's format"],
    ["events.jsonl", "all events, one per line"],
    ["messages.csv", "all messages as a table"],
    ["operations.csv", "all operations as a table"],
    ["shiviz.log", `for ShiViz: the causal order of events, only for the last ${SHIVIZ_TICKS} ticks`],
    ["trace.json", "for Perfetto and Chrome: one track per peer"],
  ] as const;
  const COMMON_FILES = ["run.conf", "run.html", "dbg.log"];
  /** The files whose messages can quote code. */
  const FILES_WITH_CODE = ["run.html", "events.jsonl"];
  const files = $derived(run.isReplay ? FILES.filter(([name]) => name === "dbg.log") : FILES);

  /** Return a link that contains the run's inputs, so that it works on other servers. Null if there is no scenario. */
  async function linkTo({ name, conf, run_id }: RunInfo, here: RunRoute, hasCode: boolean): Promise<string | null> {
    if (!conf) return null;
    const view = serverUrl(here).split("?")[1] ?? "";
    const code = hasCode ? await nodeOnPage.codeFor(conf) : null;
    return (
      location.origin + formatUrl({ name: "play", packed: await encodeLink({ name, conf, view, run_id, ...code }) })
    );
  }

  function downloadUrl(file: string, { tick }: RunRoute): string {
    const until = Math.max(1, tick ?? 0);
    return (
      fileOf(run.id, file) + (file === "shiviz.log" ? `?from=${Math.max(0, until - SHIVIZ_TICKS)}&to=${until}` : "")
    );
  }

  /** Download a file with its source lines. A plain link cannot send the token that this may need. */
  async function saveWithCode(file: string) {
    try {
      const answer = await fetchResponse(`/runs/${run.id}/${file}?with_code=true`);
      download(`${run.info!.name}-${file}`, await answer.blob());
    } catch (error) {
      if (!(error instanceof ApiError)) throw error;
      showToast(error.message, "No file was saved", "bad");
    }
  }

  function closeDialog() {
    route = null;
    withCode = false;
  }
  const kilobytes = (size: number) => `${(size / 1000).toFixed(1)} kB`;
</script>

{#snippet serverLink(here: string)}
  {#if !IS_SITE}
    <CopyField
      label="Link to this tick, for users of this server"
      what="link to this tick"
      text={here}
      hint={IS_LOCALHOST ? "This server runs on your own machine; others cannot reach it." : ""}
    />
  {/if}
{/snippet}

{#snippet packedLink(info: RunInfo, route: RunRoute)}
  {#await linkTo(info, route, withCode) then packed}
    {#if packed && packed.length <= MAX_LINK_LENGTH}
      <CopyField
        label="Link that contains the run, for any Ringscope server ({kilobytes(packed.length)})"
        what="link that contains the run"
        text={packed}
        hint="{IS_SITE && withCode
          ? 'The link contains the code of your node. '
          : ''}It works on every Ringscope server{run.node
          ? ` that has this version of ${run.node.source}`
          : ''}: put that server's address in front of /play."
      />
    {:else if packed}
      <p class="quiet small">
        The run is too large to fit in a link: it needs {kilobytes(packed.length)}, and the limit is {kilobytes(
          MAX_LINK_LENGTH,
        )}. Share its run.conf{run.node ? ` and ${run.node.source}` : ""} instead.
      </p>
    {/if}
  {/await}
{/snippet}

{#snippet list(entries: readonly (typeof FILES)[number][], route: RunRoute)}
  <ul>
    {#each entries as [name, meaning] (name)}
      <li>
        {#if withCode && FILES_WITH_CODE.includes(name)}
          <button class="link" onclick={() => saveWithCode(name)}>{name}</button>
        {:else}
          <a href={downloadUrl(name, route)} download="{run.info!.name}-{name}">{name}</a>
        {/if}
        <span class="quiet small">{meaning}</span>
      </li>
    {/each}
  </ul>
{/snippet}

<button class="bare" aria-label="Share" title="Share this tick" onclick={() => (route = run.routeAt(run.cursor))}>
  <Icon name="share" />
</button>
{#if route && run.info}
  {const here = $derived(location.origin + formatUrl(route))}
  <Modal title="Share tick {lastTickOf(route.tick ?? 0)} of {run.info.name}" onclose={closeDialog}>
    {#if run.info.conf}{@render packedLink(run.info, route)}{:else}{@render serverLink(here)}{/if}
    {#if run.node}
      <label>
        <input type="checkbox" bind:checked={withCode} />
        Include my code
        <span class="quiet small">
          {IS_SITE ? "all of it in the link, and " : ""}the lines that errors quote in run.html and events.jsonl
        </span>
      </label>
    {/if}
    {@render list(
      files.filter(([name]) => COMMON_FILES.includes(name)),
      route,
    )}
    {#if !run.isReplay}<div class="test">
        <SaveAsTest {run} ondone={closeDialog} />
        <span class="quiet small">a scenario that expects what has happened, to grade any store</span>
      </div>
      <details>
        <summary class="more">More links and files</summary>
        <div class="stack">
          {#if run.info.conf}{@render serverLink(here)}{/if}
          {#if run.info.run_id}
            <CopyField
              label="Run id: identical runs have the same id on every machine"
              what="run id"
              text={run.info.run_id}
            />
            <CopyField label="Seed" what="seed" text={String(run.info.seed)} />
          {/if}
          {@render list(
            files.filter(([name]) => !COMMON_FILES.includes(name)),
            route,
          )}
        </div>
      </details>{/if}
  </Modal>
{/if}

<style>
  li,
  .test {
    display: grid;
    grid-template-columns: 8rem 1fr;
    gap: 0.75rem;
    align-items: baseline;
    padding: 0.25rem 0;
    border-top: 1px solid var(--line);
  }
  li > button {
    justify-self: start;
  }
</style>
