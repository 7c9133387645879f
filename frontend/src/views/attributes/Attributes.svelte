<script lang="ts">
  /** Shows the attributes of a user's node, either as plots over time or as a table of the values at the cursor. */
  import { attributeAt, attributeNames } from "../../run/attributes";
  import type { Cursor } from "../../run/cursor.svelte";
  import { isUp, stateLabel } from "../../run/peers";
  import type { Run } from "../../run/run.svelte";
  import Table, { type Column } from "../../ui/Table.svelte";
  import { MAX_ATTRIBUTES, type PeerView } from "../../wire";
  import TrackPlot from "./TrackPlot.svelte";

  let {
    run,
    time = run,
  }: {
    run: Run;
    /** The time cursor that a click on a plot moves. By default this is the run's cursor. */
    time?: Cursor;
  } = $props();

  const shown = $derived(run.shown!);
  const names = $derived(attributeNames(shown));
  const columns = $derived<Column<PeerView>[]>([
    {
      title: "Peer",
      kind: "head",
      text: (view) => (isUp(view) ? view.peer : `${view.peer}, ${stateLabel(view.state)}`),
      open: ({ peer }) => run.selectPeer(peer),
    },
    ...names.map((name): Column<PeerView> => ({
      title: name,
      kind: "mono",
      text: ({ peer }) => attributeAt(shown, peer, name) ?? "",
    })),
  ]);
</script>

{#if run.focus.table}
  <!-- svelte-ignore a11y_no_noninteractive_tabindex (it scrolls) -->
  <div class="tables" role="region" aria-label="Attributes as a table" tabindex="0">
    <Table
      caption="Attributes at tick {run.tick}"
      {columns}
      rows={shown.peers}
      most={200}
      more="select a peer to see its attributes"
    />
  </div>
{:else}
  <div class="scroller">
    <div class="stack" data-picture="attributes">
      {#each run.tracks as track (track.name)}
        <TrackPlot {run} {track} {time} />
      {:else}
        <p class="empty">
          No attributes so far. An attribute appears here when a handler sets it, as in <code>
            self.role = "leader"
          </code>.
        </p>
      {/each}
    </div>
    {#if run.tracks.length}<p class="quiet small">
        Each peer is drawn as a row or a curve, and the selected peer is highlighted. A gap means that the peer is down,
        or that the value is None.
      </p>{/if}
    {#if names.length > MAX_ATTRIBUTES}<p class="quiet small">
        Only the first {MAX_ATTRIBUTES} attributes are drawn. The table shows all attributes.
      </p>{/if}
  </div>
{/if}

<style>
  .tables {
    white-space: nowrap;
  }
  .scroller {
    position: absolute;
    inset: 0;
    padding: 0.5rem 1rem;
    overflow: auto;
  }
</style>
