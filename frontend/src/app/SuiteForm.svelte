<script lang="ts">
  /** The form that chooses the tests and the stores of a suite, and starts its grading. */
  import { chosenFiles } from "../grade/files";
  import { IS_SITE } from "../routing/routes";
  import { servedFiles } from "../run/servedFiles.svelte";
  import ChooseFiles from "../ui/ChooseFiles.svelte";
  import { showToast } from "../ui/toasts.svelte";
  import { BUILT_IN, nodeNameOf, SHIPPED, suite } from "./suite.svelte";
  import { listTestFiles } from "./suiteFiles";

  /** The label of each store that can be a column, by its name. */
  const labels = $derived.by(() => {
    const found = new Map([[BUILT_IN, "the built-in store"]]);
    for (const { node, source, file } of servedFiles.all ?? []) if (node) found.set(nodeNameOf(node), source || file);
    for (const name of suite.stores) if (!found.has(name)) found.set(name, name);
    return found;
  });
  const testsLabel = $derived.by(() => {
    const { tests } = suite;
    if (tests.kind === "shipped") return "the shipped suite";
    const names = tests.kind === "files" ? tests.files.map(({ name }) => name) : Object.keys(tests.texts);
    return names.length === 1 ? names[0] : `these ${names.length} tests`;
  });

  function toggle(store: string) {
    const isChosen = (name: string) => (name === store) !== suite.stores.includes(name);
    suite.choice = [...labels.keys()].filter(isChosen);
  }

  function gradeFiles(chosen: readonly File[]) {
    const files = listTestFiles(chosenFiles(chosen));
    if (files.length) void suite.grade({ kind: "files", files });
    else showToast("Choose .conf files, their folder, or a zip of the folder.", "There is no test", "bad");
  }
</script>

<section class="box stack" aria-label="Tests and stores">
  <div class="row" role="group" aria-labelledby="suite-stores">
    <span id="suite-stores" class="quiet">Stores</span>
    {#each labels as [name, label] (name)}
      <label class="choice wrap">
        <input type="checkbox" checked={suite.stores.includes(name)} onchange={() => toggle(name)} />
        {label}
      </label>
    {/each}
  </div>
  {#if !suite.stores.length}
    <p class="small bad" role="alert">Choose at least one store.</p>
  {:else if labels.size === 1 && !IS_SITE}
    <p class="quiet small">To add your own stores, start <code>ringscope serve store.py mp2/</code>.</p>
  {/if}
  <fieldset class="row" disabled={suite.isStarting || !suite.stores.length}>
    <button class="primary wrap" onclick={() => suite.grade(suite.tests)}>Grade {testsLabel}</button>
    <ChooseFiles text="Choose tests" label="Files of tests" accept=".conf,.zip" many onchoose={gradeFiles} />
    <ChooseFiles text="Choose a folder" label="Folder of tests" folder onchoose={gradeFiles} />
    {#if suite.tests.kind !== "shipped"}
      <button onclick={() => suite.grade(SHIPPED)}>Grade the shipped suite</button>
    {/if}
  </fieldset>
</section>

<style>
  section {
    --gap: 0.75rem;
    padding: 1rem;
  }
  .primary {
    white-space: normal;
  }
</style>
