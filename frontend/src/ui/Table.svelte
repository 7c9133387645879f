<script lang="ts" module>
  import type { Snippet } from "svelte";

  /** A column of a table. Its cells are rendered by `draw` if that is given, and otherwise contain `text`. */
  export interface Column<Row> {
    readonly title: string;
    readonly text?: (row: Row) => string | number;
    readonly draw?: Snippet<[row: Row]>;
    /** If set, the text becomes a button that calls `open`. `label` names that button for screen readers. */
    readonly open?: (row: Row) => void;
    readonly label?: (row: Row) => string;
    /** The style of the cells: right-aligned ("number"), monospaced ("mono") or row header ("head"). */
    readonly kind?: "number" | "mono" | "head";
    /** Returns the CSS class that colours a cell's text, such as `bad`. */
    readonly tone?: (row: Row) => string;
    /** Whether the title is only for screen readers. */
    readonly hiddenTitle?: boolean;
  }
</script>

<script lang="ts" generics="Row">
  /** A table that renders rows of any type according to its column definitions. */
  let {
    caption,
    quiet = false,
    columns,
    rows,
    most = Infinity,
    empty = "None.",
    more = "",
  }: {
    caption: string;
    /** Whether the caption is only for screen readers. */
    quiet?: boolean;
    columns: readonly Column<Row>[];
    rows: readonly Row[];
    /** The maximum number of rows to show. A note below the table counts the rest. */
    most?: number;
    /** The text to show if there are no rows. */
    empty?: string;
    /** A hint on how to see the rows that are not shown. */
    more?: string;
  } = $props();
  const hidden = $derived(rows.length - most);
</script>

<table>
  <caption class={{ "visually-hidden": quiet }}>{caption}</caption>
  <thead>
    <tr>
      {#each columns as { title, kind, hiddenTitle }, i (i)}
        <th scope="col" class={{ number: kind === "number" }}>
          <span class={{ "visually-hidden": hiddenTitle }}>{title}</span>
        </th>
      {/each}
    </tr>
  </thead>
  <tbody>
    {#snippet content(column: Column<Row>, row: Row)}
      {#if column.draw}{@render column.draw(row)}
      {:else if column.open}
        <button
          class={["link", { mono: column.kind === "mono" }]}
          aria-label={column.label?.(row)}
          onclick={() => column.open!(row)}
        >
          {column.text?.(row)}
        </button>
      {:else}{column.text?.(row)}{/if}
    {/snippet}
    {#each rows.slice(0, most) as row, i (i)}
      <tr>
        {#each columns as column, j (j)}
          {#if column.kind === "head"}<th scope="row">{@render content(column, row)}</th>
          {:else}<td class="{column.kind ?? ''} {column.tone?.(row) ?? ''}">{@render content(column, row)}</td>{/if}
        {/each}
      </tr>
    {:else}
      <tr><td colspan={columns.length} class="quiet">{empty}</td></tr>
    {/each}
  </tbody>
</table>
{#if hidden > 0}
  <p class="quiet small">
    and {hidden.toLocaleString("en")} more {hidden === 1 ? "row" : "rows"}{more && `; ${more}`}.
  </p>
{/if}
