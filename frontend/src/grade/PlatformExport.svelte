<script lang="ts">
  /**
   * Exports grades to a learning platform such as Canvas.
   *
   * Staff choose the assignments and their gradebook columns, and see which existing grades the import would replace.
   */
  import { plural } from "../run/phrasing";
  import type { MarkSheet, PlatformTable, StaffChoices } from "../wire";

  interface Props {
    table: PlatformTable;
    sheet: MarkSheet;
    choose: (choices: Partial<StaffChoices>) => void;
    save: () => void;
  }
  let { table, sheet, choose, save }: Props = $props();

  const KINDS = ["mp1", "mp2"] as const;
  const NEW_COLUMN = "new";
  /** A longer list of replaced grades starts collapsed. */
  const MAX_EXPANDED_CHANGES = 10;
  const handedIn = $derived(KINDS.filter((kind) => kind in sheet.maxima));
  const exported = $derived(KINDS.filter((kind) => table.assignments.includes(kind)));

  function chooseColumn(kind: string, title: string) {
    const others = sheet.choices.columns.filter((column) => /^mp[12]=/.test(column) && !column.startsWith(`${kind}=`));
    choose({ columns: [...others, `${kind}=${title}`] });
  }

  function chooseAssignments(kinds: string) {
    const assignments = KINDS.filter((kind) => kinds.includes(kind));
    choose({ assignments });
  }

  function columnOf(kind: (typeof KINDS)[number]): string {
    const title = table.columns[kind];
    return title === undefined ? "" : table.choices.includes(title) ? title : NEW_COLUMN;
  }
</script>

<section class="stack box" aria-label="Table for {table.platform}">
  <div class="apart">
    <h2>Export to {table.platform}</h2>
    <button onclick={save} disabled={!!table.problem}>For {table.platform}</button>
  </div>
  {#if handedIn.length > 1 || table.choices.length}
    <div class="row">
      {#if handedIn.length > 1}
        <label>
          Assignment
          <select value={exported.join()} onchange={(event) => chooseAssignments(event.currentTarget.value)}>
            {#each handedIn as kind (kind)}<option value={kind}>{kind.toUpperCase()}</option>{/each}
            <option value={KINDS.join()}>Both</option>
          </select>
        </label>
      {/if}
      {#each table.choices.length ? exported : [] as kind (kind)}
        <label>
          Column for {kind.toUpperCase()}
          <select value={columnOf(kind)} onchange={(event) => chooseColumn(kind, event.currentTarget.value)}>
            <option value="" disabled>Choose one</option>
            {#each table.choices as title (title)}<option value={title}>{title}</option>{/each}
            <option value={NEW_COLUMN}>A new column</option>
          </select>
        </label>
      {/each}
    </div>
  {/if}
  {#if table.kept?.length}
    <div class="notice doubtful">
      <p>
        These grades were changed in {table.platform}, so the table leaves them out. To replace one, enter a new
        correction.
      </p>
      <ul aria-label="Grades that were changed in {table.platform}">
        {#each table.kept as { student, column, before, after }, index (index)}
          <li class="wrap">
            {student}{exported.length > 1 ? `, ${column}` : ""}: <b>{before || "no grade"}</b>, not {after}
          </li>
        {/each}
      </ul>
    </div>
  {/if}
  {#if table.remarks.length}<p class="quiet wrap">{table.remarks.join(" ")}</p>{/if}
  {#if table.changes.length}
    <details open={table.changes.length <= MAX_EXPANDED_CHANGES}>
      <summary class="doubtful">This replaces {plural(table.changes.length, "grade")} in {table.platform}</summary>
      <ul>
        {#each table.changes as { student, column, before, after }, index (index)}
          <li class="wrap">{student}{exported.length > 1 ? `, ${column}` : ""}: from {before} to <b>{after}</b></li>
        {/each}
      </ul>
    </details>
  {/if}
</section>

<style>
  section {
    --gap: 0.75rem;
    padding: 1rem 1.25rem;
  }
  h2 {
    font-size: 1rem;
  }
  label,
  select {
    max-width: 100%;
  }
</style>
