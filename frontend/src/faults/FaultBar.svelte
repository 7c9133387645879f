<script lang="ts">
  /** Buttons that inject the most common faults with one click, and a button that opens the menu of all faults. */
  import { onDestroy } from "svelte";
  import { formatCount, plural } from "../run/phrasing";
  import { splitOf } from "../run/split";
  import type { Run } from "../run/run.svelte";
  import Icon from "../ui/Icon.svelte";
  import type { FaultView } from "../wire";
  import FaultMenu from "./FaultMenu.svelte";
  import { chooseVictim, findPeersGoingDown } from "./formValues";
  import { palette } from "./palette.svelte";
  import { withPremiseWarning } from "./premiseWarning";

  let { run }: { run: Run } = $props();

  let opener: HTMLElement | undefined = $state();

  // A link can open the menu. The menu then leaves the address, because it is no part of the view.
  $effect(() => {
    if (run.focus.panel !== "faults") return;
    run.focus.panel = null;
    palette.isOpen = true;
  });
  onDestroy(() => (palette.isOpen = false));

  /**
   * The faults that last until they are ended. Each has one button, which starts the fault or ends it if it is active.
   */
  const lastingFaults = $derived([
    {
      line: "PARTITION HALVES",
      fewest: 2,
      start: "Split network",
      end: "Heal the split",
      active: splitOf(run.faults, run.size)?.fault,
    },
    {
      line: "DROP 0.3",
      fewest: 0,
      start: "Lose messages",
      end: "Stop the loss",
      active: run.faults.find(({ does }) => does === "loses"),
    },
  ]);
  const endsOthers = (fault: FaultView) => run.faults.some((other) => other !== fault && other.ends === fault.ends);
  const memberCount = $derived(run.shown!.peers.filter(({ state }) => state === "member").length);
  /** Return why a fault that needs `fewest` live members cannot be injected at the cursor, or null if it can. */
  const findObstacle = (fewest: number): string | null =>
    run.disabledReason ??
    (memberCount < fewest
      ? `This fault needs at least ${plural(fewest, "live member")}, but the group has ${formatCount(memberCount)}.`
      : null);

  async function toggle(index: number) {
    const clicked = lastingFaults[index]!.active?.ends;
    await run.catchUp();
    const { line, fewest, active } = lastingFaults[index]!;
    // Act only if the button still has the meaning that it had when it was clicked.
    if (active?.ends === clicked && !findObstacle(active ? 0 : fewest)) void run.act(clicked ?? line);
  }

  async function crash() {
    await run.catchUp();
    const goingDown = findPeersGoingDown(run.info!, run.shown!.tick, run.inPast);
    const candidates = run.shown!.peers.filter(({ peer }) => !goingDown.includes(peer));
    const victim = chooseVictim(candidates, run.keys, run.selection, run.followedKey ?? undefined);
    if (victim !== null) void run.act(`FAIL ${victim}`);
  }
</script>

<div class="row small" role="group" aria-label="Break it">
  <button
    disabled={findObstacle(1) !== null}
    title={findObstacle(1) ??
      withPremiseWarning(
        "Crash the selected peer. If no peer is selected, crash a replica of the key shown on the ring",
        "FAIL",
        run,
      )}
    onclick={crash}
  >
    Crash a peer
  </button>
  {#each lastingFaults as { line, fewest, start, end, active }, index (line)}
    {const reason = $derived(findObstacle(active ? 0 : fewest))}
    <button
      class={{ active }}
      disabled={reason !== null}
      title={reason ?? withPremiseWarning(`Adds ${active?.ends ?? line}`, active?.ends ?? line, run)}
      onclick={() => toggle(index)}
    >
      {!active ? start : endsOthers(active) ? "End all faults" : end}
    </button>
  {/each}
  <button
    aria-label="More faults"
    aria-expanded={palette.isOpen}
    onclick={() => (palette.isOpen = !palette.isOpen)}
    bind:this={opener}
  >
    <span>More</span><Icon name="down" size={0.75} />
  </button>
  {#if palette.isOpen && opener}<FaultMenu {run} {opener} />{/if}
</div>

<style>
  .row {
    --gap: 0.25rem;
    position: relative;
  }
  button {
    gap: 0.125rem;
    padding-inline: 0.375rem;
  }
  button:first-child:enabled {
    border-color: var(--failed);
    color: var(--failed);
    font-weight: 600;
  }
  .active {
    border-color: var(--suspect);
    background: var(--suspect-soft);
  }
  @media (max-width: 430px) {
    span {
      display: none;
    }
    button {
      flex: auto;
      padding-inline: 0.1875rem;
    }
    .row {
      flex: 1;
    }
  }
</style>
