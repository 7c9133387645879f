<script lang="ts">
  /** An optional field of a form. It holds chosen files or a folder. */
  import ChooseFiles from "../ui/ChooseFiles.svelte";
  import { chosenFiles, type FileWithPath, labelOf, withoutHidden } from "./files";

  interface Props {
    name: string;
    hint: string;
    /** The text of the button that chooses files. */
    button: string;
    /** Whether several files, or a folder, can be chosen. */
    many?: boolean;
    files: readonly FileWithPath[];
  }
  let { name, hint, button, many = false, files = $bindable() }: Props = $props();

  let fieldset: HTMLFieldSetElement;
  const onchoose = (chosen: readonly File[]) => (files = withoutHidden(chosenFiles(chosen)));

  function remove() {
    files = [];
    fieldset.querySelector("button")!.focus(); // The focused button disappears.
  }
</script>

<fieldset bind:this={fieldset}>
  <legend class="quiet small">{name}: {hint}</legend>
  <div class="row">
    <ChooseFiles text={button} label="{name} file" {many} {onchoose} />
    {#if many}<ChooseFiles text="Choose a folder" label="{name} folder" folder {onchoose} />{/if}
    <b class="wrap" aria-live="polite">{files.length ? labelOf(files) : ""}</b>
    {#if files.length}<button type="button" class="bare" onclick={remove}>Remove</button>{/if}
  </div>
</fieldset>

<style>
  fieldset {
    position: relative;
  }
  legend {
    padding: 0 0 0.25rem;
  }
</style>
