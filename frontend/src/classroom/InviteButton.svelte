<script lang="ts">
  /** A button that starts a lecture, in which the class answers questions on their phones. */
  import { IS_SITE } from "../routing/routes";
  import Modal from "../ui/Modal.svelte";
  import NeedsServer from "../ui/NeedsServer.svelte";
  import { presenter } from "./presenter.svelte";

  let { title }: { title: string } = $props();
  let isRefused = $state(false);
</script>

<button
  class="bare wide"
  title="Let the class answer on their phones"
  onclick={() => (IS_SITE ? (isRefused = true) : presenter.invite(title))}
>
  Invite the class
</button>
{#if isRefused}<Modal title="Invite the class" onclose={() => (isRefused = false)}>
    <NeedsServer what="Answering on phones" />
  </Modal>{/if}
