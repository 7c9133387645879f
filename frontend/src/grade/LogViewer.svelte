<script lang="ts">
  /** Shows the lines of a log around a given line. The user can load earlier and later lines. */
  import { untrack } from "svelte";
  import { readLines, ApiError } from "../run/api";
  import { formatCount } from "../run/phrasing";
  import type { LogLines } from "../wire";

  let {
    replay,
    line,
    marked,
    onclose,
  }: { replay: string; line: number; marked: readonly number[]; onclose: () => void } = $props();

  /** The number of lines shown at first on each side of `line`. */
  const CONTEXT_LINES = 12;
  const LINES_PER_CLICK = 100;
  /** The limit on the lines shown. Beyond it, loading more lines drops lines at the other end. */
  const MAX_LINES = 1_000;

  /** The lines to load. Each click assigns a new object, so it also repeats a request that has failed. */
  let wanted = $state.raw(untrack(() => ({ from: Math.max(1, line - CONTEXT_LINES), to: line + CONTEXT_LINES })));
  let shown = $state.raw<LogLines | null>(null);
  let problem = $state("");
  let box: HTMLElement | undefined = $state();

  $effect(() => {
    const request = wanted;
    readLines(replay, request.from, request.to).then(
      (lines) => {
        if (request === wanted) [shown, problem] = [lines, ""];
      },
      (error: unknown) => {
        if (!(error instanceof ApiError)) throw error;
        if (request === wanted) problem = error.problem.detail;
      },
    );
  });

  let hasScrolled = false;
  $effect(() => {
    if (!shown || hasScrolled || !box) return;
    hasScrolled = true;
    const row = box.querySelector<HTMLElement>(".asked");
    if (row) box.scrollTop = row.offsetTop - box.clientHeight / 2;
    box.scrollIntoView({ block: "nearest" });
  });

  const start = $derived(shown?.first ?? wanted.from);
  const end = $derived(shown ? shown.first + shown.lines.length - 1 : wanted.to);
  const loadEarlier = () => {
    const from = Math.max(1, start - LINES_PER_CLICK);
    wanted = { from, to: Math.min(end, from + MAX_LINES) };
  };
  const loadLater = () => {
    const to = end + LINES_PER_CLICK;
    wanted = { from: Math.max(start, to - MAX_LINES), to };
  };
</script>

<div class="log box">
  <div class="row bar small">
    <span class="quiet">
      {shown
        ? `Lines ${formatCount(shown.first)} to ${formatCount(end)} of ${formatCount(shown.total)}`
        : "Loading the log…"}
    </span>
    <button class="small" disabled={start <= 1} onclick={loadEarlier}>Earlier</button>
    <button class="small" disabled={!shown || end >= shown.total} onclick={loadLater}>Later</button>
    <button class="small" onclick={onclose}>Close</button>
  </div>
  {#if problem}
    <p class="quiet" role="alert">{problem}</p>
  {:else}
    <!-- svelte-ignore a11y_no_noninteractive_tabindex -->
    <div class="lines" role="region" tabindex="0" aria-label="Log around line {line}" bind:this={box}>
      {#each shown?.lines ?? [] as text, i (shown!.first + i)}
        {const number = $derived(shown!.first + i)}
        <div class={["line", { marked: marked.includes(number), asked: number === line }]}>
          <span class="number">{number}</span><code>{text}</code>
        </div>
      {/each}
    </div>
  {/if}
</div>

<style>
  .log {
    border-color: var(--line-strong);
  }
  .bar {
    --gap: 0.375rem;
    padding: 0.25rem 0.5rem;
    border-bottom: 1px solid var(--line);
  }
  .bar span {
    margin-right: auto;
  }
  .log > p {
    padding: 0.5rem;
  }
  .lines {
    position: relative;
    min-height: 6rem;
    max-height: 17rem;
    overflow: auto;
  }
  .line {
    display: grid;
    grid-template-columns: 3.5rem max-content;
    min-width: max-content;
    line-height: 1.55;
  }
  .number {
    position: sticky;
    left: 0;
    padding-right: 0.75rem;
    background: var(--surface);
    color: var(--quiet);
    font-family: var(--mono);
    text-align: right;
  }
  code {
    padding-right: 0.75rem;
    white-space: pre;
  }
  .marked,
  .marked .number {
    background: var(--suspect-soft);
    color: var(--text);
  }
  .marked .number::before {
    content: "• ";
  }
  .asked .number::before {
    content: "▸ ";
  }
  .asked,
  .asked .number {
    background: var(--accent-soft);
    color: var(--text);
  }
</style>
