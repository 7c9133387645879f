<script lang="ts">
  /**
   * Draws the centre of a story's ring. It shows the first of these that exists: an operation with its replicas'
   * answers, a number, the copies of a key, a fault, or the live peers.
   */
  import { isStopped } from "../ring/peerMarks";
  import ReplyArrow from "../ring/ReplyArrow.svelte";
  import type { RingPositions } from "../ring/Ring.svelte";
  import { polar } from "../ring/ringLayout";
  import { fitText, MIN_TEXT, textWidth } from "../ring/textWidth";
  import { describeRound, quorumSoFar } from "../run/history";
  import { plural } from "../run/phrasing";
  import { repliesOf } from "../run/replies";
  import { iconColor, iconPath } from "../ui/faultIcons";
  import { answerOf, meaningOf, endingOf, OUTCOME_WORDS, requestOf } from "../run/operations";
  import { type FaultView, type KeyView, type OperationTrace, type OperationView } from "../wire";
  import { connectorPath } from "../ring/connectors";
  import type { SceneFigure } from "./sceneFigure";

  let {
    places,
    operation,
    trace,
    wrong,
    time,
    key,
    holders,
    figure,
    alive,
    fault,
    hasMark,
    bare,
  }: {
    places: RingPositions;
    operation: OperationView | null;
    /** The messages and answers of `operation`. */
    trace: OperationTrace | null;
    /** Whether the answer to `operation` is wrong. */
    wrong: boolean;
    /** The current time in ticks. It is fractional during an animation. */
    time: number;
    key: KeyView | null;
    /** Peers that have a copy of `key`. */
    holders: readonly number[];
    /** Shown when there is no operation. */
    figure: SceneFigure | null;
    /** The number of live peers, or the leader. It is shown when there is nothing else to show. */
    alive: SceneFigure;
    /** A fault to show in the centre, because the ring does not draw it on links. */
    fault: FaultView | null;
    /** Whether the coordinator has a fault icon, which the tip of the speech bubble must not cover. */
    hasMark: boolean;
    /** Whether to hide `alive`, because faults or pointers are drawn across the ring. */
    bare: boolean;
  } = $props();

  const frame = $derived(places.frame);
  const em = $derived(frame.em);
  const hubRadius = $derived(Math.max(2.5 * em, (frame.radius - frame.disc) * (operation?.path ? 0.44 : 0.52)));
  const snapshot = $derived(Math.floor(time));
  const answers = $derived((trace?.answers ?? []).filter(({ tick }) => tick <= snapshot));
  const yes = $derived(answers.filter(({ ok }) => ok));
  /** Whether `answers` are replies that have arrived. A log shows only what the replicas did. */
  const hasArrivals = $derived(Boolean(operation?.tallies || (operation?.quorum && trace?.messages.length)));
  /** The number of slots drawn for answers, which is the quorum. It is 0 for a user's node and for a log. */
  const seats = $derived(hasArrivals ? operation!.quorum : 0);
  const replies = $derived(operation ? repliesOf(operation) : []);
  const over = $derived(operation !== null && operation.outcome !== null);
  const good = $derived(operation?.outcome === "success" && !wrong);

  const connectors = $derived.by(() => {
    const from = operation && places.placeOf(operation.coordinator);
    if (!from || !trace) return [];
    return trace.replicas.flatMap((peer, i) => {
      const to = places.placeOf(peer);
      if (!to || peer === operation.coordinator) return [];
      const answer = answers.find((answer) => answer.peer === peer);
      const state = answer ? (answer.ok ? "yes" : "no") : snapshot >= trace.since + 2 ? "silent" : "open";
      const connector = connectorPath(frame, from, to, hubRadius + (0.6 + 0.5 * (i % 2)) * em);
      const messages = trace.messages.flatMap(({ sent, arrives, source, target, is_late }) => {
        if ((source !== peer && target !== peer) || sent >= time || time >= (arrives ?? sent + 1)) return [];
        // A message that does not arrive in time gets only half of the way.
        const share = (time - sent) / (arrives === null ? 2 : arrives - sent);
        return [
          {
            ...connector.at(source === peer ? 1 - share : share),
            back: source === peer,
            lost: arrives === null && !is_late && share > 0.25,
          },
        ];
      });
      const reply = replies.find((candidate) => candidate.peer === peer);
      const isMissing = reply && state === "silent" && isStopped(reply.delivery);
      const unarrived = reply && (isMissing || (answer && !hasArrivals)) ? { ...reply, line: connector } : null;
      // The line of a reply that is on its way already has a symbol for it.
      return [{ peer, state, connector, unarrived, messages: messages.filter(({ back }) => !(back && unarrived)) }];
    });
  });

  /** Whether the client read an old value that some peer still holds, although another peer has a newer one. */
  const isStale = $derived.by(() => {
    const answer = operation && !meaningOf(operation).writes ? answerOf(operation) : null;
    // The answer of a workload is JSON.
    const isAnswer = (value: string | null) => value !== null && (answer === value || answer === JSON.stringify(value));
    return key !== null && !isAnswer(key.value) && key.stale_values.some(isAnswer);
  });

  const words = $derived.by(() => {
    if (!operation) return "";
    if (!over && small) return `${operation.kind} waits`;
    if (!over && seats) return describeRound(answers.length, seats, trace?.writes);
    if (!over) return operation.quorum ? quorumSoFar(operation) : "waiting";
    const { stores, deletes } = meaningOf(operation);
    const done = stores
      ? "saved"
      : deletes
        ? "deleted"
        : operation.value === null
          ? "done"
          : `= ${short(operation.value)}`;
    return operation.outcome === "success" ? done : OUTCOME_WORDS[endingOf(operation)].label;
  });
  const short = (text: string) => (text.length > 11 ? `${text.slice(0, 10)}…` : text);
  const fits = (text: string, wide: number, most: number) => Math.min(most, wide / textWidth(text, true));
  /** The width that is available inside the ring of peers. */
  const inside = $derived(2 * (frame.radius - frame.disc) - em);
  /** The number of stale copies on this side of a partition. It is 0 if the side has no newer copy. */
  const old = $derived.by(() => {
    const stale = holders.filter((peer) => key?.stale.includes(peer)).length;
    return stale < holders.length ? stale : 0;
  });
  const copies = $derived(
    `${plural(holders.length, "copy", "copies")}${old ? `, ${plural(old, "differs", "differ")}` : ""}`,
  );
  /** The lines of the request's text. A long request takes two lines if no answer slots are drawn. */
  const requestLines = $derived.by(() => {
    const words = operation ? requestOf(operation).split(" ") : [];
    return !seats && words.length > 2 ? [words.slice(0, 2).join(" "), words.slice(2).join(" ")] : [words.join(" ")];
  });
  const operationSize = $derived(Math.min(...requestLines.map((text) => fits(text, 1.4 * hubRadius, 1.15 * em))));
  /** Whether the request would be too small to read. It is then left out, since the caption has it too. */
  const small = $derived(operationSize < MIN_TEXT);
  const seat = $derived(Math.min(1.5 * em, hubRadius * (small ? 0.4 : 0.3)));
</script>

{#snippet line(whole: string, y: number, kind: string, wide = inside, most = em)}
  {const { text, size } = $derived(fitText(whole, wide, most, true))}
  <text class={kind} {y} font-size={size}>{text}</text>
{/snippet}

{#snippet count({ figure, words, color }: SceneFigure)}
  <text style:fill={color} font-size={fits(figure, 2 * hubRadius, Math.min(2.6 * em, hubRadius * 0.55))}>{figure}</text>
  {@render line(words, 1.6 * em, "quiet")}
{/snippet}

<svg
  class={["over", { wrong: wrong && over }]}
  width={frame.width}
  height={frame.height}
  viewBox="0 0 {frame.width} {frame.height}"
  font-size={em}
  aria-hidden="true"
>
  {#each connectors as { peer, state, connector, unarrived, messages }, index (peer)}
    {#if unarrived}
      <ReplyArrow reply={unarrived} {index} {em} width={0.16 * em} />
    {:else}
      <path
        class="wire {state}"
        data-reply={peer}
        data-state={state}
        d={connector.path}
        stroke-width={0.16 * em}
        stroke-dasharray={state === "silent" ? `0.01 ${0.42 * em}` : null}
      />
      {#if state === "yes" || state === "no"}<path class="head {state}" d={connector.head(0.75 * em)} />{/if}
    {/if}
    {#each messages as { x, y, back, lost }, i (i)}
      {#if lost}
        <path
          class="cross"
          stroke-width={0.2 * em}
          d="M{x - 0.35 * em} {y - 0.35 * em}l{0.7 * em} {0.7 * em}m0 {-0.7 * em}l{-0.7 * em} {0.7 * em}"
        />
      {:else}<circle class={["letter", { back }]} cx={x} cy={y} r={0.38 * em} />{/if}
    {/each}
  {/each}
  <g transform="translate({frame.cx} {frame.cy})" text-anchor="middle">
    {#if operation}
      {const place = $derived(places.placeOf(operation.coordinator))}
      <!-- A routed request has no tip. It would cover the first hop, which already shows where the request entered. -->
      {#if place && !operation.path?.length && !hasMark}
        {const [a, b, tip] = $derived(
          [-0.28, 0.28, 0].map((by, i) =>
            polar({ cx: 0, cy: 0 }, place.shown + by, i < 2 ? hubRadius * 0.95 : frame.radius - place.r - 0.9 * em),
          ),
        )}
        <path class="bubble" d="M{a!.x} {a!.y}L{tip!.x} {tip!.y}L{b!.x} {b!.y}Z" />
      {/if}
      <circle class="bubble" r={hubRadius} />
      {#each small ? [] : requestLines as text, i (i)}
        {const y = $derived(-hubRadius * (seats ? 0.48 : 0.1) - (requestLines.length - 1 - i) * 1.15 * operationSize)}
        <text class="request" {y} font-size={operationSize}>{text}</text>
      {/each}
      {#each { length: seats } as _, i (i)}
        {const x = $derived((i - (seats - 1) / 2) * 2.5 * seat)}
        {const answer = $derived(yes[i] ?? answers.filter(({ ok }) => !ok)[i - yes.length])}
        {const y = $derived(small ? -0.25 * hubRadius : 0)}
        <circle class={["seat", { yes: answer?.ok, no: answer && !answer.ok }]} cx={x} cy={y} r={seat} />
        {#if answer}<text
            class={["voter", { yes: answer.ok }]}
            {x}
            {y}
            dy="0.36em"
            font-size={fits(String(answer.peer), 1.6 * seat, Math.max(MIN_TEXT, seat))}
          >
            {answer.ok ? answer.peer : "✕"}
          </text>{/if}
      {/each}
      <text
        class={[
          "result",
          { good, value: good && answerOf(operation) !== null, bad: over && !good, stale: isStale && good },
        ]}
        y={hubRadius * (seats ? 0.66 : small ? 0.12 : 0.32)}
        font-size={Math.max(MIN_TEXT, fits(words, 1.4 * hubRadius, Math.min(1.15 * em, 0.38 * hubRadius)))}
      >
        {words}
      </text>
      {#if isStale && !seats && !small}
        <text
          class="stale"
          y={0.66 * hubRadius}
          font-size={Math.max(MIN_TEXT, fits("an old value", 1.2 * hubRadius, 0.8 * em))}
        >
          an old value
        </text>
      {/if}
    {:else if figure}
      {@render count(figure)}
    {:else if key}
      {const n = $derived(Math.max(key.replicas.length, holders.length))}
      {const size = $derived(Math.min(1.5 * em, (1.6 * hubRadius) / n / 1.35))}
      {@render line(key.key, -1.7 * em, "request", 1.6 * hubRadius, 1.2 * em)}
      {#each { length: n } as _, i (i)}
        <rect
          class={["copy", { missing: i >= holders.length, old: i < holders.length && i >= holders.length - old }]}
          x={(i - n / 2) * 1.35 * size + 0.175 * size}
          y={-size / 2}
          width={size}
          height={size}
          rx={0.2 * size}
        />
      {/each}
      {@render line(copies, 2 * em, "quiet")}
    {:else if fault}
      <g class="fault" style:--color={iconColor(fault.does)}>
        <path class="sign" d={iconPath(fault.does)} transform="translate(0 {-2.4 * em}) scale({0.14 * em})" />
        <text font-size={fits(fault.label || fault.title, 1.6 * hubRadius, 2.2 * em)} y={0.7 * em}>
          {fault.label || fault.title.toLowerCase()}
        </text>
        {#if fault.label}{@render line(fault.title.toLowerCase(), 2 * em, "quiet")}{/if}
      </g>
    {:else if !bare}
      {@render count(alive)}
    {/if}
  </g>
</svg>

<style>
  .over {
    position: absolute;
    inset: 0;
    /* A separate compositing layer, so that animations do not repaint a ring of a thousand peers. */
    will-change: transform;
    pointer-events: none;
  }
  /* The replies that led to a wrong answer are also drawn in the failure colour. */
  .wrong {
    --alive: var(--failed);
  }
  text {
    fill: var(--text);
    font-weight: 600;
    /* The outline keeps the text readable while messages move behind it. */
    paint-order: stroke;
    stroke: var(--surface);
    stroke-linejoin: round;
    stroke-width: 0.25em;
  }
  .bubble ~ text {
    stroke: none;
  }
  .wire {
    fill: none;
    stroke: var(--accent);
    stroke-linecap: round;
  }
  .wire.yes {
    stroke: var(--alive);
  }
  .wire.no {
    stroke: var(--quiet);
  }
  .wire.silent {
    stroke: var(--quiet);
  }
  .head.yes,
  .letter.back {
    fill: var(--alive);
  }
  .head.no {
    fill: var(--quiet);
  }
  .letter {
    fill: var(--accent);
  }
  .cross {
    stroke: var(--failed);
    stroke-linecap: round;
  }
  .bubble {
    fill: var(--accent-soft);
  }
  .request {
    fill: var(--accent);
  }
  .seat {
    fill: var(--surface);
    stroke: var(--accent);
    stroke-width: 0.1em;
    stroke-dasharray: 0.2em 0.25em;
  }
  .seat.yes {
    fill: var(--alive);
    stroke: var(--alive);
    stroke-dasharray: none;
  }
  .seat.no {
    stroke: var(--quiet);
    stroke-dasharray: none;
  }
  .voter {
    fill: var(--quiet);
  }
  .voter.yes {
    fill: var(--surface);
  }
  .result {
    fill: var(--accent);
  }
  .good {
    fill: var(--alive);
  }
  .value {
    fill: var(--text);
  }
  .stale {
    fill: var(--suspect-text);
  }
  .bad {
    fill: var(--failed);
  }
  .quiet {
    fill: var(--quiet);
    font-weight: 500;
  }
  .copy {
    fill: var(--alive);
  }
  .old {
    fill: var(--surface);
    stroke: var(--alive);
    stroke-width: 0.1em;
  }
  .sign {
    fill: none;
    stroke: var(--color);
    stroke-width: 1.6;
    stroke-linecap: round;
    stroke-linejoin: round;
  }
  .fault text {
    fill: var(--color);
  }
  .missing {
    fill: none;
    stroke: var(--failed);
    stroke-width: 0.1em;
    stroke-dasharray: 0.2em;
  }
</style>
