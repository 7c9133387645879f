<script lang="ts">
  /** A "…" button that opens a menu of rarely used controls. Clicking a button or submitting a form in it closes it. */
  import type { Snippet } from "svelte";
  import Icon from "./Icon.svelte";

  let { label, upwards = false, children }: { label: string; upwards?: boolean; children: Snippet } = $props();
  let open = $state(false);
  let root: HTMLElement;

  function close(event: Event) {
    event.preventDefault();
    open = false;
    root.querySelector("button")!.focus();
  }

  const closeOutside = ({ target }: Event) => (open &&= root.contains(target as Node));
</script>

<svelte:window onpointerdown={closeOutside} onfocusin={closeOutside} />
<!-- svelte-ignore a11y_no_static_element_interactions -->
<div class="menu" bind:this={root} onkeydown={(event) => open && event.key === "Escape" && close(event)}>
  <button class="bare" aria-label={label} title={label} aria-expanded={open} onclick={() => (open = !open)}>
    <Icon name="dots" />
  </button>
  {#if open}
    <!-- svelte-ignore a11y_click_events_have_key_events, a11y_no_noninteractive_element_interactions -->
    <div
      class={["raised", { upwards }]}
      role="group"
      aria-label={label}
      onsubmit={close}
      onclick={(event) => (event.target as Element).closest("button") && close(event)}
    >
      {@render children()}
    </div>
  {/if}
</div>

<style>
  .menu {
    position: relative;
    display: flex;
  }
  button {
    padding-inline: 0.4375rem;
  }
  .raised {
    position: absolute;
    inset: 100% 0 auto auto;
    z-index: 45;
    display: grid;
    min-width: 12rem;
    margin-block: 0.25rem;
    padding: 0.25rem;
  }
  .upwards {
    inset-block: auto 100%;
  }
  .raised > :global(button) {
    justify-content: start;
  }
  .raised > :global(label) {
    padding: 0.375rem 0.75rem;
  }
  .raised > :global(hr) {
    margin: 0.25rem 0;
    border: 0;
    border-top: 1px solid var(--line);
  }
</style>
