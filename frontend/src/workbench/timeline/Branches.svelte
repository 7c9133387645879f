<script lang="ts">
  /** Draws the run's branches as a tree along the time axis. The user can open, rename, delete and compare them. */
  import { tick } from "svelte";
  import { runRoute, START, formatUrl } from "../../routing/routes";
  import { follow, router } from "../../routing/router.svelte";
  import { deleteRun, labelRun, ApiError, startRun } from "../../run/api";
  import { followFinalGrades } from "../../run/finalGrades.svelte";
  import OutcomeWord from "../../run/OutcomeWord.svelte";
  import type { Run } from "../../run/run.svelte";
  import Icon from "../../ui/Icon.svelte";
  import { showToast } from "../../ui/toasts.svelte";
  import { branchName } from "../../run/family";
  import type { TimeAxis } from "./axis";
  import { describeBranch, layoutTree, emptyUntil, type BranchRow } from "./branches";
  import { PHONE_WIDTH } from "./track";

  let { run, axis }: { run: Run; axis: TimeAxis } = $props();

  /** The time between updates of the tree while another branch is running. */
  const POLL_INTERVAL_MS = 4_000;
  /** The tree starts expanded in a window that is wider than a phone and at least this high, in pixels. */
  const MIN_HEIGHT_TO_EXPAND = 1100;
  let renaming: string | null = $state(null);
  const isLargeWindow = innerWidth > PHONE_WIDTH && innerHeight >= MIN_HEIGHT_TO_EXPAND;
  let shown = $state((localStorage.getItem("fold.branches") ?? (isLargeWindow ? "open" : "shut")) === "open");
  let list: HTMLElement | undefined = $state();

  const family = $derived(
    run.family.map((branch) => (branch.id === run.id ? { ...branch, tick: run.end, state: run.info!.state } : branch)),
  );
  const rows = $derived(layoutTree(family));
  const otherGrades = followFinalGrades(() => (shown ? run.family.filter(({ id }) => id !== run.id) : []));
  const currentRow = $derived(rows.find((row) => row.run.id === run.id));
  const comparedRow = $derived(
    currentRow && (currentRow.parent === null ? rows.find((row) => row !== currentRow) : rows[currentRow.parent]),
  );
  const positionOf = (tick: number) => Math.max(0, Math.min(1, axis.shareOf(tick)));
  const isOtherRunning = $derived(family.some((branch) => branch.id !== run.id && branch.state === "running"));

  $effect(() => {
    if (!isOtherRunning) return;
    const timer = setInterval(() => void run.loadFamily(), POLL_INTERVAL_MS);
    return () => clearInterval(timer);
  });

  /** Return the route to the same tick of another branch, or to its end if that is earlier. */
  const routeTo = (row: BranchRow) => run.routeIn(row.run.id, run.cursor < row.to ? run.cursor : null);

  function toggle() {
    shown = !shown;
    localStorage.setItem("fold.branches", shown ? "open" : "shut");
  }

  function onKey(event: KeyboardEvent, row: BranchRow) {
    const links = [...list!.querySelectorAll<HTMLElement>("a")];
    const index = links.indexOf(event.currentTarget as HTMLElement);
    const handlers: Record<string, () => void> = {
      ArrowDown: () => links[index + 1]?.focus(),
      ArrowUp: () => links[index - 1]?.focus(),
      F2: () => (renaming = row.run.id),
      Delete: () => row.parent !== null && void remove(row),
    };
    if (!handlers[event.key]) return;
    event.preventDefault();
    handlers[event.key]!();
  }

  /** Handle a key press in the rename field. Enter saves the name, and Escape cancels. */
  function onRenameKey(event: KeyboardEvent & { currentTarget: HTMLInputElement }, row: BranchRow) {
    if (event.key !== "Enter" && event.key !== "Escape") return;
    event.preventDefault();
    event.stopPropagation();
    void rename(row, event.key === "Enter" ? event.currentTarget.value.trim() : null);
    void tick().then(() => list?.querySelector<HTMLElement>(`[data-branch="${row.run.id}"]`)?.focus());
  }

  /** Return the result of `work`. If it throws an API error, show a toast and return undefined. */
  async function attempt<T>(work: () => Promise<T>): Promise<T | undefined> {
    try {
      return await work();
    } catch (error) {
      if (!(error instanceof ApiError)) throw error;
      showToast(error.problem.detail || error.problem.title, "Not done", "bad");
      return undefined;
    }
  }

  async function rename(row: BranchRow, label: string | null) {
    if (renaming === null) return;
    renaming = null;
    if (label !== null && label !== row.run.label) await attempt(() => labelRun(row.run.id, label));
    await run.loadFamily();
  }

  /** The ids of the branches whose deletion has started, so that a second click does not delete them again. */
  const deleting = new Set<string>();

  async function remove(row: BranchRow) {
    if (deleting.has(row.run.id)) return;
    deleting.add(row.run.id);
    const back = run.routeIn(run.id, run.cursor);
    const deleted = await attempt(() => deleteRun(row.run.id));
    if (!deleted) return void deleting.delete(row.run.id);
    const { name, conf, tick, parent, forked_at, label } = deleted;
    showToast(branchName(deleted), "Deleted the branch", "good", {
      name: "Undo",
      run: () =>
        void attempt(async () => {
          const restored = await startRun({ name, text: conf, tick, paused: true, parent, forked_at, label });
          router.go(runRoute(restored.id, back));
        }),
    });
    const parentRow = rows.find((candidate) => candidate.run.id === parent);
    if (row.run.id === run.id) router.go(parentRow ? routeTo(parentRow) : START);
    else await run.loadFamily();
  }
</script>

{#if rows.length > 1}
  <section class={["branches", { folded: !shown }]} aria-label="Branches">
    <div class="row bar">
      <button class="bare small" aria-expanded={shown} onclick={toggle}>
        <span class={["arrow", { shown }]}><Icon name="chevron" size={0.625} /></span>Branches
        <span class="quiet">{rows.length}</span>
      </button>
      {#if shown && currentRow}
        <button class="bare small quiet" onclick={() => (renaming = run.id)}>
          <Icon name="pencil" size={0.75} />Rename
        </button>
        {#if currentRow.parent !== null}
          <button class="bare small quiet" onclick={() => void remove(currentRow)}>
            <Icon name="cross" size={0.75} />Delete
          </button>
        {/if}
        {#if comparedRow}
          {const compareRoute = $derived({
            name: "compare",
            a: comparedRow.run.id,
            b: run.id,
            tick: run.cursor,
          } as const)}
          <button class="bare small quiet" onclick={() => router.go(compareRoute)}>
            <Icon name="differs" size={0.75} />Compare with {branchName(comparedRow.run)}
          </button>
        {/if}
      {/if}
    </div>
    {#if shown}
      <ul bind:this={list}>
        {#each rows as row, i (row.run.id)}
          {const current = $derived(row.run.id === run.id)}
          <li class={{ current }}>
            {#if renaming === row.run.id}
              <input
                class="small"
                aria-label="Name of the branch"
                maxlength="80"
                value={branchName(row.run)}
                onkeydown={(event) => onRenameKey(event, row)}
                onblur={(event) => void rename(row, event.currentTarget.value.trim())}
                {@attach (field) => (field.focus(), field.select())}
              />
            {:else}
              <a
                class="name small"
                style:width="calc(4.75rem + {positionOf(emptyUntil(rows, i))} * (100% - 6.25rem))"
                href={formatUrl(routeTo(row))}
                data-branch={row.run.id}
                aria-current={current ? "page" : undefined}
                title="{branchName(row.run)}: {describeBranch(row, rows)}"
                onclick={(event) => follow(event, () => current || router.go(routeTo(row)))}
                ondblclick={() => (renaming = row.run.id)}
                onkeydown={(event) => onKey(event, row)}
              >
                {branchName(row.run)}<span class="visually-hidden">, {describeBranch(row, rows)}</span>
              </a>
            {/if}
            <span class="track" aria-hidden="true">
              {#if row.parent !== null}
                <span class="stem" style:left="{positionOf(row.from) * 100}%" style:height="{(i - row.parent) * 100}%"
                ></span>
              {/if}
              <span
                class="line"
                style:left="{positionOf(row.from) * 100}%"
                style:right="{(1 - positionOf(row.to)) * 100}%"
              ></span>
              <span class="head {row.run.state}" style:left="{positionOf(row.to) * 100}%"></span>
              {#if current}<span class="cursor" style:left="{positionOf(run.tick) * 100}%"></span>{/if}
            </span>
            <span class="outcome small">
              <OutcomeWord grade={current ? run.lastGrade : otherGrades.get(row.run.id)} />
            </span>
          </li>
        {/each}
      </ul>
    {/if}
  </section>
{/if}

<style>
  .bar {
    --gap: 0 0.75rem;
  }
  .bar button {
    padding: 0 0.25rem;
  }
  .arrow {
    display: inline-flex;
    color: var(--quiet);
  }
  .arrow.shown {
    rotate: 90deg;
  }
  ul {
    max-height: min(7.5rem, 12vh);
    padding: 0.125rem 0;
    overflow: auto;
  }
  li {
    position: relative;
    display: grid;
    grid-template-columns: 4.75rem minmax(0, 1fr);
    gap: 0.5rem;
    align-items: center;
    height: 1.25rem;
  }
  .name {
    position: absolute;
    z-index: 1;
    overflow: hidden;
    color: var(--quiet);
    text-align: right;
    text-decoration: none;
    text-overflow: ellipsis;
    white-space: nowrap;
  }
  input {
    z-index: 1;
    width: 14rem;
    min-height: 1.25rem;
    padding: 0 0.25rem;
  }
  .name:hover {
    text-decoration: underline;
  }
  .current .name {
    color: var(--text);
    font-weight: 650;
  }
  /* The word covers the end of the line, because the track must stay as wide as the time axis. */
  .outcome {
    position: absolute;
    right: 1rem;
    line-height: 1;
  }
  li:has(.outcome :global(strong)) .name {
    max-width: calc(100% - 7rem);
  }
  .outcome :global(strong) {
    padding: 0 0.25rem;
    background: var(--surface);
  }
  .track {
    position: relative;
    grid-column: 2;
    height: 100%;
    margin: 0 0.5rem;
  }
  .track > span {
    position: absolute;
    forced-color-adjust: none;
  }
  .line {
    top: calc(50% - 1px);
    height: 2px;
    border-radius: 1px;
    background: var(--faint);
  }
  .stem {
    bottom: 50%;
    width: 2px;
    margin-left: -1px;
    background: var(--faint);
  }
  .current .line,
  .current .stem {
    background: var(--accent);
  }
  .current .line {
    top: calc(50% - 1.5px);
    height: 3px;
  }
  .head {
    top: calc(50% - 4px);
    width: 8px;
    height: 8px;
    margin-left: -4px;
    border: 2px solid var(--faint);
    border-radius: 50%;
    background: var(--surface);
  }
  .head.running {
    border-color: var(--alive);
    background: var(--alive);
  }
  .head.finished {
    border-radius: 1px;
  }
  .current .head:not(.running) {
    border-color: var(--accent);
  }
  .cursor {
    top: 0;
    bottom: 0;
    width: 2px;
    margin-left: -1px;
    background: var(--accent);
  }
</style>
