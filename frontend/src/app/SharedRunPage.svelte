<script lang="ts">
  /** Opens the run in a share link. It reuses an identical run if this server has one, and otherwise starts the run. */
  import { onMount } from "svelte";
  import { codeOf, type SharedCode, type SharedRun, decodeRun } from "../routing/shareLink";
  import { IS_SITE, parseUrl, ROOT, type RunRoute, runRoute } from "../routing/routes";
  import { router } from "../routing/router.svelte";
  import { checkText, problem, readFiles, readRuns, ApiError, startRun } from "../run/api";
  import { testLinesOf } from "../run/confSettings";
  import { download } from "../ui/download";
  import Header from "../ui/Header.svelte";
  import { showToast } from "../ui/toasts.svelte";
  import ErrorPanel from "../ui/ErrorPanel.svelte";
  import type { Problem, RunInfo } from "../wire";

  let { encoded }: { encoded: string } = $props();
  let trouble: Problem | null = $state(null);
  let code = $state.raw<SharedCode | null>(null);
  /** The link's run with today's version of its node, if the server has only that version. */
  let renewed = $state.raw<SharedRun | null>(null);
  let closed = false;

  const BROKEN = problem(
    0,
    "This link contains no run",
    "The link may be incomplete. Ask the sender for a new link, or for the run's .conf file.",
  );

  const [BAD_REQUEST, UNPROCESSABLE] = [400, 422];
  const CHANGED = "The link may come from another version of Ringscope, or be damaged.";
  const OTHER_RULES = "The link comes from another version of Ringscope, so the run here may be different.";

  async function play(shared: SharedRun) {
    const route = parseUrl(`${ROOT}/runs/shared`, shared.view) as RunRoute;
    let tick = route.tick ?? 0;
    let run_id = shared.run_id;
    if (run_id === undefined) {
      const checked = await checkText(shared.name, shared.conf);
      run_id = checked.run_id;
      tick = Math.min(tick, checked.ticks);
    }
    // Two tests with different expectations can have the same run id.
    const isSame = (run: RunInfo) => run.run_id === run_id && testLinesOf(run.scenario) === testLinesOf(shared.conf);
    const known = (await readRuns()).find((run) => run_id !== "" && isSame(run) && run.tick >= tick);
    const run = known ?? (await startRun({ name: shared.name, text: shared.conf, tick, paused: true, run_id }));
    if (closed) return;
    router.replace(runRoute(run.id, { ...route, tick: tick < run.tick ? tick : null }));
    if (shared.run_id && shared.run_id !== run.run_id)
      showToast(OTHER_RULES, "This run may differ from the original", "bad");
  }

  /** If the server rejected the scenario, explain that it came from the link, because the user did not write it. */
  const withContext = (original: Problem): Problem =>
    original.status === BAD_REQUEST || original.status === UNPROCESSABLE
      ? {
          ...original,
          title: "This server cannot run the scenario of this link",
          detail: `${original.detail} ${CHANGED}`,
        }
      : original;

  function showError(error: unknown) {
    if (!(error instanceof ApiError)) throw error;
    trouble = withContext(error.problem);
  }

  async function findRenewed(shared: SharedRun): Promise<SharedRun | null> {
    const [, reference, name] = /^[^#\n]*\bNODE: *(([\w-]+)@\w+)/m.exec(shared.conf) ?? [];
    const listed = reference ? await readFiles().catch(() => null) : null;
    const current = listed?.files.find(({ node }) => node?.startsWith(`${name}@`))?.node;
    if (!reference || !current || current === reference) return null;
    return { name: shared.name, view: shared.view, conf: shared.conf.replaceAll(reference, current) };
  }

  onMount(() => {
    void (async () => {
      const shared = await decodeRun(encoded);
      if (!shared) return (trouble = BROKEN);
      code = codeOf(shared);
      await play(shared).catch(showError);
      if (trouble) renewed = await findRenewed(shared);
    })();
    return () => (closed = true);
  });
</script>

<Header />
<main class="message" aria-busy={trouble === null}>
  {#if trouble}
    <ErrorPanel problem={trouble} />
    {#if renewed}
      <button onclick={() => renewed && play(renewed).catch(showError)}>Run it with the current code</button>
    {/if}
    {#if code && !IS_SITE}
      {const { node, source } = $derived(code)}
      <p>
        The link contains this code, but a server never runs code from a link. Read the code before you start a server
        with it, because the code will run with all your permissions.
      </p>
      <button onclick={() => download(`${node}.py`, new Blob([source]))}>Download {node}.py</button>
    {/if}
  {:else}
    <h1>Opening the shared run</h1>
    <p class="quiet">Ringscope is computing the run up to the shared tick.</p>
  {/if}
</main>
