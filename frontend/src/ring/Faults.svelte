<script lang="ts">
  /**
   * Draws the active faults on the ring.
   *
   * A faulty link is a line between two peers, and a network partition is a zigzag line. A fault that affects too many
   * links, or no particular peer, is a badge in the bottom right corner.
   */
  import type { FaultView } from "../wire";
  import { iconColor, iconPath } from "../ui/faultIcons";
  import { type Badge, boxOfBadge, type FaultDrawing, plateWidth, zigzag } from "./faultShapes";
  import { type RingGeometry, type RingNode, polar, TURN } from "./ringLayout";

  let {
    drawing,
    tears,
    faults,
    nodes,
    frame,
    pointed,
  }: {
    drawing: FaultDrawing;
    /** Ring positions, from 0 to 1, at which a zigzag line separates the sides of a partition. */
    tears: readonly number[];
    faults: readonly FaultView[];
    nodes: readonly RingNode[];
    frame: RingGeometry;
    /** The scenario line of the fault that the mouse points at, or null. */
    pointed: string | null;
  } = $props();

  const em = $derived(frame.em);
  const size = $derived(em / 13);
  const indexOfFault = (fault: FaultView) => faults.indexOf(fault);

  const peerMarks = ({ sources, targets }: Badge) =>
    [...sources, ...targets].flatMap((peer, i) => {
      const node = nodes[peer - 1];
      return node ? [{ peer, sends: i < sources.length, ...polar(frame, node.shown, frame.rim - em) }] : [];
    });
</script>

{#snippet plate(fault: FaultView, text: string)}
  {const width = $derived(plateWidth(text, em))}
  <rect class="plate" x={-width / 2} y={-0.8 * em} {width} height={1.6 * em} rx={0.8 * em} />
  <path class="sign" d={iconPath(fault.does)} transform="translate({em - width / 2} 0) scale({0.85 * size})" />
  {#if text}<text x={1.95 * em - width / 2} dy="0.35em">{text}</text>{/if}
{/snippet}

<g aria-hidden="true">
  {#each tears as position (position)}
    {const [from, to] = $derived([0, frame.radius + 2 * em].map((out) => polar(frame, position * TURN, out)))}
    <path class="tear" data-does="cuts" d={zigzag(from!, to!)} />
  {/each}
  {#each drawing.chords as { key, fault, path, icon: sign, hasIcon, arrow } (key)}
    <g
      class="fault {fault.does}"
      data-fault-number={indexOfFault(fault)}
      data-does={fault.does}
      data-chord="{key.slice(key.indexOf(' ') + 1)}{arrow ? ' one-way' : ''}"
      style:--color={iconColor(fault.does)}
    >
      <path class="reach" d={path} />
      <path class="chord" d={path} />
      {#if arrow}
        <path
          class="head"
          d="M-5-5 5 0-5 5z"
          transform="translate({arrow.x} {arrow.y}) rotate({arrow.degrees}) scale({size})"
        />
      {/if}
      <g transform="translate({sign.x} {sign.y})">
        {#if fault.does === "cuts"}<path
            class="bar"
            d="M-2-8V8M2-8V8"
            transform="rotate({sign.degrees}) scale({size})"
          />{/if}
        {#if hasIcon}{@render plate(fault, fault.label)}{/if}
      </g>
    </g>
  {/each}
  {#each drawing.badges as badge, i (i)}
    {const { fault, text } = $derived(badge)}
    {const { x, y } = $derived(boxOfBadge(badge, i, frame))}
    <g
      class="fault"
      data-fault-number={indexOfFault(fault)}
      data-does={fault.does}
      style:--color={iconColor(fault.does)}
      transform="translate({x} {y})"
    >
      {@render plate(fault, text)}
    </g>
    {#each pointed === fault.line ? peerMarks(badge) : [] as { peer, sends, x, y } (peer)}
      <circle class={["mark", { sends }]} cx={x} cy={y} r="3" />
    {/each}
  {/each}
</g>

<style>
  .chord,
  .reach,
  .sign,
  .bar {
    fill: none;
    stroke: var(--color);
  }
  .fault > .reach {
    stroke: transparent;
    stroke-width: 12;
  }
  .chord {
    stroke-width: 1.75;
    stroke-opacity: 0.8;
    pointer-events: none;
  }
  .cuts .chord {
    stroke-dasharray: 6 4;
  }
  .loses .chord {
    stroke-width: 2.5;
    stroke-dasharray: 0.1 5;
    stroke-linecap: round;
  }
  .holds .chord {
    stroke-width: 4;
    stroke-opacity: 0.35;
  }
  .alters .chord {
    stroke-dasharray: 10 2 2 2;
  }
  .head {
    fill: var(--color);
    stroke: var(--surface);
  }
  .bar {
    stroke-width: 1.75;
  }
  .tear {
    fill: none;
    stroke: var(--suspect);
    stroke-width: 2.5;
    stroke-linejoin: round;
  }
  .plate {
    fill: var(--surface);
    stroke: var(--color);
  }
  .sign {
    stroke-width: 1.6;
    stroke-linecap: round;
    stroke-linejoin: round;
  }
  text {
    fill: var(--color);
    font-size: 1em;
    font-weight: 600;
  }
  .mark {
    fill: var(--surface);
    stroke: var(--accent);
  }
  .mark.sends {
    fill: var(--accent);
  }
</style>
