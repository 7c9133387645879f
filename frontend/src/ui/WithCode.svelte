<script lang="ts">
  /** A server's text in which `commands` get the code font. Unlike in Prose, a user's asterisks stay as they are. */
  let { text }: { text: string } = $props();
</script>

{#each text.split(/`([^`]+)`/) as piece, i (i)}{#if i % 2}<code>{piece}</code>{:else}{piece}{/if}{/each}

<style>
  code {
    font-size: inherit;
  }
</style>
