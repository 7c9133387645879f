<script lang="ts">
  /** Events and operations up to the cursor. Each line leads to its tick, and to its explanation. */
  import { describeVotes, failureReason, matches, votes, votesMislead } from "../../run/history";
  import { answerOf, endingOf, hasFailed, meaningOf, OUTCOME_WORDS } from "../../run/operations";
  import type { Run } from "../../run/run.svelte";
  import Sentence from "../../ui/Sentence.svelte";
  import WhyButton from "../../why/WhyButton.svelte";
  import type { OperationView } from "../../wire";
  import { type FeedLine, feedEvents, feedLines, newestLines, ofOperation } from "./feed";
  import OperationField from "./OperationField.svelte";

  /** `onlyOperations`: for a lesson, which has no field to send one. */
  let {
    run,
    compact = false,
    onlyOperations = false,
  }: { run: Run; compact?: boolean; onlyOperations?: boolean } = $props();

  /** Lines that are shown beside the ring, lines among which they are chosen, and lines of the enlarged list. */
  const [FEW, RECENT, MOST] = [6, 30, 500];
  const VOTE_SYMBOLS = { yes: "●", no: "✕", waiting: "○" };

  const words = $derived(compact ? "" : run.focus.words.trim());
  const events = $derived(
    onlyOperations
      ? feedEvents([], run.allOperations, [], run)
      : feedEvents(run.marks, run.allOperations, run.properties, run),
  );
  const lines = $derived.by(() => {
    const chosen = (test: (one: OperationView) => boolean) =>
      run.operations.filter(test).map((one) => ofOperation(one, run));
    const newestFirst = (all: FeedLine[]) => all.sort((a, b) => b.tick - a.tick);
    if (words) return newestFirst(chosen((one) => matches(one, words)).reverse()).slice(0, MOST);
    const waiting = chosen(({ ended }) => ended === null);
    const count = events.findLastIndex(({ tick }) => tick < run.shown!.tick) + 1;
    const most = compact ? RECENT : MOST;
    const all = newestFirst([...feedLines(waiting, waiting.length, most), ...feedLines(events, count, most)]);
    return newestLines(all, compact ? FEW : MOST);
  });

  /** Such as "through peer 3: 1 answered, 2 needed". */
  function detailsOf(operation: OperationView): string {
    const written = meaningOf(operation).stores ? `${operation.value}, ` : "";
    const reason = hasFailed(operation) ? `: ${failureReason(run.node ? { ...operation, quorum: 0 } : operation)}` : "";
    return `${written}sent through peer ${operation.coordinator} at tick ${operation.started}${reason}`;
  }

  /** A line keeps its element, and so the focus, while others come and go. Equal lines are numbered. */
  const keys = $derived.by(() => {
    const seen = new Map<string, number>();
    return lines.map(({ tick, text, operation }) => {
      const name = operation ? `operation ${operation.transaction}` : `${tick} ${text}`;
      seen.set(name, (seen.get(name) ?? 0) + 1);
      return `${name} ${seen.get(name)}`;
    });
  });

  function show(tick: number, operation: OperationView | undefined) {
    if (operation) run.selectKey(operation.key, operation.transaction);
    run.goToMark(tick);
  }
</script>

<div class="stack" class:compact>
  {#if run.has.clients && run.isSimulated && !onlyOperations}<OperationField {run} />{/if}
  {#if !compact && (run.allOperations.length || words)}
    <input
      class="small"
      type="search"
      placeholder="List single operations: read, peer3 …"
      aria-label="Filter operations"
      bind:value={run.focus.words}
    />
  {/if}
  <ol aria-label="Events, the newest first">
    {#each lines as line, i (keys[i])}
      {@const { tick, text, tone, why } = line}
      {@const isQuiet = tone !== "bad" || (compact && run.status[0]?.why !== undefined)}
      {@const operation = line.isCrowd ? undefined : line.operation}
      <li
        class="small"
        class:chosen={operation && operation.transaction === run.operation?.transaction}
        data-tone={tone}
        data-transaction={line.operation?.transaction}
      >
        <button
          class="link"
          title="{text}{operation ? `; ${detailsOf(operation)}` : ''}. Go to tick {tick}."
          onclick={() => show(tick, operation)}
        >
          <span class="tick">{tick}</span><i aria-hidden="true"></i>
          <span class="wrap text">
            <Sentence {text} />{#if operation && answerOf(operation)}: <span class="mono">{operation.value}</span>{/if}
            {#if operation && !compact}<span class="quiet">· {detailsOf(operation)}</span>{/if}
          </span>
          {#if operation && run.has.ring && !votesMislead(operation)}
            {@const said = describeVotes(run.node ? { ...operation, quorum: 0 } : operation)}
            <span class="pips quiet" role="img" title={said} aria-label={said}>
              {votes(operation)
                .map((vote) => VOTE_SYMBOLS[vote])
                .join("")}
            </span>
          {/if}
        </button>
        {#if why && operation && hasFailed(operation)}
          {@const label = `${OUTCOME_WORDS[endingOf(operation)].question} ${text}`}
          <WhyButton {run} question={why} {label} quiet={compact && isQuiet} />
        {:else if why}
          <WhyButton {run} question={why} about={text} quiet={isQuiet} />
        {/if}
      </li>
    {:else}
      <li class="quiet small">{words ? "No operation matches." : "Nothing has happened yet."}</li>
    {/each}
    {#if lines.length === MOST}<li class="quiet small">Go back in time for earlier events.</li>{/if}
  </ol>
</div>

<style>
  li {
    display: flex;
    gap: 0.25rem;
    align-items: start;
  }
  .compact {
    --gap: 0.375rem;
  }
  .chosen {
    background: var(--accent-soft);
  }
  .pips {
    letter-spacing: 0.1em;
    white-space: nowrap;
  }
  div:not(.compact) li {
    padding-block: 0.25rem;
    border-bottom: 1px solid var(--line);
  }
  .link {
    display: grid;
    flex: 1;
    grid-template-columns: minmax(3ch, auto) 0.5rem minmax(0, 1fr) auto;
    gap: 0.375rem;
    align-items: start;
    justify-content: start;
    min-height: 1.5rem;
    padding-block: 0.1875rem;
    color: var(--text);
    line-height: 1.125rem;
  }
  /* The headline has the Why? that matters now. A line offers its own to whoever points at it. */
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
  }
  .compact li:not([data-tone="bad"]) .text {
    display: -webkit-box;
    overflow: hidden;
    -webkit-box-orient: vertical;
    -webkit-line-clamp: 3;
    line-clamp: 3;
  }
  /* The shape repeats the colour. */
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
