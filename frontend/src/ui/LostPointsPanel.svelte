<script lang="ts">
  /** Explains why a check lost points. It shows the rule, the expected and actual results, and the possible causes. */
  import type { LostPoints } from "../wire";

  let { explanation }: { explanation: LostPoints } = $props();
  const names = (word: string, items: readonly (string | number)[]) =>
    items.length ? [`${word}${items.length > 1 ? "s" : ""} ${items.join(", ")}`] : [];
  const about = $derived([...names("peer", explanation.peers), ...names("key", explanation.keys)]);
</script>

<div>
  <dl>
    <dt>The rule</dt>
    <dd>{explanation.rule}</dd>
    <dt>Expected</dt>
    <dd>{explanation.expected}</dd>
    <dt>Actual</dt>
    <dd class="bad"><strong>{explanation.seen}</strong></dd>
    {#if about.length}
      <dt>About</dt>
      <dd>{about.join("; ")}</dd>
    {/if}
    {#if explanation.causes.length}
      <dt>{explanation.specific ? "Why" : "Where to look"}</dt>
      <dd class="stack">
        {#each explanation.causes as cause (cause)}<p class={explanation.specific ? "notice doubtful" : ""}>
            {cause}
          </p>{/each}
      </dd>
    {/if}
  </dl>
</div>

<style>
  div {
    container-type: inline-size;
  }
  dl {
    display: grid;
    grid-template-columns: 6.5rem minmax(0, 1fr);
    gap: 0.375rem 1rem;
  }
  dt {
    color: var(--quiet);
    font-size: var(--small);
    line-height: 1.7;
  }
  dd {
    max-width: 52rem;
    overflow-wrap: anywhere;
  }
  .stack {
    --gap: 0.375rem;
  }
  @container (max-width: 32rem) {
    dl {
      grid-template-columns: minmax(0, 1fr);
      gap: 0;
    }
    dd {
      margin-bottom: 0.5rem;
    }
  }
</style>
