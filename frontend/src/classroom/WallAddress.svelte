<script lang="ts">
  /** Shows a URL as a QR code and as text, large enough to scan or read from the back of a lecture hall. */
  import { IS_LOCALHOST, IS_SITE } from "../routing/routes";
  import QrCode from "./QrCode.svelte";

  let { url }: { url: string } = $props();
</script>

<div><QrCode {url} /></div>
<a class="wrap" href={url} target="_blank" data-address>
  {#each url.split(/(?<=\/)/).slice(2) as part, i (i)}{part}<wbr />{/each}
</a>
{#if IS_LOCALHOST && !IS_SITE}
  <p class="notice doubtful">
    Phones cannot reach {location.hostname}. Start the server with a token and <code>--host 0.0.0.0</code>, then open
    this page using this computer's network address.
  </p>
{/if}

<style>
  code {
    white-space: nowrap;
  }
  div {
    justify-self: center;
    width: min(100%, 86vh - 19rem, 55vh);
    min-width: 10rem;
  }
  a {
    color: var(--text);
    font-size: clamp(1.125rem, 3vw, 3rem);
    font-weight: 650;
    line-height: 1.1;
    text-align: center;
    text-decoration: none;
  }
</style>
