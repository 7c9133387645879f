<script lang="ts">
  /** Lists the classes that the server keeps for this user, who can open or delete each. */
  import { onMount, tick } from "svelte";
  import { gradeRoute } from "../routing/routes";
  import { link } from "../routing/router.svelte";
  import { ApiError, deleteGrading, listClasses } from "../run/api";
  import { askToken } from "../run/TokenDialog.svelte";
  import Modal from "../ui/Modal.svelte";
  import type { ClassList, StoredClass } from "../wire";
  import { detailsOf, titleOf } from "./classNames";
  import { staff } from "./staff.svelte";
  import { upload } from "./upload.svelte";

  const NOT_FOUND = 404;
  const id = $props.id();
  let list = $state.raw<ClassList | null>(null);
  let listError = $state("");
  /** The class whose deletion the user is asked to confirm. */
  let chosen = $state.raw<StoredClass | null>(null);
  let deleteError = $state("");
  let heading: HTMLElement | undefined = $state();

  async function load() {
    try {
      [list, listError] = [await listClasses(), ""];
    } catch (error) {
      if (!(error instanceof ApiError)) throw error;
      listError = error.message;
    }
  }

  /** Load the list after the user has pressed a button, which may disappear. */
  async function reload() {
    await load();
    await tick();
    heading?.focus();
  }

  async function remove(grading: string) {
    try {
      await deleteGrading(grading);
    } catch (error) {
      if (!(error instanceof ApiError)) throw error;
      // Another tab may have deleted the class already.
      if (error.problem.status !== NOT_FOUND) return void (deleteError = error.message);
    }
    if (upload.newest?.id === grading) upload.newest = null;
    if (staff.opened?.route.grading === grading) staff.opened = null;
    chosen = null;
    await reload();
  }

  onMount(load);
</script>

<section class="stack" aria-labelledby={id}>
  <h2 {id} tabindex="-1" bind:this={heading}>Your classes</h2>
  {#if listError}
    <p class="notice bad" role="alert">
      The classes could not be loaded. {listError}
      <button class="link" onclick={reload}>Try again</button>
    </p>
  {:else if !list}
    <p class="quiet">Loading…</p>
  {:else}
    {#if list.classes.length}
      <ul>
        {#each list.classes as stored (stored.id)}
          {const details = $derived(`${id}-${stored.id}`)}
          <li>
            <div class="wrap">
              <a {...link(gradeRoute(stored.id))} aria-describedby={details}>{titleOf(stored)}</a>
              <p class="quiet small" id={details}>{detailsOf(stored)}</p>
            </div>
            <button
              aria-label="Delete {titleOf(stored)}"
              aria-describedby={details}
              onclick={() => ([chosen, deleteError] = [stored, ""])}
            >
              Delete
            </button>
          </li>
        {/each}
      </ul>
    {:else}
      <p class="quiet">You have no stored classes. When you grade a class, it appears here.</p>
    {/if}
    {#if !list.is_staff}
      <p class="quiet small">
        Only classes that were uploaded from this browser{list.needs_token ? " without the token" : ""} are listed.
        {#if list.needs_token}
          <button class="link" onclick={async () => (await askToken()) && reload()}>Show the staff's classes</button>
        {/if}
      </p>
    {/if}
  {/if}
</section>

{#if chosen}
  {const grading = $derived(chosen.id)}
  <Modal title="Delete this class?" button="" onclose={() => (chosen = null)}>
    <div class="wrap">
      <strong>{titleOf(chosen)}</strong>
      <p class="quiet small">{detailsOf(chosen)}</p>
    </div>
    <p>
      Its grades, corrections and logs will be deleted, and the students' links will stop working. You cannot undo this.
    </p>
    {#if deleteError}<p class="notice bad" role="alert">{deleteError}</p>{/if}
    <div class="row">
      <button onclick={() => (chosen = null)}>Keep the class</button>
      <button class="bad" onclick={() => remove(grading)}>Delete the class</button>
    </div>
  </Modal>
{/if}

<style>
  section {
    --gap: 0.75rem;
    max-width: 48rem;
  }
  h2 {
    font-size: 1rem;
  }
  ul {
    border-top: 1px solid var(--line);
  }
  li {
    display: grid;
    grid-template-columns: minmax(0, 1fr) auto;
    gap: 1rem;
    align-items: center;
    padding: 0.5rem 0;
    border-bottom: 1px solid var(--line);
  }
</style>
