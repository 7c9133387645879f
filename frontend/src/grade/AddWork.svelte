<script lang="ts">
  /** Buttons that continue a class with a newer download, or with work that came by mail. */
  import ChooseFiles from "../ui/ChooseFiles.svelte";
  import type { LogGrading } from "../wire";
  import { chosenFiles } from "./files";
  import { staff } from "./staff.svelte";
  import { upload } from "./upload.svelte";

  let { grading }: { grading: LogGrading } = $props();

  const onchoose = (files: readonly File[]) => void upload.start(chosenFiles(files), grading);

  $effect(() => {
    staff.shownClass = grading.id;
    return () => (staff.shownClass = null);
  });
</script>

<div class="row" role="group" aria-label="Add work to this class">
  <ChooseFiles text="Add a newer download" many primary {onchoose} />
  <ChooseFiles text="Add a folder" label="Add a folder of work" folder {onchoose} />
</div>
