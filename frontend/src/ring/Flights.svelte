<script lang="ts">
  /** Animates the messages of one tick on a canvas behind the ring. */
  import { untrack } from "svelte";
  import { colours, reducedMotion } from "../ui/theme.svelte";
  import type { MessageView, NodeInfo } from "../wire";
  import { type Flight, createFlights, MAX_FLIGHTS, type FlightColors, flightColors, paint } from "./flights";
  import type { RingGeometry, RingNode } from "./ringLayout";

  let {
    frame,
    nodes,
    messages,
    node,
    tick,
    plain,
    hasGossip,
    flights = $bindable([]),
  }: {
    frame: RingGeometry;
    nodes: readonly RingNode[];
    messages: MessageView;
    node: NodeInfo | null;
    /** The tick in which `messages` were sent. */
    tick: number;
    /** Whether to hide the note "1 of N messages drawn". */
    plain: boolean;
    /** Whether to draw gossip in addition to the messages of the store or of the user's node. */
    hasGossip: boolean;
    flights: readonly Flight[];
  } = $props();

  /** If snapshots arrive within this many milliseconds of each other, gossip is drawn as lines without moving dots. */
  const MIN_ANIMATED = 140;
  let canvas: HTMLCanvasElement | undefined = $state();
  let earlier: Flight[] = [];
  let seenTick = -1;
  let seenAt = 0;
  let interval = 500;
  let drawing = 0;

  const inkOf: FlightColors = $derived.by(() => {
    void colours.dark;
    return flightColors((name) => colours.token(name));
  });

  $effect(() => {
    if (!canvas) return;
    canvas.width = Math.round(frame.width * (devicePixelRatio || 1));
    canvas.height = Math.round(frame.height * (devicePixelRatio || 1));
  });

  $effect(() => {
    const [shown, of, where, around] = [messages, tick, nodes, frame];
    untrack(() => show(shown, of, where, around));
    return () => cancelAnimationFrame(drawing);
  });

  $effect(() => {
    void [inkOf, hasGossip];
    untrack(() => draw(performance.now()));
  });

  function show(shown: MessageView, of: number, where: readonly RingNode[], around: RingGeometry) {
    const now = performance.now();
    if (of !== seenTick) {
      // This is a moving average of the milliseconds between snapshots.
      interval = interval * 0.6 + Math.min(800, now - seenAt) * 0.4;
      seenTick = of;
      seenAt = now;
      // The store's messages are rare, so their animation continues even if the next snapshot has arrived.
      earlier = flights.filter((f) => f.role !== "gossip" && now < f.start + f.duration).slice(-200);
    }
    const lasts = Math.max(320, Math.min(700, interval * 0.95));
    flights = createFlights(shown, where, around, seenAt, lasts, node);
    cancelAnimationFrame(drawing);
    draw(now);
  }

  function draw(now: number) {
    const context = canvas?.getContext("2d");
    if (!context) return;
    const still = reducedMotion.matches;
    const ratio = devicePixelRatio || 1;
    const unit = frame.em / 13;
    context.setTransform(ratio, 0, 0, ratio, 0, 0);
    context.clearRect(0, 0, frame.width, frame.height);
    earlier = earlier.filter((f) => now < f.start + f.duration);
    const gossip = hasGossip ? flights.filter((f) => f.role === "gossip") : [];
    const store = flights.filter((f) => f.role !== "gossip");
    paint(context, gossip, now, inkOf, interval > MIN_ANIMATED && !still, unit);
    paint(context, still ? store : [...earlier, ...store], now, inkOf, !still, unit);
    const moving = !still && [...earlier, ...flights].some((f) => now < f.start + f.duration);
    if (moving) drawing = requestAnimationFrame(draw);
  }

  const thinned = $derived(messages.every * Math.ceil(messages.kinds.length / MAX_FLIGHTS));
</script>

<canvas bind:this={canvas} aria-hidden="true"></canvas>
{#if thinned > 1 && !plain}
  <p class="quiet small">1 of {thinned} messages drawn</p>
{/if}

<style>
  canvas,
  p {
    position: absolute;
    inset: 0;
    width: 100%;
    height: 100%;
    pointer-events: none;
  }
  p {
    inset: auto 1rem 0.25rem auto;
    width: auto;
    height: auto;
  }
</style>
