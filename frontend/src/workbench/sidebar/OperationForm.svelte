<script lang="ts">
  /** Form that injects a client operation. */
  import { onDestroy, untrack } from "svelte";
  import { operationLine, typedWord } from "../../run/peerActions";
  import type { Run } from "../../run/run.svelte";
  import type { OperationKind } from "../../wire";

  let { run }: { run: Run } = $props();

  const KINDS: readonly OperationKind[] = untrack(() => run.node?.operations) ?? ["create", "read", "update", "delete"];
  let kind = $state<OperationKind>(KINDS.includes("read") ? "read" : KINDS[0]!);
  let key = $state("");
  let value = $state("");
  let via: number | null = $state(null);

  const writes = $derived(kind === "create" || kind === "update");
  const meantKey = $derived(run.keys.some((one) => one.key === key) ? key : typedWord(key.trim()));
  const line = $derived(operationLine(kind, meantKey, typedWord(value), via || null));

  $effect(() => {
    if (run.selection?.type === "key") key = run.selection.key;
  });

  onDestroy(() => run.release());

  async function submit(event: SubmitEvent) {
    event.preventDefault();
    if (await run.act(line)) run.selectKey(meantKey);
  }
</script>

<details ontoggle={(event) => (event.currentTarget.open ? run.hold() : run.release())}>
  <summary class="more">New operation</summary>
  <form onsubmit={submit}>
    <fieldset class="stack" disabled={run.disabledReason !== null}>
      <div class="pair" onfocusin={() => run.hold()} oninput={() => run.hold()}>
        <label>
          Operation
          <select aria-label="Operation" bind:value={kind}>{#each KINDS as k (k)}<option>{k}</option>{/each}</select>
        </label>
        <label>
          Via peer
          <input type="number" min="1" max={run.model.live?.peers.length} placeholder="any" bind:value={via} />
        </label>
        <label>Key<input required maxlength="200" list="keys" autocomplete="off" bind:value={key} /></label>
        <label>Value<input required={writes} disabled={!writes} maxlength="1000" bind:value={value} /></label>
      </div>
      <button class="primary" type="submit">Inject</button>
      <code class="small quiet one-line">AT {run.cursor} {line}</code>
    </fieldset>
  </form>
</details>
