<script lang="ts">
  /**
   * Shows a list that each peer keeps, such as a replicated log, as a table with one row per peer.
   *
   * A table that is too wide starts scrolled to its right end.
   */
  import { type CellTable } from "../run/node";
  import type { PeerAppearance } from "../run/peers";
  import { MAX_CELLS } from "../wire";
  import Cell from "./Cell.svelte";
  import PeerGlyph from "./PeerGlyph.svelte";

  let {
    table,
    appearances,
    selected = null,
  }: { table: CellTable; appearances: readonly PeerAppearance[]; selected?: number | null } = $props();

  /** A table with fewer numbered columns is padded with empty columns. */
  const MIN_COLUMNS = 4;
  const columns = $derived.by(() => {
    const lastColumns = table.columns.slice(-MAX_CELLS);
    const last = lastColumns.at(-1) ?? 0;
    return typeof last === "number"
      ? [...lastColumns, ...Array.from({ length: MIN_COLUMNS - lastColumns.length }, (_, i) => last + i + 1)]
      : lastColumns;
  });
  const id = $props.id();
</script>

<figure data-cells>
  <figcaption {id} class="quiet">{table.title}</figcaption>
  <!-- svelte-ignore a11y_no_noninteractive_tabindex -->
  <div role="group" aria-labelledby={id} tabindex="0">
    <table>
      <thead>
        <tr>
          <th class="peer"><span class="visually-hidden">Peer</span></th>{#each columns as column (column)}<th
              scope="col"
            >
              {column}
            </th>{/each}
        </tr>
      </thead>
      <tbody>
        {#each table.rows as row, i (i)}
          {const appearance = $derived(appearances[i]!)}
          {const isKeptOnDisk = $derived(row && ["crashed", "removed", "left"].includes(appearance.status))}
          <tr
            class={{ selected: selected === i + 1, kept: isKeptOnDisk }}
            title={isKeptOnDisk ? "This peer is down, but still has its disk. The row shows its last values." : null}
          >
            <th scope="row" class="peer">
              <span class="visually-hidden">Peer {i + 1}{isKeptOnDisk ? ", down" : ""}</span>
              <svg viewBox="-13 -13 26 26" font-size="13" aria-hidden="true">
                <PeerGlyph
                  appearance={{ ...appearance, arc: null, suspicion: 0, isFaded: false }}
                  r={12}
                  number={i + 1}
                />
              </svg>
            </th>
            {#if row}
              {#each columns as column (column)}
                <td><Cell cell={row.cells.find((cell) => cell.column === column) ?? { column, text: "" }} /></td>
              {/each}
            {:else}
              <td class="quiet down" colspan={columns.length || 1}>
                {appearance.status === "alive" ? "" : appearance.status}
              </td>
            {/if}
          </tr>
        {/each}
      </tbody>
    </table>
  </div>
</figure>

<style>
  figure {
    display: grid;
    grid-template: auto minmax(0, 1fr) / minmax(0, auto);
    gap: 0.25em;
    justify-content: center;
    min-height: 0;
    max-height: 100%;
    margin: 0;
  }
  /* The zero width keeps a long caption from widening the figure beyond the table. */
  figcaption {
    width: 0;
    min-width: max(100%, var(--caption, 11em));
    line-height: 1.3;
    overflow-wrap: anywhere;
  }
  div {
    position: relative;
    display: flex;
    flex-direction: row-reverse;
    align-items: start;
    overflow: auto;
    scrollbar-width: thin;
  }
  table {
    flex: none;
    width: auto;
    margin-right: auto;
    border-collapse: collapse;
    font-size: inherit;
  }
  th,
  td {
    position: static;
    padding: var(--row-gap, 0.15em) 0.08em;
    border: 0;
    background: none;
    color: var(--quiet);
    font-size: inherit;
    font-weight: 400;
    text-align: center;
    vertical-align: middle;
    white-space: nowrap;
  }
  th[scope="col"] {
    padding-inline: 0.25em;
  }
  .peer {
    position: sticky;
    left: 0;
    padding-right: 0.4em;
    background: var(--surface);
  }
  .selected > * {
    background: var(--accent-soft);
  }
  .kept td {
    filter: grayscale(1);
  }
  .down {
    text-align: left;
  }
  svg {
    display: block;
    width: calc(var(--cell, 1.85em) + 0.15em);
    height: calc(var(--cell, 1.85em) + 0.15em);
  }
</style>
