<script lang="ts">
  /** A searchable list of all scenarios by group, with a button for writing a new scenario. */
  import { untrack } from "svelte";
  import { newDraft, newScenarioText } from "../editor/draft.svelte";
  import ScenarioEditor from "../editor/ScenarioEditor.svelte";
  import { scenarioLoader } from "../run/scenarioLoader.svelte";
  import { namesNode } from "../run/confSettings";
  import { servedFiles } from "../run/servedFiles.svelte";
  import { plural } from "../run/phrasing";
  import type { ScenarioGroup, ScenarioInfo } from "../wire";

  let { scenarios }: { scenarios: readonly ScenarioInfo[] | null } = $props();

  const GROUPS: readonly [ScenarioGroup, string, string][] = [
    ["served", "Your nodes", "Your nodes run again whenever you save them."],
    ["course", "Course", "The course's graders run these scenarios."],
    ["ours", "Beyond the course", "Each scenario shows something that the assignments do not cover."],
    ["fault", "Faults", "Small runs, one for each kind of fault."],
    ["node", "Example nodes", "Each node implements a protocol in about one page of Python. You can write your own."],
    ["uploaded", "Saved here", "Scenarios that were saved or uploaded."],
  ];
  const draft = newDraft();
  let seed: string | number | null = $state("");
  let words = $state("");
  let seedField: HTMLInputElement;

  const chosenSeed = $derived(seed === "" || seed === null ? undefined : Number(seed));
  const wanted = $derived(words.trim().toLowerCase());
  const found = $derived(
    (scenarios ?? []).filter((scenario) => `${scenario.name} ${scenario.summary}`.toLowerCase().includes(wanted)),
  );
  const groups = $derived(
    GROUPS.map(([group, title, about]) => ({
      group,
      title,
      about,
      members: found.filter((scenario) => scenario.group === group),
    })).filter(({ members }) => members.length),
  );

  const servedNode = $derived(servedFiles.own);
  /** Return the served node to run a scenario with, unless the scenario names its own node. */
  const nodeFor = ({ text }: ScenarioInfo) => (namesNode(text) ? null : servedNode?.node);
  // A new scenario names the served node in its text. Without `@digest`, the name means the latest version.
  $effect(() => {
    const text = newScenarioText(servedNode?.node?.split("@")[0]);
    untrack(() => draft.follow(text));
  });

  const start = (begin: (seed?: number) => void) => seedField.reportValidity() && begin(chosenSeed);
</script>

<section class="stack" aria-labelledby="scenarios">
  <div class="row bar">
    <h2 id="scenarios" tabindex="-1">All scenarios{servedNode ? `, with ${servedNode.source}` : ""}</h2>
    <label class="field">
      Search
      <input type="search" placeholder="partition, quorum …" bind:value={words} />
    </label>
    <label class="field">
      Seed
      <input
        type="number"
        min="0"
        max={Number.MAX_SAFE_INTEGER}
        step="1"
        placeholder="from the scenario"
        bind:value={seed}
        bind:this={seedField}
      />
    </label>
  </div>
  {#if scenarios === null}
    <ul class="cards">
      {#each { length: 7 } as _, i (i)}<li class="skeleton" aria-hidden="true"></li>{/each}
    </ul>
  {:else if !found.length}
    <p class="empty">No scenario matches “{words}”.</p>
  {/if}
  {#each groups as { group, title, about, members } (group)}
    <details open={group === "served" || wanted !== ""}>
      <summary>
        <strong>{title}</strong> <span class="quiet small">{plural(members.length, "scenario")}. {about}</span>
      </summary>
      <ul class="cards">
        {#each members as scenario (scenario.name)}
          <li>
            <button
              class="box"
              disabled={scenarioLoader.busy}
              onclick={() => start((seed) => scenarioLoader.scenario(scenario.name, seed, nodeFor(scenario)))}
            >
              <strong class="wrap">{scenario.name}</strong>
              <span class="quiet small summary" title={scenario.summary}>{scenario.summary}</span>
            </button>
          </li>
        {/each}
      </ul>
    </details>
  {/each}
  <div class="row own">
    <p>
      <strong>Your own <code>.conf</code></strong>
      <span class="quiet">Drop it anywhere on this page, or write a new one here.</span>
    </p>
    <ScenarioEditor {draft} title="A new scenario" button="Write one" />
  </div>
</section>

<style>
  section {
    --gap: 0.75rem;
  }
  .bar {
    --gap: 0.75rem 1rem;
    align-items: end;
  }
  h2 {
    flex: 1 1 12rem;
    font-size: 1.125rem;
    scroll-margin-top: 1rem;
    outline-offset: 4px;
  }
  .field {
    flex: 0 1 12rem;
  }
  details {
    border-top: 1px solid var(--line);
  }
  summary {
    padding: 0.625rem 0.25rem;
    border-radius: 0.25rem;
    cursor: pointer;
  }
  summary:hover {
    background: var(--sunk);
  }
  .cards {
    display: grid;
    grid-template-columns: repeat(auto-fill, minmax(min(18rem, 100%), 1fr));
    gap: 0.75rem;
    padding: 0.25rem 0 0.75rem;
  }
  .cards li {
    display: grid;
  }
  .box {
    display: grid;
    gap: 0.25rem;
    align-content: start;
    justify-content: stretch;
    justify-items: start;
    min-height: 5.5rem;
    padding: 0.875rem 1rem;
    text-align: left;
    white-space: normal;
  }
  .summary {
    display: -webkit-box;
    overflow: hidden;
    -webkit-box-orient: vertical;
    -webkit-line-clamp: 3;
    line-clamp: 3;
  }
  .own {
    padding: 0.75rem 1rem;
    border: 1px dashed var(--line-strong);
    border-radius: var(--radius);
  }
  .own p {
    flex: 1 1 18rem;
  }
  .skeleton {
    min-height: 5.5rem;
  }
</style>
