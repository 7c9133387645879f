<script lang="ts">
  /** A button that opens a dialog with the lesson's URL. A custom lesson has a long URL until the server stores it. */
  import WallAddress from "../classroom/WallAddress.svelte";
  import { formatUrl, IS_SITE } from "../routing/routes";
  import { ApiError, shareLesson } from "../run/api";
  import CopyField from "../ui/CopyField.svelte";
  import Icon from "../ui/Icon.svelte";
  import Modal from "../ui/Modal.svelte";
  import NeedsServer from "../ui/NeedsServer.svelte";
  import type { Lesson } from "../wire";
  import { decodeLessonFile, isCustom } from "./customLessons";

  let { lesson }: { lesson: Lesson } = $props();
  let open = $state(false);
  let code = $state("");
  let refusal = $state("");
  const name = $derived(code || lesson.name);
  const url = $derived(location.origin + formatUrl({ name: "learn", lesson: name }));
  const LONG_LINK_HINT =
    "The link contains the whole lesson. To use it on another Ringscope server, replace the part before /learn with that server's address.";

  async function shorten() {
    try {
      const file = await decodeLessonFile(lesson.name);
      ({ code } = await shareLesson(file.name, file.toml));
    } catch (error) {
      if (!(error instanceof ApiError)) throw error;
      refusal = error.message;
    }
  }
</script>

<button class="bare" aria-label="Share" title="Share this lesson" onclick={() => (open = true)}>
  <Icon name="share" />
</button>
{#if open}
  <Modal title="Share “{lesson.title}”" width={isCustom(name) ? "34rem" : "64rem"} onclose={() => (open = false)}>
    {#if !isCustom(name)}
      <WallAddress {url} />
    {:else if IS_SITE}
      <NeedsServer what="Making a short address" />
    {:else}
      <p class="row">
        <button class="primary" onclick={shorten}>Make a short address</button> with a QR code, on this server
      </p>
      {#if refusal}<p class="notice bad" role="alert">{refusal}</p>{/if}
    {/if}
    <CopyField
      label="Link to this lesson"
      what="link to this lesson"
      text={url}
      hint={isCustom(name) ? LONG_LINK_HINT : ""}
    />
  </Modal>
{/if}
