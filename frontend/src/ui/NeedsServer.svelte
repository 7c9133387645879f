<script lang="ts">
  /** On the static site: says that something needs a server, and where to get one. */
  import { ROOT } from "../routing/routes";

  /** `what`: the subject of the sentence, in the singular. */
  let { what }: { what: string } = $props();
</script>

<p class="quiet small">
  {what} needs an installed Ringscope; this page runs only in your browser.
  <a href="{ROOT}/manual/index.html#get-started">Get it in two commands</a>.
</p>
