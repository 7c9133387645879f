<script lang="ts">
  /** The legend of the operation diagram. It lists only the symbols that the diagram currently uses. */
  import { meaningOf } from "../../run/operations";
  import { type OperationView } from "../../wire";

  let { operations, broken, hasOrder }: { operations: readonly OperationView[]; broken: boolean; hasOrder: boolean } =
    $props();

  const writes = $derived(operations.filter((operation) => meaningOf(operation).writes));
  const hasUnanswered = $derived(operations.some(({ outcome }) => outcome === "timeout" || outcome === "lost"));
</script>

<ul class="legend" aria-label="Legend">
  {#if writes.length}<li><i class="write" aria-hidden="true"></i>write</li>{/if}
  {#if writes.length < operations.length}<li><i class="read" aria-hidden="true"></i>read → answer</li>{/if}
  {#if writes.some(({ outcome }) => outcome === "failure")}<li>
      <i class="failure" aria-hidden="true"></i>failed, nothing written
    </li>{/if}
  {#if hasUnanswered}<li><i class="open" aria-hidden="true"></i>no answer: may take effect later, or never</li>{/if}
  {#if hasOrder}<li><b aria-hidden="true">1</b>order that explains all answers</li>{/if}
  {#if !operations[0]?.request}<li>
      <i class="copy" aria-hidden="true"></i>value of a single copy, with operations in that order
    </li>{/if}
  {#if broken}<li><b class="odd" aria-hidden="true">≠</b>contradiction</li>{/if}
  <li>Time axis not to scale.</li>
</ul>

<style>
  i {
    width: 1.25rem;
    height: 0.625rem;
    border: 1.5px solid var(--text);
    background: var(--sunk);
  }
  .read {
    border-color: var(--reply);
    background: var(--surface);
  }
  .failure {
    border: 1.5px dashed var(--quiet);
    background: var(--sunk);
  }
  .open {
    border-right: 3px dotted var(--quiet);
  }
  .copy {
    border-color: var(--faint);
    background: var(--rim);
  }
  b {
    display: grid;
    place-items: center;
    width: 0.875rem;
    height: 0.875rem;
    border-radius: 50%;
    background: var(--text);
    color: var(--surface);
    font-size: var(--small);
  }
  .odd {
    background: var(--failed);
  }
</style>
