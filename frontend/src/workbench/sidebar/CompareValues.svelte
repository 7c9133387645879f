<script lang="ts">
  /** Form that runs the scenario with several values of a setting and compares them. */
  import { onMount, untrack } from "svelte";
  import { router } from "../../routing/router.svelte";
  import { checkText, readWords, ApiError, startRun } from "../../run/api";
  import type { Run } from "../../run/run.svelte";
  import type { ConfWord } from "../../wire";
  import { withSetting } from "../../run/confLines";

  let { run }: { run: Run } = $props();

  /** More curves would be hard to distinguish. */
  const MAX_VALUES = 5;
  let words: readonly ConfWord[] = $state.raw([]);
  let setting = $state(untrack(() => (run.has.gossip ? "T_FAIL" : "SEED")));
  let values = $state("5, 10");
  let busy = $state(false);
  let refusal = $state("");

  const chosen = $derived(words.find(({ word }) => word === setting));
  const each = $derived([...new Set(values.split(/[,;]/).map((value) => value.trim()).filter(Boolean))]);

  onMount(async () => {
    words = (await readWords().catch(() => [])).filter(({ kind }) => kind === "key");
  });

  /** Start one run per value, as branches from tick 0. */
  async function compare(event: SubmitEvent) {
    event.preventDefault();
    busy = true;
    refusal = "";
    const { id, name, conf } = run.info!;
    try {
      const ids: string[] = [];
      for (const value of each) {
        const text = withSetting(conf, setting, value);
        const { ticks, run_id } = await checkText(name, text);
        const label = `${setting} ${value}`;
        const before = run.family.find((one) => one.run_id === run_id && one.label === label && one.tick >= ticks);
        ids.push((before ?? (await startRun({ name, text, paused: true, tick: ticks, label, parent: id, forked_at: 0 }))).id);
      }
      const [a, b, ...more] = ids as [string, string, ...string[]];
      router.go({ name: "compare", a, b, more, tick: null });
    } catch (error) {
      if (!(error instanceof ApiError)) throw error;
      refusal = error.problem.detail || error.problem.title;
    }
    busy = false;
  }
</script>

<form class="stack" onsubmit={compare}>
  <h3>Compare values</h3>
  <div class="pair">
    <label>
      Setting
      <select bind:value={setting} onchange={() => (values = "")}>{#each words as { word } (word)}<option>{word}</option>{/each}</select>
    </label>
    <label>2 to {MAX_VALUES} values<input required placeholder="{chosen?.example.split(": ")[1] ?? ""}, …" autocomplete="off" bind:value={values} /></label>
  </div>
  {#if chosen}<p class="quiet small">{chosen.meaning}</p>{/if}
  {#if refusal}<p class="notice bad small" role="alert">{refusal}</p>{/if}
  <button type="submit" disabled={busy || each.length < 2 || each.length > MAX_VALUES}>{busy ? "Running…" : "Compare"}</button>
</form>

<style>
  h3 {
    padding-top: 0.75rem;
    border-top: 1px solid var(--line);
  }
</style>
