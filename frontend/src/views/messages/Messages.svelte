<script lang="ts">
  /** Shows the messages as a table, or as a space-time diagram with one lane per peer and time running to the right. */
  import { onDestroy, untrack } from "svelte";
  import { LatestQuery } from "../../run/latestQuery.svelte";
  import { CUT, hasTwoLayers, isCopy, LOST, sentIn } from "../../run/messages";
  import type { Run } from "../../run/run.svelte";
  import { scale } from "../../ui/theme.svelte";
  import Table, { type Column } from "../../ui/Table.svelte";
  import { plural } from "../../run/phrasing";
  import { whyMessage } from "../../run/questions";
  import MessageDiagram from "./MessageDiagram.svelte";
  import {
    ALL,
    type Filter,
    isNarrow,
    positive,
    queryOf,
    readFilter,
    showOf,
    showOptions,
    writeFilter,
  } from "./filter";
  import {
    rangeAround,
    rangeContaining,
    rangeLength,
    moved,
    type TickRange,
    rangeShowing,
    zoomed,
  } from "./messageLayout";
  import MessageLegend from "./MessageLegend.svelte";
  import { describeAmount, downIntervals, describeFate, paceIntervals, ticksIn } from "./messageTexts";

  let { run }: { run: Run } = $props();

  /** Maximum number of messages in the diagram, and of rows in the table. */
  const MAX_MESSAGES = 4000;
  const MAX_ROWS = 400;
  /** Initial width of a tick, in pixels. */
  const TICK_WIDTH = 30;
  /** Milliseconds between queries while the run is running. */
  const QUERY_INTERVAL = 500;

  const query = untrack(
    () => new LatestQuery((query, signal) => run.source.fetch("messages", query, signal), { interval: QUERY_INTERVAL }),
  );
  onDestroy(() => query.close());

  let width = $state(0);
  let span: TickRange | null = $state.raw(null);
  let bands = $state(false);

  const ticks = $derived(Math.max(1, run.info!.ticks, run.end));
  const defaultTicks = $derived(Math.max(10, Math.round((width - 60) / (TICK_WIDTH * scale.value))));
  const filter = $derived(readFilter(run.focus.messages, run.node));
  const show = $derived(showOf(filter, run.size));
  const choose = (change: Partial<Filter>) => (run.focus.messages = writeFilter({ ...filter, ...change }));

  // The visible ticks follow the cursor. But while an explanation is open, a live run must not scroll it out of view.
  $effect(() => {
    const [cursor, visibleTicks, totalTicks] = [run.cursor, defaultTicks, ticks];
    const isExplaining = run.why.query.answer !== null && !run.inPast;
    if (!width || isExplaining) return;
    untrack(
      () => (span = span ? rangeShowing(span, cursor - 1, totalTicks) : rangeAround(cursor, visibleTicks, totalTicks)),
    );
  });
  // When an explanation arrives, scroll to the ticks of its steps.
  $effect(() => {
    const steps = run.why.explanation?.steps.map((step) => step.tick) ?? [];
    if (!steps.length || !width) return;
    untrack(() => (span = rangeContaining(steps, Math.min(defaultTicks, 16), defaultTicks * 2, ticks)));
  });
  $effect(() => {
    if (span) query.request(queryOf(filter, span, run.size, run.end, MAX_MESSAGES));
  });

  const changeSpan = (change: (span: TickRange) => TickRange) => (span = span && change(span));
  const zoom = (factor: number, at?: number) =>
    changeSpan((range) => zoomed(range, factor, at ?? zoomCenter(range), ticks));
  const pan = (by: number) => changeSpan((range) => moved(range, by, ticks));
  const panHalf = (direction: 1 | -1) => span && pan(direction * Math.max(1, Math.round(rangeLength(span) / 2)));
  /** Return the tick that stays in place when zooming: the cursor if it is visible, or else the middle of the range. */
  const zoomCenter = (range: TickRange) =>
    run.cursor > range.first && run.cursor < range.until ? run.cursor : (range.first + range.until) / 2;

  const hasGossip = $derived(!run.node || hasTwoLayers(run.node));
  const messages = $derived(query.answer);
  const intervals = $derived([...downIntervals(run.marks), ...paceIntervals(run.info!)]);
  const nearestOperationTick = $derived.by(() => {
    if (!span || show === "membership") return null;
    const known = run.model.operations.map((operation) => operation.started);
    return known.findLast((tick) => tick < run.cursor) ?? known[0] ?? null;
  });

  // --- table: a row is the index of a message in `messages` ---

  const inView = $derived.by(() => messages && span && ticksIn(messages, span));
  const rows = $derived(
    messages?.ids.flatMap((id, i) => (inView && inView[0] <= sentIn(id) && sentIn(id) <= inView[1] ? i : [])) ?? [],
  );
  const keysOf = (i: number) => messages!.keys[i]!.join(", ") + (messages!.more_keys[i] ? ", …" : "");
  const whyColumn: Column<number> = {
    title: "Explanation",
    hiddenTitle: true,
    text: () => "Why?",
    label: (i) => `Why? Message ${messages!.ids[i]}`,
    open: (i) => run.askWhy(whyMessage(messages!.ids[i]!)),
  };
  const CLIENT_COLUMNS: Column<number>[] = [
    { title: "Key", kind: "mono", text: keysOf },
    { title: "Transaction", kind: "number", text: (i) => messages!.transactions[i] || "" },
  ];
  const columns: Column<number>[] = $derived([
    { title: "Tick", kind: "number", text: (i) => sentIn(messages!.ids[i]!) },
    { title: "Kind", text: (i) => messages!.kinds[i]! + (isCopy(messages!.ids[i]!) ? " (copy)" : "") },
    { title: "From", kind: "number", text: (i) => messages!.sources[i]! },
    { title: "To", kind: "number", text: (i) => messages!.targets[i]! },
    {
      title: "Delivery",
      text: (i) => describeFate(messages!, i, intervals),
      tone: (i) => (messages!.fates[i] === LOST || messages!.fates[i] === CUT ? "bad" : ""),
    },
    ...(run.has.clients ? CLIENT_COLUMNS : []),
    ...(run.source.offline ? [] : [whyColumn]),
  ]);
</script>

{#snippet field(name: "key" | "peer" | "transaction", title: string, label = title)}
  <input
    type="search"
    class={name}
    inputmode={name === "key" ? undefined : "numeric"}
    list={name === "key" ? "keys" : undefined}
    placeholder={title}
    aria-label={label}
    value={filter[name] ?? ""}
    onchange={(event) => {
      const text = event.currentTarget.value.trim();
      choose({ [name]: name === "key" ? text : positive(text) });
    }}
  />
{/snippet}

<div class="messages" bind:clientWidth={width}>
  <div class="row filters small" role="group" aria-label="Filter and ticks">
    <select aria-label="Shown" value={show} onchange={(event) => choose({ show: event.currentTarget.value })}>
      {#each showOptions(run.node) as [name, title] (name)}<option value={name}>{title}</option>{/each}
    </select>
    {#if run.has.clients}{@render field("key", "Key")}{/if}
    {@render field("peer", "Peer", `Peer, from 1 to ${run.size}`)}
    {#if run.has.clients}{@render field("transaction", "Transaction")}{/if}
    {#if isNarrow(filter)}<button class="bare" onclick={() => choose({ ...ALL, show: filter.show })}>Clear</button>{/if}
    <span class="window">
      <button aria-label="Earlier" data-repeats title="Earlier (Shift ←)" onclick={() => panHalf(-1)}>←</button>
      <button
        class="ticks"
        title="Go to the cursor"
        onclick={() => (span = rangeAround(run.cursor, defaultTicks, ticks))}
      >
        <span class="visually-hidden">Ticks shown, go to the cursor:</span>
        {span ? `${Math.floor(span.first)} – ${Math.ceil(span.until) - 1}` : "…"}
      </button>
      <button aria-label="Later" data-repeats title="Later (Shift →)" onclick={() => panHalf(1)}>→</button>
      <button aria-label="Zoom out" data-repeats title="Zoom out (-)" onclick={() => zoom(1.6)}>−</button>
      <button aria-label="Zoom in" data-repeats title="Zoom in (+)" onclick={() => zoom(1 / 1.6)}>+</button>
    </span>
  </div>
  <div class="diagram" aria-busy={query.loading}>
    {#if query.loading}<div class="progress" role="progressbar" aria-label="Loading messages"></div>{/if}
    {#if query.problem}
      <div class="message">
        <p><strong>{query.problem.title}</strong></p>
        <p class="quiet">{query.problem.detail}</p>
        <button onclick={() => query.retry()}>Try again</button>
      </div>
    {:else if run.focus.table}
      <!-- svelte-ignore a11y_no_noninteractive_tabindex -->
      <div class="tables" role="region" aria-label="Messages as a table" tabindex="0">
        {#if messages}
          <Table
            caption="Messages sent in ticks {inView?.join(' to ') ?? '…'}"
            {columns}
            {rows}
            most={MAX_ROWS}
            empty="No message matches."
            more="zoom in or filter to see them"
          />
        {/if}
      </div>
    {:else if span}
      <MessageDiagram
        {run}
        {messages}
        {intervals}
        {span}
        narrow={isNarrow(filter)}
        bind:bands
        onpan={pan}
        onzoom={zoom}
      />
      {#if messages && !messages.total && !query.loading && !run.why.query.answer}
        <div class="nothing raised row">
          <p>
            {isNarrow(filter)
              ? "No message matches the filter"
              : show === "store"
                ? `The ${run.node ? "node" : "store"} sends no messages`
                : "There are no messages of this kind"}
            in these ticks.
          </p>
          {#if nearestOperationTick !== null}
            <button onclick={() => run.goToMark(nearestOperationTick)}>
              Go to the operation at tick {nearestOperationTick}
            </button>
          {/if}
          {#if show !== (run.node ? showOptions(run.node)[0]![0] : "store") || isNarrow(filter)}
            <button onclick={() => (run.focus.messages = null)}>Clear the filter</button>
          {:else if hasGossip}
            <button onclick={() => choose({ show: "all" })}>Show gossip too</button>
          {/if}
        </div>
      {/if}
    {/if}
  </div>
  <p
    class={["amount small quiet", { thinned: messages && messages.every > 1 }]}
    aria-live={run.isMoving ? "off" : "polite"}
  >
    {(messages && span && describeAmount(messages, span)) ||
      (query.loading ? "Loading messages…" : "These ticks have not been computed yet.")}
    {#if show === "store" && hasGossip && run.size > 5 && messages && messages.every === 1}· gossip is hidden{/if}
    <span class="visually-hidden">{plural(run.size, "peer")}.</span>
  </p>
  <MessageLegend node={run.node} {show} {messages} {bands} asked={run.why.query.answer !== null} />
</div>

<style>
  .messages {
    display: grid;
    grid-template-rows: auto minmax(0, 1fr) auto auto;
    height: 100%;
    padding: 0.5rem 1rem;
  }
  .filters {
    --gap: 0.375rem;
    padding-bottom: 0.5rem;
  }
  select,
  input,
  .filters button {
    min-height: 1.75rem;
    padding: 0.125rem 0.375rem;
  }
  select {
    width: 8.75rem;
  }
  input {
    width: 6rem;
  }
  .peer {
    width: 4.25rem;
  }
  .transaction {
    width: 7rem;
  }
  .window {
    display: flex;
    gap: 0.125rem;
    margin-left: auto;
  }
  .window button {
    min-width: 1.75rem;
  }
  .window .ticks {
    min-width: 5.5rem;
  }
  .diagram {
    position: relative;
    min-height: 0;
  }
  .tables {
    position: relative;
    padding: 0;
  }
  .progress {
    position: absolute;
    inset: 0 0 auto;
    z-index: 2;
    height: 2px;
    overflow: hidden;
    animation: appear 0s 0.25s backwards;
  }
  .progress::after {
    position: absolute;
    inset: 0;
    background: var(--accent);
    content: "";
    animation: slide 1.2s infinite;
  }
  @keyframes appear {
    from {
      visibility: hidden;
    }
  }
  @keyframes slide {
    from {
      translate: -100% 0;
    }
    to {
      translate: 100% 0;
    }
  }
  .nothing {
    position: absolute;
    top: 50%;
    left: 50%;
    justify-content: center;
    width: min(24rem, 92%);
    padding: 0.75rem 1rem;
    box-shadow: none;
    text-align: center;
    translate: -50% -50%;
  }
  .nothing p {
    width: 100%;
  }
  .amount {
    min-height: 1.5rem;
    padding: 0.125rem 0.5rem;
    text-align: center;
  }
  .thinned {
    border-radius: 0.25rem;
    background: var(--suspect-soft);
    color: var(--text);
  }
  @media (max-width: 760px) {
    select,
    input {
      flex: 1 1 20%;
    }
    .window {
      flex: 1 1 auto;
      justify-content: end;
    }
    .window .ticks {
      min-width: 4.5rem;
    }
  }
</style>
