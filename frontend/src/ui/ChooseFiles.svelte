<script lang="ts">
  /** A button that opens the browser's dialog for choosing files or a folder. */
  import Icon from "./Icon.svelte";

  let {
    text,
    label = text,
    accept = "",
    many = false,
    folder = false,
    primary = false,
    bare = false,
    onchoose,
  }: {
    text: string;
    /** The label of the file input for screen readers. */
    label?: string;
    accept?: string;
    many?: boolean;
    folder?: boolean;
    primary?: boolean;
    bare?: boolean;
    onchoose: (files: readonly File[]) => void;
  } = $props();
  let input: HTMLInputElement;

  function choose() {
    const files = [...(input.files ?? [])];
    input.value = ""; // Without this reset, choosing the same file again after editing it would fire no event.
    if (files.length) onchoose(files);
  }
</script>

<button type="button" class={{ primary, bare }} onclick={() => input.click()}>
  {#if !folder}<Icon name="file" />{/if}
  {text}
</button>
<input
  class="visually-hidden"
  type="file"
  tabindex="-1"
  aria-label={label}
  {accept}
  multiple={many}
  webkitdirectory={folder}
  bind:this={input}
  onchange={choose}
/>
