<script lang="ts">
  /** A form in which the user chooses the course scenario that a log should be graded as. */
  import { untrack } from "svelte";
  import { ASSIGNMENTS, ASSIGNMENT_IDS, SCENARIOS } from "../run/submissions";

  let { current, onchoose }: { current: string | null; onchoose: (scenario: string) => void } = $props();

  let chosen: string | null = $state(untrack(() => current));

  function submit(event: SubmitEvent) {
    event.preventDefault();
    if (chosen !== null) onchoose(chosen);
  }
</script>

<form class="stack" onsubmit={submit}>
  {#each ASSIGNMENT_IDS as kind (kind)}
    <fieldset>
      <legend class="small quiet">{ASSIGNMENTS[kind]}</legend>
      {#each SCENARIOS.filter((scenario) => scenario.kind === kind) as { name, words } (name)}
        <label class="choice">
          <input type="radio" name="scenario" value={name} required bind:group={chosen} />
          <span><strong>{name}</strong> <span class="quiet">{words}</span></span>
        </label>
      {/each}
    </fieldset>
  {/each}
  <button class="primary" type="submit" disabled={chosen === null || chosen === current}>
    {chosen === null ? "Grade" : chosen === current ? `Graded as ${chosen}` : `Grade as ${chosen}`}
  </button>
</form>

<style>
  form {
    --gap: 0.75rem;
  }
  legend {
    padding: 0 0 0.25rem;
  }
  button {
    justify-self: end;
  }
</style>
