<script lang="ts">
  /** Buttons that start the course's seven scenarios, or only those that apply to the user's served code. */
  import { scenarioLoader } from "../run/scenarioLoader.svelte";
  import { servedFiles } from "../run/servedFiles.svelte";
  import { ASSIGNMENT_IDS, ASSIGNMENTS, SCENARIOS } from "../run/submissions";
  import Icon from "../ui/Icon.svelte";
  import type { ScenarioInfo } from "../wire";

  let { scenarios }: { scenarios: readonly ScenarioInfo[] | null } = $props();

  const servedNode = $derived(servedFiles.own);
  const offered = $derived(SCENARIOS.filter(({ name }) => !servedNode || servedNode.tests.includes(name)));
  const assignments = $derived(ASSIGNMENT_IDS.filter((assignment) => offered.some(({ kind }) => kind === assignment)));
  const isUploaded = (name: string) => scenarios?.some((scenario) => scenario.name === name && !scenario.shipped);
</script>

<div class="stack course">
  {#each assignments as assignment (assignment)}
    <section class="stack" aria-label={ASSIGNMENTS[assignment]}>
      <h2 class="quiet small">{ASSIGNMENTS[assignment]}{servedNode ? `, with ${servedNode.source}` : ""}</h2>
      <ul>
        {#each offered.filter(({ kind }) => kind === assignment) as { name, words } (name)}
          <li>
            <button
              class="box"
              disabled={scenarioLoader.busy}
              onclick={() => scenarioLoader.scenario(name, undefined, servedNode?.node)}
            >
              <Icon name="play" size={0.875} />
              <strong class="wrap">{name}</strong>
              <span class="quiet small">{isUploaded(name) ? "as uploaded here" : words}</span>
            </button>
          </li>
        {/each}
      </ul>
    </section>
  {/each}
</div>

<style>
  .course {
    --gap: 1rem;
  }
  .course:not(:has(section)) {
    display: none;
  }
  section {
    --gap: 0.375rem;
  }
  ul {
    display: grid;
    grid-template-columns: repeat(auto-fit, minmax(min(13rem, 100%), 1fr));
    gap: 0.375rem 0.75rem;
  }
  li {
    display: grid;
  }
  button {
    display: grid;
    grid-template-columns: auto minmax(0, 1fr);
    gap: 0 0.5rem;
    align-content: start;
    padding: 0.625rem 0.75rem;
    color: var(--accent);
    text-align: left;
    white-space: normal;
  }
  strong {
    color: var(--text);
  }
  span {
    grid-column: 2;
  }
  @media (max-width: 480px) {
    button {
      padding-block: 0.375rem;
    }
    span {
      display: none;
    }
    ul {
      display: flex;
      flex-wrap: wrap;
      gap: 0.375rem;
    }
  }
</style>
