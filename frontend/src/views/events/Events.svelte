<script lang="ts">
  /** Lists the events and operations up to the cursor. Each line links to its tick, and many have a "Why?" button. */
  import { untrack } from "svelte";
  import { MediaQuery, SvelteMap } from "svelte/reactivity";
  import { describeVotes, failureReason, matches, VOTE_SYMBOLS, votes, votesMislead } from "../../run/history";
  import { answerOf, endingOf, findRefusalCause, hasFailed, meaningOf, OUTCOME_WORDS } from "../../run/operations";
  import { plural } from "../../run/phrasing";
  import type { Run } from "../../run/run.svelte";
  import { checksOf } from "../../run/score";
  import { reportIn } from "../../run/survival";
  import Sentence from "../../ui/Sentence.svelte";
  import { scale } from "../../ui/theme.svelte";
  import WhyButton from "../../why/WhyButton.svelte";
  import type { OperationView } from "../../wire";
  import { findAddedFaults } from "./addedFaults";
  import { chooseLines, feedEvents, eventOfOperation } from "./feed";
  import type { FeedLine } from "./feedLine";
  import LoadSwitch from "./LoadSwitch.svelte";
  import { feedLines } from "./mergeEvents";
  import OperationField from "./OperationField.svelte";

  /** `onlyOperations` hides all other events and the field for sending operations. Lessons use it. */
  let {
    run,
    compact = false,
    onlyOperations = false,
  }: { run: Run; compact?: boolean; onlyOperations?: boolean } = $props();

  /** The maximum number of lines in the enlarged list. */
  const MAX_LINES = 500;
  /** The height of the compact list on a phone, in lines. There the whole page scrolls, so nothing else limits it. */
  const PHONE_LINES = 10;
  const isPhone = new MediaQuery("max-width: 760px");

  let list: HTMLElement | undefined = $state();
  let [width, height] = $state([0, 0]);
  /** The measured height of each rendered line, by its text. Lines can wrap, so heights are not known in advance. */
  const heights = new SvelteMap<string, number>();
  /** The operation whose line has the focus, if any. */
  let focusedTransaction: number | undefined = $state();
  const lineHeight = $derived(24 * scale.value);

  const byTick = (a: FeedLine, b: FeedLine) => a.tick - b.tick;

  const searchText = $derived(compact ? "" : run.focus.words.trim());
  // This is a separate derived value, so that the events are not collected again when other parts of `run.info` change.
  const injected = $derived(run.info!.injected);
  const answeredLines = $derived((reportIn(run.model.grade)?.faults ?? []).flatMap(({ lines }) => lines));
  // A number compares by value, so the events are not collected again for each new grade.
  const answeredCount = $derived(answeredLines.length);
  const added = $derived.by(() => {
    void answeredCount;
    return untrack(() => {
      const testTicks = checksOf(run.model.grade).flatMap(({ starts_at }) => starts_at ?? []);
      return findAddedFaults(run.info!.faults, answeredLines, testTicks);
    });
  });
  const events = $derived(
    onlyOperations
      ? feedEvents([], run.allOperations, [], run)
      : feedEvents(run.marks, run.allOperations, run.properties, run, injected, run.damageChanges, added),
  );
  const count = $derived(events.findLastIndex(({ tick }) => tick < run.shown!.tick) + 1);
  const past = $derived(events.slice(0, count));
  const pastLines = $derived(feedLines(past));
  const all = $derived.by((): FeedLine[] => {
    const chosen = (test: (operation: OperationView) => boolean) =>
      run.operations.filter(test).map((operation) => eventOfOperation(operation, run));
    if (searchText)
      return chosen((operation) => matches(operation, searchText))
        .sort(byTick)
        .reverse();
    const waiting = chosen(({ ended }) => ended === null);
    return waiting.length ? feedLines([...past, ...waiting].sort(byTick)) : pastLines;
  });
  const lines = $derived.by(() => {
    if (!compact) return chooseLines(all, MAX_LINES, () => 1);
    const availableHeight = isPhone.current ? PHONE_LINES * lineHeight : height;
    const heightOf = ({ text }: FeedLine) => heights.get(text) ?? lineHeight;
    const fitting = chooseLines(all, availableHeight, heightOf, focusedTransaction);
    // If some lines are hidden, reserve one line for the "more events" button.
    if (fitting.length === all.length) return fitting;
    return chooseLines(all, availableHeight - lineHeight, heightOf, focusedTransaction);
  });
  const newestUserLine = $derived(lines.find(({ isOwn }) => isOwn));
  const hidden = $derived(all.length - lines.length);

  $effect(() => {
    void width;
    untrack(() => heights.clear());
  });

  /** Record the height of a rendered line. Each line measures itself, because `lines` can be ahead of the DOM. */
  function measure(item: HTMLElement, text: string): void {
    if (!compact || heights.has(text)) return;
    const measured = item.getBoundingClientRect().height;
    if (measured) heights.set(text, measured);
  }

  /** Return a text such as "sent through peer 3 at tick 60", with the written value and the reason for a failure. */
  function detailsOf(operation: OperationView): string {
    const written = meaningOf(operation).stores ? `${operation.value}, ` : "";
    const isCauseInText = !run.node && !run.isReplay && findRefusalCause(operation) !== null;
    const reason =
      hasFailed(operation) && !isCauseInText
        ? `: ${failureReason(run.node ? { ...operation, quorum: 0 } : operation)}`
        : "";
    return `${written}sent through peer ${operation.coordinator} at tick ${operation.started}${reason}`;
  }

  /** A stable key for each line, so that it keeps its DOM element and focus when the list changes. */
  const keys = $derived.by(() => {
    const seen = new Map<string, number>();
    return lines.map(({ tick, text, operation }) => {
      const name = operation ? `operation ${operation.transaction}` : `${tick} ${text}`;
      seen.set(name, (seen.get(name) ?? 0) + 1);
      return `${name} ${seen.get(name)}`;
    });
  });

  /** The key of the line that has the focus. Tab stops at only one line, or the list would delay the way to the ring. */
  let focusedKey = $state("");
  $effect(() => {
    if (!compact) return;
    const tabStop = Math.max(0, keys.indexOf(focusedKey));
    for (const [i, item] of [...list!.children].entries())
      for (const button of item.querySelectorAll("button")) button.tabIndex = i === tabStop ? 0 : -1;
  });

  function moveFocus(event: KeyboardEvent) {
    const step = { ArrowDown: 1, ArrowUp: -1 }[event.key];
    if (!step) return;
    event.preventDefault();
    list!.children[keys.indexOf(focusedKey) + step]?.querySelector("button")!.focus();
  }

  function show(tick: number, operation: OperationView | undefined) {
    if (operation) run.selectKey(operation.key, operation.transaction);
    run.goToMark(tick);
  }
</script>

<div class={["stack", { compact }]}>
  {#if run.has.clients && run.isSimulated && !onlyOperations}
    <OperationField {run} />
    <LoadSwitch {run} />
  {/if}
  {#if !compact && (run.allOperations.length || searchText)}
    <input
      class="small"
      type="search"
      placeholder="Find operations: read, peer3 …"
      aria-label="Filter operations"
      bind:value={run.focus.words}
    />
  {/if}
  <!--
    The "Why?" panel hides this list, which makes its size 0. We keep the previous size, so that the button that opened
    the panel stays in the list.
  -->
  <div
    class="room"
    bind:clientWidth={null, (now) => (width = now || width)}
    bind:clientHeight={null, (now) => (height = now || height)}
  >
    <!-- svelte-ignore a11y_no_noninteractive_element_interactions -->
    <ol aria-label="Events, the newest first" onkeydown={moveFocus} bind:this={list}>
      {#each lines as line, i (keys[i])}
        {const { tick, lastTick = tick, text, tone, why } = $derived(line)}
        {const isQuiet = $derived(tone !== "bad" || (compact && !line.isDamage && run.status[0]?.why !== undefined))}
        {const operation = $derived(line.lastTick === undefined ? line.operation : undefined)}
        <li
          class={[
            "small",
            {
              chosen: operation && operation.transaction === run.operation?.transaction,
              whole: tone === "bad" || line.isExempt,
              pinned: compact && line === newestUserLine,
            },
          ]}
          data-tone={tone}
          onfocusin={() => ([focusedKey, focusedTransaction] = [keys[i]!, line.operation?.transaction])}
          onfocusout={() => (focusedTransaction = undefined)}
          data-transaction={line.operation?.transaction}
          {@attach (item) => measure(item, line.text)}
        >
          <button
            class="link"
            title="{text}{operation ? `; ${detailsOf(operation)}` : ''}. Go to tick {lastTick}."
            onclick={() => show(lastTick, operation)}
          >
            <span class="tick">{lastTick > tick ? `${tick}–${lastTick}` : tick}</span><i aria-hidden="true"></i>
            <span class="wrap text">
              {#if line.isOwn && !text.startsWith("You ")}<b class="own">You:</b>{/if}
              <Sentence {text} />{#if operation && answerOf(operation)}: <span class="mono">
                  {operation.value}
                </span>{/if}
              {#if operation && !compact}<span class="quiet">· {detailsOf(operation)}</span>{/if}
              {#if operation && run.has.ring && !votesMislead(operation)}
                {const votesText = $derived(describeVotes(run.node ? { ...operation, quorum: 0 } : operation))}
                <span class="pips quiet" role="img" title={votesText} aria-label={votesText}>
                  {votes(operation)
                    .map((vote) => VOTE_SYMBOLS[vote])
                    .join("")}
                </span>
              {/if}
            </span>
          </button>
          {#if why && operation && hasFailed(operation)}
            {const label = $derived(`${OUTCOME_WORDS[endingOf(operation)].question} ${text}`)}
            <WhyButton {run} question={why} {label} quiet={compact && isQuiet} />
          {:else if why}
            <WhyButton {run} question={why} about={text} quiet={isQuiet} />
          {/if}
        </li>
      {:else}
        <li class="quiet small">{searchText ? "No operation matches." : "Nothing has happened yet."}</li>
      {/each}
    </ol>
    {#if hidden && compact}
      <button class="link small more" title="Enlarge the list (e)" onclick={() => (run.focus.tab = "events")}>
        {plural(hidden, "more event")}
      </button>
    {:else if hidden}
      <p class="quiet small">{plural(hidden, "earlier event")} not shown. Go back in time to see them.</p>
    {/if}
  </div>
</div>

<style>
  li {
    display: flex;
    gap: 0.25rem;
    align-items: start;
  }
  .compact {
    display: flex;
    flex-direction: column;
    gap: 0.375rem;
  }
  /* The height must come from the column and not from the lines, because the number of lines depends on it. */
  @media (min-width: 761px) {
    .compact {
      height: 100%;
    }
    .compact .room {
      flex: 1 1 0;
      min-height: 0;
      overflow: hidden auto;
      scrollbar-width: thin;
    }
    /* If even the required lines do not fit, the list scrolls, and these two elements stay visible. */
    .more,
    li.pinned {
      position: sticky;
      bottom: 0;
      background-color: var(--surface);
    }
    li.pinned {
      box-shadow: 0 -0.25rem 0.25rem var(--surface);
    }
    .room:has(.more) li.pinned {
      bottom: 1.5rem;
    }
    li.pinned.chosen {
      background-color: var(--accent-soft);
    }
  }
  .more {
    display: block;
    width: 100%;
    min-height: 1.5rem;
    padding: 0;
    border-radius: 0;
    background: var(--surface);
    text-align: left;
  }
  .own {
    font-weight: 600;
  }
  .chosen {
    background: var(--accent-soft);
  }
  .pips {
    float: right;
    margin-left: 0.375rem;
    letter-spacing: 0.1em;
    white-space: nowrap;
  }
  .stack:not(.compact) li {
    padding-block: 0.25rem;
    border-bottom: 1px solid var(--line);
  }
  li > .link {
    display: grid;
    flex: 1;
    grid-template-columns: minmax(3ch, auto) 0.5rem minmax(0, 1fr);
    gap: 0.375rem;
    align-items: start;
    justify-content: start;
    min-height: 1.5rem;
    padding-block: 0.1875rem;
    color: var(--text);
    line-height: 1.125rem;
  }
  /* The banner already has the most important "Why?" button, so a line shows its button only on hover or focus. */
  @media (hover: hover) {
    li {
      position: relative;
    }
    .compact li > :global(button.quiet) {
      position: absolute;
      inset: 0 0 auto auto;
      box-shadow: -0.375rem 0 0.25rem var(--surface);
    }
    li:not(:hover, :focus-within) > :global(button.quiet) {
      opacity: 0;
    }
  }
  .tick {
    color: var(--accent);
    text-align: right;
    white-space: nowrap;
  }
  .compact li:not(.whole) .text {
    display: -webkit-box;
    overflow: hidden;
    -webkit-box-orient: vertical;
    -webkit-line-clamp: 3;
    line-clamp: 3;
  }
  /* Each tone also has its own shape, so that nobody has to rely on the colour. */
  i {
    height: 0.5rem;
    margin-top: 0.3125rem;
    border: 1.5px solid var(--gone);
    border-radius: 50%;
  }
  [data-tone="good"] i {
    border-color: var(--alive);
    background: var(--alive);
  }
  [data-tone="doubtful"] i {
    border-color: var(--suspect);
    border-radius: 0;
    background: var(--suspect);
    rotate: 45deg;
  }
  [data-tone="fault"] i {
    border-color: var(--text);
    border-radius: 0;
    background: var(--text);
  }
  [data-tone="bad"] i {
    border: 0;
    border-radius: 0;
    background: var(--failed);
    clip-path: polygon(50% 0, 100% 100%, 0 100%);
  }
  [data-tone="bad"] .text {
    color: var(--failed);
  }
</style>
