<script lang="ts">
  /**
   * Exports grades to a learning platform such as Canvas.
   *
   * Staff choose the assignments and their gradebook columns, see which existing grades the import would replace, and
   * decide about those that Ringscope did not give.
   */
  import { plural } from "../run/phrasing";
  import type { MarkSheet, PlatformTable, StaffChoices } from "../wire";
  import type { Choose } from "./classChanges";

  interface Props {
    table: PlatformTable;
    sheet: MarkSheet;
    choose: Choose;
    /** Fetches the CSV file of the table. */
    read: () => Promise<Blob>;
    save: () => void;
  }
  let { table, sheet, choose, read, save }: Props = $props();

  const KINDS = ["mp1", "mp2"] as const;
  const NEW_COLUMN = "new";
  /** A longer list of replaced grades starts collapsed. */
  const MAX_EXPANDED_CHANGES = 10;
  const handedIn = $derived(KINDS.filter((kind) => kind in sheet.maxima));
  const exported = $derived(KINDS.filter((kind) => table.assignments.includes(kind)));
  const isEmpty = $derived(hasNoRows(table));
  let saveButton: HTMLElement;

  async function hasNoRows({ problem, changes }: PlatformTable): Promise<boolean> {
    if (problem || changes.length) return false;
    // If the file cannot be read, its download reports the reason.
    const text = await read().then(
      (file) => file.text(),
      () => null,
    );
    return text !== null && !text.trim().includes("\n");
  }

  /** Save the choice in `select`. If it is not saved, show the value `stored` again. */
  async function chooseIn(select: HTMLSelectElement, stored: string, changes: Partial<StaffChoices>) {
    if (!(await choose(changes))) select.value = stored;
  }

  function chooseColumn(kind: (typeof KINDS)[number], select: HTMLSelectElement) {
    const others = sheet.choices.columns.filter((column) => /^mp[12]=/.test(column) && !column.startsWith(`${kind}=`));
    void chooseIn(select, columnOf(kind), { columns: [...others, `${kind}=${select.value}`] });
  }

  function chooseAssignments(select: HTMLSelectElement) {
    const assignments = KINDS.filter((kind) => select.value.includes(kind));
    void chooseIn(select, exported.join(), { assignments });
  }

  async function replaceGrades() {
    if (await choose({ replaces_grades: true })) saveButton?.focus();
  }

  function columnOf(kind: (typeof KINDS)[number]): string {
    const title = table.columns[kind];
    return title === undefined ? "" : table.choices.includes(title) ? title : NEW_COLUMN;
  }
</script>

<section class="stack box" aria-label="Table for {table.platform}">
  <div class="apart">
    <h2>Export to {table.platform}</h2>
    <button bind:this={saveButton} onclick={save} disabled={!!table.problem}>For {table.platform}</button>
  </div>
  {#if handedIn.length > 1 || table.choices.length}
    <div class="row">
      {#if handedIn.length > 1}
        <label>
          Assignment
          <select value={exported.join()} onchange={(event) => chooseAssignments(event.currentTarget)}>
            {#each handedIn as kind (kind)}<option value={kind}>{kind.toUpperCase()}</option>{/each}
            <option value={KINDS.join()}>Both</option>
          </select>
        </label>
      {/if}
      {#each table.choices.length ? exported : [] as kind (kind)}
        <label>
          Column for {kind.toUpperCase()}
          <select value={columnOf(kind)} onchange={(event) => chooseColumn(kind, event.currentTarget)}>
            <option value="" disabled>Choose one</option>
            {#each table.choices as title (title)}<option value={title}>{title}</option>{/each}
            <option value={NEW_COLUMN}>A new column</option>
          </select>
        </label>
      {/each}
    </div>
  {/if}
  {#if table.kept?.length}
    <div class="stack notice doubtful">
      <p>
        {table.platform} has {plural(table.kept.length, "grade")} that did not come from this class. The table does not change
        such a grade, unless you replace all of them here, or enter a new correction for the student.
      </p>
      <ul aria-label="Grades that stay in {table.platform}">
        {#each table.kept as { student, column, before, after }, index (index)}
          <li class="wrap">
            {student}{exported.length > 1 ? `, ${column}` : ""}: <b>{before || "no grade"}</b> in {table.platform}, {after}
            here
          </li>
        {/each}
      </ul>
      <p><button onclick={replaceGrades}>Replace these grades</button></p>
    </div>
  {/if}
  {#await isEmpty then hasOnlyHeadings}
    {#if hasOnlyHeadings}
      <p class="notice" role="status">The table has no rows, so there is nothing to import into {table.platform}.</p>
    {/if}
  {/await}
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
