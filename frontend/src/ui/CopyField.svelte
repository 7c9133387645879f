<script lang="ts">
  /** A read-only text field with a button that copies its value. `what` names the value for screen readers. */
  import Icon from "./Icon.svelte";

  let { label, what, text, hint = "" }: { label: string; what: string; text: string; hint?: string } = $props();
  let field: HTMLInputElement;
  let status: "" | "Copied" | "Press Ctrl+C" = $state("");

  async function copy() {
    field.select();
    try {
      await navigator.clipboard.writeText(text);
      status = "Copied";
    } catch {
      status = "Press Ctrl+C"; // The text is already selected.
      field?.focus();
    }
  }

  $effect(() => {
    void text;
    status = "";
  });
</script>

<div class="field">
  <label>
    {label}
    <input class="mono" readonly value={text} bind:this={field} onfocus={() => field.select()} />
  </label>
  <button onclick={copy}>
    <Icon name={status === "Copied" ? "check" : "copy"} />
    <span aria-live="polite">{status || "Copy"}</span><span class="visually-hidden">the {what}</span>
  </button>
  {#if hint}<p class="quiet small">{hint}</p>{/if}
</div>

<style>
  .field {
    display: grid;
    grid-template-columns: minmax(0, 1fr) auto;
    gap: 0.25rem 0.5rem;
    align-items: end;
  }
  button {
    min-width: 6rem;
  }
  input {
    text-overflow: ellipsis;
  }
  p {
    grid-column: 1 / -1;
  }
</style>
