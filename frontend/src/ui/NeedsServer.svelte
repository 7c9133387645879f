<script lang="ts">
  /** A note on the static site that a feature needs an installed Ringscope, with a link to the instructions. */
  import { ROOT } from "../routing/routes";

  /** `what` names the feature. It starts the sentence and must be singular. */
  let { what }: { what: string } = $props();
</script>

<p class="quiet small">
  {what} needs an installed Ringscope; this page runs only in your browser.
  <a href="{ROOT}/manual/index.html#get-started">Get it in two commands</a>.
</p>
