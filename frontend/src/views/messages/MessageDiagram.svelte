<script lang="ts">
  /**
   * The canvas of the space-time diagram of messages. It handles panning, zooming and selection by mouse or keyboard.
   */
  import { operationIn } from "../../run/history";
  import type { Run } from "../../run/run.svelte";
  import { colours, scale } from "../../ui/theme.svelte";
  import Tooltip from "../../ui/Tooltip.svelte";
  import type { MessageWindow } from "../../wire";
  import { type Axis, layoutLanes, rangeLength, peersAt, rowAt, type TickRange, tickAt } from "./messageLayout";
  import { drawMessages, canvasColors } from "./messageCanvas";
  import {
    barsOf,
    cellsOf,
    type Hit,
    hitAt,
    hitLine,
    linesOf,
    nextMessageLine,
    type MessageScene,
    explainedMessages,
    type ArrowDirection,
  } from "./messageScene";
  import type { PeerInterval } from "./messageTexts";

  let {
    run,
    messages,
    intervals,
    span,
    narrow,
    bands = $bindable(false),
    onpan,
    onzoom,
  }: {
    run: Run;
    messages: MessageWindow | null;
    /** The periods in which peers were down, paused or slow. */
    intervals: readonly PeerInterval[];
    span: TickRange;
    /** Whether the filter selects a single peer, key or transaction. */
    narrow: boolean;
    /** Set by this component to true if there are so many peers that several of them share each lane. */
    bands?: boolean;
    onpan: (ticks: number) => void;
    onzoom: (factor: number, at?: number) => void;
  } = $props();

  const DIRECTIONS: Readonly<Record<string, ArrowDirection>> = {
    ArrowLeft: "before",
    ArrowRight: "after",
    ArrowUp: "above",
    ArrowDown: "below",
  };

  let width = $state(0);
  let height = $state(0);
  let canvas: HTMLCanvasElement | undefined = $state();
  let focused: string | null = $state(null);
  let pointer: { x: number; y: number } | null = $state.raw(null);
  /** The last x position of each mouse or finger that is pressed, by pointer id. */
  const pressed = new Map<number, number>();
  /** Whether the current gesture is a drag or a pinch, and therefore not a click. */
  let moved = false;

  const colors = $derived.by(() => {
    void colours.dark;
    return canvasColors((name) => colours.token(name));
  });
  const slice = $derived(run.why.explanation && explainedMessages(run.why.explanation));
  const order = $derived(
    run.focus.byRing
      ? [...run.shown!.peers].sort((a, b) => a.position - b.position).map((peer) => peer.peer)
      : run.shown!.peers.map((peer) => peer.peer),
  );
  const concerned = $derived(
    new Set([
      ...(slice?.peers ?? []),
      ...(slice ? [] : [...(messages?.sources ?? []), ...(messages?.targets ?? [])]),
      ...(run.selection?.type === "peer" ? [run.selection.peer] : []),
    ]),
  );
  const gutter = $derived((run.size > 99 ? 56 : 34) * scale.value);
  const strip = $derived((height < 300 ? 14 : 24) * scale.value);
  const top = $derived(22 * scale.value + strip);
  const lanes = $derived(layoutLanes(order, concerned, top, Math.max(40, height - top - 4), scale.value, narrow));
  const axis: Axis = $derived({ span, left: gutter, width: Math.max(10, width - gutter - 4) });
  const lines = $derived(messages && lanes.block === 1 ? linesOf(messages, lanes, axis, run.node) : []);
  const cells = $derived(messages && lanes.block > 1 ? cellsOf(messages, lanes) : []);
  const bars = $derived(barsOf(run.model.operations, lanes, axis, run.end, run));
  const scene: MessageScene = $derived({ axis, lanes, messages, lines, bars, cells, intervals });
  const reach = $derived(7 * scale.value);
  const pointed = $derived.by(() => (pointer ? hitAt(scene, pointer.x, pointer.y, reach) : null));
  const selectedLine = $derived(lines.find((line) => line.id === focused) ?? null);
  /** The element under the mouse, or else the message that is selected with the keyboard. */
  const hit = $derived(pointed ?? (selectedLine && hitLine(scene, selectedLine)));

  $effect(() => {
    bands = lanes.block > 1;
  });

  $effect(() => {
    const pen = canvas?.getContext("2d");
    if (!pen || !canvas || !width || !height) return;
    const ratio = devicePixelRatio || 1;
    canvas.width = Math.round(width * ratio);
    canvas.height = Math.round(height * ratio);
    pen.setTransform(ratio, 0, 0, ratio, 0, 0);
    const context = { axis, lanes, colors, scale: scale.value, strip, live: run.end, cursor: run.cursor };
    drawMessages(pen, context, scene, {
      slice,
      focus: hit?.line ?? null,
      explained: operationIn(run.focus.why) ?? (run.selection?.type === "key" ? run.selection.operation : null) ?? null,
      step: run.why.step,
      selected: run.selection?.type === "peer" ? run.selection.peer : null,
    });
  });

  const positionOf = (event: PointerEvent | WheelEvent) => {
    const box = (event.currentTarget as Element).getBoundingClientRect();
    return { x: event.clientX - box.left, y: event.clientY - box.top };
  };

  const tickUnder = (x: number) => span.first + ((x - axis.left) / axis.width) * rangeLength(span);

  function onPointerDown(event: PointerEvent) {
    if (event.button) return;
    pressed.set(event.pointerId, event.clientX);
    moved = pressed.size > 1;
    (event.currentTarget as Element).setPointerCapture(event.pointerId);
  }

  function onPointerMove(event: PointerEvent) {
    pointer = positionOf(event);
    const from = pressed.get(event.pointerId);
    const by = event.clientX - (from ?? 0);
    if (from === undefined || (!moved && Math.abs(by) < 4)) return;
    const other = [...pressed].find(([id]) => id !== event.pointerId)?.[1];
    if (other === undefined) onpan((-by / axis.width) * rangeLength(span));
    else {
      const apart = (x: number) => Math.max(20, Math.abs(x - other));
      onzoom(apart(from) / apart(event.clientX), tickUnder(other - event.clientX + pointer.x));
    }
    pressed.set(event.pointerId, event.clientX);
    moved = true;
  }

  function onPointerUp(event: PointerEvent) {
    pressed.delete(event.pointerId);
    if (moved) return;
    const at = positionOf(event);
    const found = hitAt(scene, at.x, at.y, reach);
    if (found?.question) follow(found);
    else if (at.x < axis.left) selectPeerAt(at.y);
    else run.goToMark(Math.max(0, tickAt(axis, at.x)));
  }

  function selectPeerAt(y: number) {
    const row = rowAt(lanes, y);
    if (row !== null && lanes.block === 1) run.selectPeer(peersAt(lanes, row)[0]);
  }

  function follow({ line, question }: Hit) {
    if (line) focused = line.id;
    if (question === null || run.canAnswer("why", question)) run.askWhy(question);
  }

  /** Zoom or pan on a wheel event. The amount is proportional, because touchpads send many small steps. */
  function onWheel(event: WheelEvent) {
    const lines = event.deltaMode ? 16 : 1;
    const [across, along] = [event.deltaX * lines, event.deltaY * lines];
    // On a scrollable page, the wheel without Ctrl scrolls the page.
    const pageFitsWindow = document.documentElement.scrollHeight <= innerHeight;
    if (event.shiftKey || Math.abs(across) > Math.abs(along))
      onpan(((across || along) / axis.width) * rangeLength(span));
    else if (event.ctrlKey || pageFitsWindow)
      onzoom(Math.exp(Math.max(-50, Math.min(50, along)) / 100), tickUnder(positionOf(event).x));
    else return;
    event.preventDefault();
  }

  function onKey(event: KeyboardEvent) {
    const direction = DIRECTIONS[event.key];
    if (event.ctrlKey || event.metaKey || event.altKey) return;
    if (direction && event.shiftKey)
      onpan({ before: -1, after: 1, above: 0, below: 0 }[direction] * Math.ceil(rangeLength(span) / 4));
    else if (direction) focused = nextMessageLine(lines, hit?.line ?? null, direction)?.id ?? focused;
    else if (event.key === "+" || event.key === "=") onzoom(0.7);
    else if (event.key === "-") onzoom(1.4);
    else if (event.key === "Enter" && hit) follow(hit);
    else if (event.key === "Escape" && focused) focused = null;
    else return;
    pointer = null;
    event.preventDefault();
  }

  const listen = (element: HTMLElement) => {
    element.addEventListener("wheel", onWheel, { passive: false });
    return () => element.removeEventListener("wheel", onWheel);
  };
  const tipAt = $derived.by(() => {
    if (pointed) return pointer;
    return selectedLine && { x: (selectedLine.x1 + selectedLine.x2) / 2, y: (selectedLine.y1 + selectedLine.y2) / 2 };
  });
</script>

<!-- svelte-ignore a11y_no_noninteractive_tabindex, a11y_no_noninteractive_element_interactions -->
<div
  class={["canvas", { over: pointed?.question }]}
  role="application"
  tabindex="0"
  aria-label="Space-time diagram. The arrow keys move between messages, and Enter explains a message. Shift with an arrow key moves the view. Plus and minus zoom."
  aria-describedby="message-description"
  bind:clientWidth={width}
  bind:clientHeight={height}
  onpointerdown={onPointerDown}
  onpointermove={onPointerMove}
  onpointerup={onPointerUp}
  onpointercancel={(event) => pressed.delete(event.pointerId)}
  onpointerleave={() => (pointer = null)}
  onkeydown={onKey}
  {@attach listen}
  data-picture="messages"
>
  <canvas bind:this={canvas} style:width="{width}px" style:height="{height}px"></canvas>
</div>
<p class="visually-hidden" id="message-description" aria-live="polite">
  {hit && !pointed ? `${hit.tooltip.title}. ${hit.tooltip.text}` : ""}
</p>
{#if hit && tipAt}
  <Tooltip x={tipAt.x} y={Math.min(tipAt.y, height - 90)} {width} title={hit.tooltip.title} text={hit.tooltip.text} />
{/if}

<style>
  .canvas {
    position: absolute;
    inset: 0;
    overflow: hidden;
    cursor: crosshair;
    touch-action: pan-y;
  }
  .canvas.over {
    cursor: pointer;
  }
  canvas {
    display: block;
  }
</style>
