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
  const MIN_ANIMATED_INTERVAL_MS = 140;
  let canvas: HTMLCanvasElement | undefined = $state();
  let earlier: Flight[] = [];
  let seenTick = -1;
  let seenAt = 0;
  let interval = 500;
  let animationFrame = 0;

  const colors: FlightColors = $derived.by(() => {
    void colours.dark;
    return flightColors((name) => colours.token(name));
  });

  $effect(() => {
    if (!canvas) return;
    canvas.width = Math.round(frame.width * (devicePixelRatio || 1));
    canvas.height = Math.round(frame.height * (devicePixelRatio || 1));
  });

  $effect(() => {
    const [shown, sentTick, ringNodes, geometry] = [messages, tick, nodes, frame];
    untrack(() => show(shown, sentTick, ringNodes, geometry));
    return () => cancelAnimationFrame(animationFrame);
  });

  $effect(() => {
    void [colors, hasGossip];
    untrack(() => draw(performance.now()));
  });

  function show(shown: MessageView, sentTick: number, ringNodes: readonly RingNode[], geometry: RingGeometry) {
    const now = performance.now();
    if (sentTick !== seenTick) {
      // This is a moving average of the milliseconds between snapshots.
      interval = interval * 0.6 + Math.min(800, now - seenAt) * 0.4;
      seenTick = sentTick;
      seenAt = now;
      // The store's messages are rare, so their animation continues even if the next snapshot has arrived.
      earlier = flights
        .filter((flight) => flight.role !== "gossip" && now < flight.start + flight.duration)
        .slice(-200);
    }
    const duration = Math.max(320, Math.min(700, interval * 0.95));
    flights = createFlights(shown, ringNodes, geometry, seenAt, duration, node);
    cancelAnimationFrame(animationFrame);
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
    earlier = earlier.filter((flight) => now < flight.start + flight.duration);
    const gossip = hasGossip ? flights.filter((flight) => flight.role === "gossip") : [];
    const store = flights.filter((flight) => flight.role !== "gossip");
    paint(context, gossip, now, colors, interval > MIN_ANIMATED_INTERVAL_MS && !still, unit);
    paint(context, still ? store : [...earlier, ...store], now, colors, !still, unit);
    const moving = !still && [...earlier, ...flights].some((flight) => now < flight.start + flight.duration);
    if (moving) animationFrame = requestAnimationFrame(draw);
  }

  const thinned = $derived(messages.every * Math.ceil(messages.kinds.length / MAX_FLIGHTS));
</script>

<canvas bind:this={canvas} aria-hidden="true"></canvas>
{#if thinned > 1 && !plain}
  <p class="quiet small">1 in {thinned} messages is drawn</p>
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
