<script lang="ts">
  /**
   * A searchable list of faults, each of which expands to a form that injects it. At first it lists only common faults.
   */
  import { onDestroy, onMount, tick } from "svelte";
  import FaultIcon from "../ui/FaultIcon.svelte";
  import { filterFaults, isOffered, COMMON_FAULTS } from "./formValues";
  import type { Run } from "../run/run.svelte";
  import type { FaultForm } from "../wire";
  import FaultEditor from "./FaultEditor.svelte";
  import { palette } from "./palette.svelte";

  let { run }: { run: Run } = $props();

  let query = $state("");
  let showsAll = $state(false);
  let list: HTMLElement | undefined = $state();
  let field: HTMLElement | undefined = $state();

  const offered = $derived(palette.faults.filter((fault) => isOffered(fault, run)));
  const common = $derived(offered.filter(({ name }) => COMMON_FAULTS.includes(name)));
  const hits = $derived(showsAll ? filterFaults(offered, query) : common);
  const groups = $derived(
    showsAll ? [hits.filter(({ on }) => on === "peers"), hits.filter(({ on }) => on === "network")] : [hits],
  );
  const NAMES = { peers: "Peers", network: "Network" };
  /** The only fault that the Tab key stops at: the open fault, or else the first. Arrow keys reach the others. */
  const tabStop = $derived(hits.find(({ name }) => name === palette.chosen)?.name ?? hits[0]?.name);

  onMount(() => void palette.load());
  onDestroy(() => {
    palette.chosen = null;
    run.release();
  });

  $effect(() => {
    if (palette.revealRequested) void reveal();
  });

  /** Show the form of a fault that was chosen elsewhere on the page, and focus it. */
  async function reveal() {
    palette.revealRequested = false;
    query = "";
    showsAll ||= !common.some(({ name }) => name === palette.chosen);
    await tick();
    const form = list?.querySelector("form");
    form?.scrollIntoView({ block: "nearest" });
    form?.querySelector<HTMLElement>("input, button")?.focus({ preventScroll: true });
  }

  async function toggleShowAll() {
    showsAll = !showsAll;
    query = "";
    await tick();
    if (showsAll) field?.focus();
  }

  async function toggle({ name }: FaultForm) {
    palette.chosen = palette.chosen === name ? null : name;
    if (palette.chosen) run.hold();
    else run.release();
    await tick();
    list?.querySelector(".open")?.scrollIntoView({ block: "nearest" });
  }

  function moveByKey(event: KeyboardEvent) {
    const step = event.shiftKey ? 0 : { ArrowDown: 1, ArrowUp: -1 }[event.key];
    // Esc has already closed the list when this handler runs.
    if (!step || !list) return;
    const buttons = [...list.querySelectorAll<HTMLElement>("[data-fault]")];
    const index = buttons.indexOf(event.target as HTMLElement);
    if (index < 0) return;
    event.preventDefault();
    buttons[(index + step + buttons.length) % buttons.length]!.focus();
  }

  /** Handle a key press in the search field. Arrow Down moves to the list, and Enter also opens the first match. */
  function onSearchKey(event: KeyboardEvent) {
    if (event.key !== "Enter" && event.key !== "ArrowDown") return;
    event.preventDefault();
    if (event.key === "Enter" && hits[0] && palette.chosen !== hits[0].name) void toggle(hits[0]);
    list?.querySelector<HTMLElement>("[data-fault]")?.focus();
  }
</script>

{#if palette.problem}
  <p class="small">The faults could not be loaded: {palette.problem.detail}</p>
  <button onclick={() => palette.load()}>Try again</button>
{:else}
  {#if showsAll}
    <input
      type="search"
      placeholder="Find a fault: cut, slow, disk …"
      aria-label="Find a fault"
      bind:this={field}
      bind:value={query}
      onkeydown={onSearchKey}
    />
  {/if}
  <!-- svelte-ignore a11y_no_static_element_interactions -->
  <div class="list" bind:this={list} onkeydown={moveByKey}>
    {#each groups as faults, i (i)}
      {#if faults.length}
        {const name = $derived(showsAll ? NAMES[faults[0]!.on] : "Common faults")}
        {#if showsAll}<h3>{name}</h3>{/if}
        <ul aria-label={name}>
          {#each faults as fault (fault.name)}
            {const open = $derived(palette.chosen === fault.name)}
            <li class={{ open }}>
              <button
                class="bare"
                data-fault={fault.name}
                aria-expanded={open}
                tabindex={fault.name === tabStop ? 0 : -1}
                onclick={() => toggle(fault)}
              >
                <FaultIcon does={fault.does} plain />{fault.title}
              </button>
              {#if open}<FaultEditor {run} {fault} />{/if}
            </li>
          {/each}
        </ul>
      {/if}
    {/each}
    {#if showsAll && !hits.length}<p class="quiet small">No fault matches.</p>{/if}
  </div>
  {#if offered.length}
    <button class="link" aria-expanded={showsAll} onclick={toggleShowAll}>
      {showsAll ? "Only common faults" : `${offered.length - common.length} more faults …`}
    </button>
  {/if}
{/if}

<style>
  .list {
    display: grid;
    gap: 0.25rem;
  }
  .link {
    justify-self: start;
    margin-inline: 0.5rem;
  }
  h3 {
    padding: 0.25rem 0.5rem 0;
    color: var(--quiet);
    font-size: var(--small);
  }
  li.open {
    border-radius: 0.375rem;
    outline: 1px solid var(--line);
    background: var(--raised);
  }
  li > button {
    gap: 0.625rem;
    justify-content: start;
    width: 100%;
    min-height: 1.75rem;
    padding: 0.125rem 0.5rem;
    text-align: left;
    white-space: normal;
  }
  li.open > button {
    font-weight: 600;
  }
</style>
