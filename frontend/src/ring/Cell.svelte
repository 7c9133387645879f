<script lang="ts">
  /** One box in the `Cells` table. It shows one item of a list that a user's node keeps, such as a log entry. */
  import { namedColor } from "../ui/hues";
  import type { CellView } from "../wire";

  let { cell }: { cell: CellView } = $props();
</script>

<span
  class={{ filled: cell.color && !cell.hollow, hollow: cell.hollow, blank: !cell.text && !cell.color }}
  title={cell.hint || null}
  style:--color={cell.color && namedColor(cell.color)}
>
  {cell.text}
</span>

<style>
  span {
    display: block;
    min-width: var(--cell, 1.85em);
    height: var(--cell, 1.85em);
    padding-inline: 0.35em;
    border: 1.5px solid transparent;
    border-radius: 0.25em;
    background: var(--sunk);
    color: var(--text);
    font-weight: 600;
    line-height: calc(var(--cell, 1.85em) - 3px);
    text-align: center;
    white-space: pre;
  }
  .filled {
    background: var(--color);
    color: var(--surface);
  }
  .hollow {
    border: 1.5px dashed var(--color, var(--quiet));
    background: none;
    color: var(--color, var(--text));
  }
  .blank {
    border-color: var(--line);
    background: none;
  }
</style>
