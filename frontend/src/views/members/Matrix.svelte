<script lang="ts">
  /**
   * Draws all member lists as a matrix, with a row for each observer and a column for each member.
   *
   * A cell's colour shows the age of the member's last heartbeat. The mouse and the arrow keys select a cell.
   */
  import { textWidth } from "../../ring/textWidth";
  import { ageOf, agesOf, peersOf } from "../../run/peers";
  import type { Run } from "../../run/run.svelte";
  import { colours, scale } from "../../ui/theme.svelte";
  import Tooltip from "../../ui/Tooltip.svelte";
  import { explainAge, explainBlock } from "../../run/phrasing";
  import { NOT_LISTED } from "../../wire";
  import MatrixMarks, { type MatrixHighlights } from "./MatrixMarks.svelte";
  import { parseColor, type MatrixColors, matrixPixels, mix, zoneOf } from "./matrixImage";
  import { chooseLabels } from "./matrixLabels";

  let {
    run,
    order: peers,
    block,
    cleanup,
    compact,
    hasMarks = false,
    highlights = null,
    onchoose,
  }: {
    run: Run;
    order: readonly number[];
    /** Each cell represents `block` × `block` peers. */
    block: number;
    /** A member whose last heartbeat is older than this many ticks is overdue for removal. */
    cleanup: number;
    /** Whether to show only colours, without the ages as numbers. */
    compact: boolean;
    /** Whether to draw `highlights`, and to mark crashed peers that are still in a member list. */
    hasMarks?: boolean;
    highlights?: MatrixHighlights | null;
    onchoose: (observer: number, member: number) => void;
  } = $props();

  /** The highest heartbeat age that a snapshot reports, in ticks. Older heartbeats have this age too. */
  const MAX_AGE = 254;

  let width = $state(0);
  let height = $state(0);
  let canvas: HTMLCanvasElement | undefined = $state();
  let cell: { row: number; column: number } | null = $state(null);
  /** Whether `cell` was selected with the mouse. Screen readers announce only cells selected with the keyboard. */
  let isPointed = $state(false);

  const shown = $derived(run.shown!);
  const n = $derived(shown.ages_side);
  const order = $derived(block > 1 ? Array.from({ length: n }, (_, row) => row * block + 1) : peers);
  const margin = $derived((run.size > 99 ? 38 : compact ? 22 : 28) * scale.value);
  const top = $derived(22 * scale.value);
  const side = $derived(
    Math.max(40, Math.min(width - margin - (run.size > 999 ? 30 : run.size > 99 ? 22 : 8), height - top - 4)),
  );
  const size = $derived(side / n);
  const left = $derived(Math.max(margin, (width - side + margin) / 2));
  // These are separate derived values, so that the image is redrawn only when they change and not in every frame.
  const ages = $derived(agesOf(shown));
  const tFail = $derived(run.info!.t_fail);
  const listedOnly = $derived(run.hasLoggedLists);

  const colors: MatrixColors = $derived.by(() => {
    void colours.dark;
    const color = (name: string) => parseColor(colours.token(name));
    return {
      // The colour fades from `fresh` to `aged` as a heartbeat gets older. Cells with numbers need a lighter
      // background.
      fresh: mix(color("alive-soft"), color("alive"), listedOnly ? 1 : compact ? 0.8 : 0.45),
      aged: color("alive-soft"),
      suspected: color("suspect"),
      overdue: color("failed"),
      unlisted: color("sunk"),
      self: color("line"),
    };
  });

  $effect(() => {
    const context = canvas?.getContext("2d");
    if (!canvas || !context || !ages || ages.length !== n * n) return;
    // A stripe of one pixel is easy to miss. So if cells are that small, each square of 4 × 4 pixels shows the worst of
    // its cells.
    const pixels = size >= 2 ? n : Math.floor(side / 4);
    canvas.width = canvas.height = pixels;
    const rows = block > 1 ? order.map((_, row) => row + 1) : order;
    const image = matrixPixels(ages, rows, tFail, cleanup, colors, pixels, block === 1);
    context.putImageData(new ImageData(image, pixels, pixels), 0, 0);
  });

  /**
   * Return the peer number that labels a row. Blocks after the first use their last peer, which is a rounder number.
   */
  const label = (row: number) => (block > 1 ? peersOf(shown, row)[row && 1] : order[row]);
  const text = (row: number, column: number): string => {
    const observer = order[row]!;
    const member = order[column]!;
    return observer === member ? "" : ageText(ageOf(shown, observer, member));
  };
  const ageText = (age: number) =>
    listedOnly ? (age === NOT_LISTED ? "" : "•") : age === NOT_LISTED ? "·" : age === MAX_AGE ? "254+" : String(age);
  const zone = (row: number, column: number) =>
    zoneOf(ageOf(shown, order[row]!, order[column]!), row === column, run.info!.t_fail, cleanup);

  const isHighlighted = (peer = 0) => Boolean(peer === highlights?.observer || highlights?.members.includes(peer));
  const highlighted = $derived(order.flatMap((peer, i) => (isHighlighted(peer) ? i : [])));
  const fontSize = $derived(13 * scale.value);
  const labelledRows = $derived(
    chooseLabels(
      order.map(() => fontSize * (n > 10 ? 1.5 : 1.1)),
      size,
      highlighted,
    ),
  );
  const labelledColumns = $derived.by(() => {
    // Two numbers read as one unless the gap between them is almost as wide as a digit.
    const digitWidth = fontSize * textWidth("0");
    return chooseLabels(
      order.map((peer) => digitWidth * (String(peer + block - 1).length + 0.75)),
      size,
      highlighted,
    );
  });

  function move(event: PointerEvent) {
    isPointed = true;
    const box = (event.currentTarget as Element).getBoundingClientRect();
    const at = (v: number) => Math.max(0, Math.min(n - 1, Math.floor(v / size)));
    cell = { row: at(event.clientY - box.top), column: at(event.clientX - box.left) };
  }

  function onKey(event: KeyboardEvent) {
    const by: Record<string, [number, number]> = {
      ArrowLeft: [0, -1],
      ArrowRight: [0, 1],
      ArrowUp: [-1, 0],
      ArrowDown: [1, 0],
    };
    const step = by[event.key];
    if (step) {
      event.preventDefault();
      isPointed = false;
      const limit = (v: number) => Math.max(0, Math.min(n - 1, v));
      cell = { row: limit((cell?.row ?? 0) + step[0]), column: limit((cell?.column ?? 0) + step[1]) };
    } else if (event.key === "Enter") choose();
  }

  const choose = () => cell && onchoose(order[cell.row]!, order[cell.column]!);

  const explanation = $derived.by(() => {
    if (!cell) return "";
    const observer = order[cell.row]!;
    const member = order[cell.column]!;
    if (block > 1) {
      const [observers, members] = [peersOf(shown, cell.row), peersOf(shown, cell.column)];
      return explainBlock(observers, members, ageOf(shown, observer, member), run.info!);
    }
    return explainAge(observer, member, ageOf(shown, observer, member), run.info!, run.unknown);
  });
</script>

<div class="plot" data-picture={compact ? undefined : "members"} bind:clientWidth={width} bind:clientHeight={height}>
  {#if shown.ages === null}
    <p class="empty">
      The {shown.peers.length} × {shown.peers.length} matrix is too large to send at this speed. Pause the run to see it.
    </p>
  {:else if shown.peers.length === 1}
    <p class="empty">Peer 1 is the only peer.</p>
  {:else if width}
    <svg {width} {height} aria-hidden="true">
      {#each labelledRows as i (i)}
        {const peer = $derived(order[i]!)}
        <text
          class={[
            "observer",
            {
              highlighted: peer === highlights?.observer,
              down: ["failed", "left"].includes(shown.peers[peer - 1]!.state),
            },
          ]}
          x={left - 6}
          y={top + (i + 0.5) * size}
          dy="0.35em"
        >
          {label(i)}
        </text>
      {/each}
      {#each labelledColumns as i (i)}
        <text
          class={["column", { highlighted: highlights?.members.includes(order[i]!) }]}
          x={left + (i + 0.5) * size}
          y={top - 6}
        >
          {label(i)}
        </text>
      {/each}
    </svg>
    <!-- svelte-ignore a11y_no_noninteractive_tabindex, a11y_no_noninteractive_element_interactions -->
    <div
      class="cells"
      role="application"
      tabindex="0"
      aria-label="Membership matrix, {shown.peers.length} observers by {shown.peers
        .length} members. The arrow keys move, Enter explains a cell."
      aria-describedby="cell-told"
      style:left="{left}px"
      style:top="{top}px"
      style:width="{side}px"
      style:height="{side}px"
      onpointermove={move}
      onpointerleave={() => (cell = null)}
      onclick={choose}
      onkeydown={onKey}
    >
      <canvas bind:this={canvas}></canvas>
      {#if size >= 8}<div class="grid" style:--size="{size}px"></div>{/if}
      {#if !compact && size >= 17 * scale.value}
        <svg width={side} height={side} aria-hidden="true" style:--numbers="{Math.min(24, size / 3.5)}px">
          {#each order as observer, row (observer)}
            {#each order as member, column (member)}
              <text
                class={[zone(row, column), { listed: listedOnly }]}
                x={(column + 0.5) * size}
                y={(row + 0.5) * size}
                dy="0.36em"
              >
                {text(row, column)}
              </text>
            {/each}
          {/each}
        </svg>
      {/if}
      {#if hasMarks}<MatrixMarks {shown} {order} {size} {highlights} />{/if}
      {#if cell}
        <div class="cross" style:top="{cell.row * size}px" style:height="{size}px" style:left="0" style:right="0"></div>
        <div
          class="cross"
          style:left="{cell.column * size}px"
          style:width="{size}px"
          style:top="0"
          style:bottom="0"
        ></div>
      {/if}
    </div>
    <p class="visually-hidden" id="cell-told" aria-live={run.isMoving ? "off" : "polite"}>
      {cell && !isPointed ? explanation : ""}
    </p>
    {#if cell}
      <Tooltip
        x={left + (cell.column + 0.5) * size}
        y={Math.min(top + (cell.row + 0.5) * size, height - 90)}
        {width}
        title={block > 1
          ? `Oldest of ${block} × ${block} heartbeats`
          : `Peer ${order[cell.row]}'s view of peer ${order[cell.column]}`}
        text={explanation}
      />
    {/if}
  {/if}
</div>

<style>
  .plot {
    position: relative;
    min-height: 0;
    overflow: hidden;
  }
  .plot > svg {
    position: absolute;
  }
  .plot text {
    fill: var(--quiet);
    font-size: var(--small);
  }
  .observer {
    text-anchor: end;
  }
  .column {
    text-anchor: middle;
  }
  .plot text.highlighted {
    fill: var(--accent);
    font-weight: 700;
  }
  .down {
    text-decoration: line-through;
  }
  .cells {
    position: absolute;
    cursor: crosshair;
  }
  .grid {
    position: absolute;
    inset: 0;
    background:
      linear-gradient(var(--surface) 1.5px, transparent 0) 0 0 / 100% var(--size),
      linear-gradient(90deg, var(--surface) 1.5px, transparent 0) 0 0 / var(--size) 100%;
  }
  canvas {
    position: absolute;
    width: 100%;
    height: 100%;
    image-rendering: pixelated;
  }
  .cells svg {
    position: absolute;
    inset: 0;
  }
  .cells text {
    text-anchor: middle;
    fill: var(--text);
    font-size: max(var(--small), var(--numbers));
  }
  .cells text.suspected {
    fill: light-dark(#2b1a00, #2b1a00);
    font-weight: 700;
  }
  .cells text.overdue {
    fill: light-dark(#ffffff, #2b0b06);
    font-weight: 700;
  }
  .cells text.listed {
    fill: var(--surface);
  }
  .cells text.unlisted {
    fill: var(--quiet);
  }
  .cross {
    position: absolute;
    border: 1px solid var(--accent);
    pointer-events: none;
  }
</style>
