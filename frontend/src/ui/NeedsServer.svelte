<script lang="ts">
  /** A note on the static site that a feature needs an installed Ringscope, with a link to the instructions. */
  import ManualLink from "./ManualLink.svelte";

  /** `what` names the feature. It starts the sentence and must be singular. */
  let { what }: { what: string } = $props();
</script>

<p class="quiet small">
  {what} is only possible if Ringscope is installed. This page runs only in your browser.
  <ManualLink page="how-to/install.html">Install it</ManualLink>.
</p>
