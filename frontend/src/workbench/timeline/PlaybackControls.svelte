<script lang="ts">
  /** The play, pause and step buttons of a timeline, followed by the current tick. */
  import type { Snippet } from "svelte";
  import type { Cursor } from "../../run/cursor.svelte";
  import Icon, { type IconName } from "../../ui/Icon.svelte";
  import { BACKWARD, FORWARD } from "./axis";

  let {
    time,
    playing = time.playing,
    play = "Play",
    mark,
    tickMs = null,
    isLocked = false,
    children,
  }: {
    time: Cursor;
    playing?: boolean;
    /** Label of the play button. */
    play?: string;
    /**
     * What the "previous" and "next" buttons jump to, such as "difference". If omitted, a "skip to the end" button
     * replaces them.
     */
    mark?: string;
    /**
     * Milliseconds per tick, if the peers are ordinary programs with clocks. The time is then also shown in seconds.
     */
    tickMs?: number | null;
    /** Marks the play button as disabled, for the moment after the run has paused by itself. */
    isLocked?: boolean;
    children?: Snippet;
  } = $props();
</script>

{#snippet button(icon: IconName, name: string, key: string, action: () => void, rare = false)}
  <button
    class={["bare", { rare }]}
    aria-label={name}
    title="{name} ({key})"
    data-repeats={icon !== "end" || undefined}
    onclick={action}
  >
    <Icon name={icon} />
  </button>
{/snippet}

<div class="transport">
  <div class="buttons">
    {#if mark}
      {@render button("previous", `Previous ${mark}`, "p", () => time.toMark(BACKWARD), true)}
    {/if}
    {@render button("back", "One tick back", "←", () => time.move(-1))}
    <button
      class="play"
      aria-disabled={isLocked || undefined}
      aria-label={playing ? "Pause" : play}
      title="{playing ? 'Pause' : 'Play'} (space)"
      onclick={() => time.togglePlay()}
    >
      <Icon name={playing ? "pause" : "play"} size={1.125} />
    </button>
    {@render button("forward", "One tick forward", "→", () => time.move(1))}
    {#if mark}
      {@render button("next", `Next ${mark}`, "n", () => time.toMark(FORWARD), true)}
    {:else}
      {@render button("end", "Skip to the end", "Shift End", () => time.skipToEnd())}
    {/if}
  </div>
  <p class="tick" data-tick={time.tick}>
    <span class="quiet">tick</span> <strong>{time.tick}</strong>
    {#if tickMs}<span class="seconds">{((time.tick * tickMs) / 1000).toFixed(tickMs % 100 ? 2 : 1)} s</span>{:else}<span
        class="quiet rare"
      >
        / {time.ticks - 1}
      </span>{/if}
  </p>
  {@render children?.()}
</div>

<style>
  .transport {
    display: flex;
    gap: 0.5rem;
    align-items: center;
  }
  .buttons {
    display: flex;
    gap: 0.125rem;
    align-items: center;
  }
  button {
    min-width: 2rem;
    padding: 0.25rem;
  }
  .play {
    width: 2.5rem;
    height: 2.5rem;
    border-radius: 50%;
    border-color: var(--accent);
    background: var(--accent);
    color: var(--on-accent);
  }
  .play:hover {
    background: var(--accent);
    filter: brightness(1.1);
  }
  .tick {
    min-width: 7.5rem;
    white-space: nowrap;
  }
  .seconds {
    margin-left: 0.25rem;
    font-variant-numeric: tabular-nums;
  }
  strong {
    font-size: 1.125rem;
  }
  @media (max-width: 1180px) {
    .transport {
      flex-wrap: wrap;
      gap: 0.25rem 0.75rem;
    }
  }
  @media (max-width: 760px) {
    .transport {
      gap: 0.375rem;
      justify-content: space-between;
    }
    .rare {
      display: none;
    }
    .tick {
      min-width: 0;
      font-size: var(--small);
    }
  }
</style>
