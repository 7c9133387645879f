<script lang="ts">
  /** Buttons to choose logs or a folder of logs. */
  import { fileOpener } from "../run/userFiles";
  import ChooseFiles from "../ui/ChooseFiles.svelte";
  import { chosenFiles } from "./files";
  import { upload } from "./upload.svelte";

  let { primary = false }: { primary?: boolean } = $props();
  const uploadFolder = (files: readonly File[]) => void upload.start(chosenFiles(files));
</script>

<div class="row">
  <ChooseFiles text="Choose logs or a zip" many {primary} onchoose={fileOpener.open} />
  <ChooseFiles text="Choose a folder" label="Choose a folder of logs" folder onchoose={uploadFolder} />
</div>
