<script lang="ts">
  /** A note on the static site that a feature needs an installed Ringscope, with a link to the instructions. */
  import { ROOT } from "../routing/routes";

  /** `what` names the feature. It starts the sentence and must be singular. */
  let { what }: { what: string } = $props();
</script>

<p class="quiet small">
  {what} is only possible if Ringscope is installed. This page runs only in your browser.
  <a href="{ROOT}/manual/index.html#get-started">Install it with two commands</a>.
</p>
