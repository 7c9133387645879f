<script lang="ts">
  /** The selected peer or key, and a field to select another one. */
  import { tick } from "svelte";
  import type { Run } from "../../run/run.svelte";
  import Icon from "../../ui/Icon.svelte";
  import KeyPanel from "./KeyPanel.svelte";
  import PeerPanel from "./PeerPanel.svelte";

  let { run }: { run: Run } = $props();
  let entered = $state("");

  function find(event: SubmitEvent) {
    event.preventDefault();
    const text = entered.trim();
    const peer = Number(/^(?:peer\s*)?(\d+)$/i.exec(text)?.[1]);
    if (run.shown?.peers[peer - 1]) run.selectPeer(peer);
    else if (text) run.selectKey(text);
    entered = "";
  }

  let card: HTMLElement;
  /** The peer from which the keyboard came here, and to which Escape leads back. */
  let opener: SVGElement | null = null;
  const peerOf = ({ target }: Event) => (target as Element).closest?.<SVGElement>("[data-peer]");

  async function moveFocus(event: KeyboardEvent) {
    if (event.key === "Escape" && (card.contains(document.activeElement) || document.activeElement === document.body)) {
      opener?.focus();
      opener = null;
    } else if ((event.key === "Enter" || event.key === " ") && peerOf(event)) {
      opener = peerOf(event);
      await tick();
      card.querySelector<HTMLElement>(".actions button:enabled")?.focus();
    }
  }

  /** On a phone the card is below the ring. */
  async function reveal(event: MouseEvent) {
    if (!peerOf(event)) return;
    await tick();
    card.querySelector(".actions")?.scrollIntoView({ block: "nearest" });
  }
</script>

<svelte:document onkeydown={moveFocus} onclick={reveal} />
<section class="stack" bind:this={card} aria-label="Selected">
  <form onsubmit={find}>
    <input list="keys" placeholder="Peer number{run.has.clients ? ' or key' : ''}" aria-label="Select a peer{run.has.clients ? ' or a key' : ''}" autocomplete="off" bind:value={entered} />
    {#if run.selection}
      <button type="button" class="bare" aria-label="Clear the selection" onclick={() => run.selectPeer(null)}>
        <Icon name="cross" size={0.875} />
      </button>
    {/if}
  </form>
  {#if run.selection?.type === "peer"}
    <PeerPanel {run} peer={run.selection.peer} />
  {:else if run.selection?.type === "key"}
    <KeyPanel {run} name={run.selection.key} />
  {:else}
    <p class="quiet small">
      Click a peer on the ring to inspect{run.isSimulated ? ", crash or restart" : ""} it{run.has.ring ? "; click a key on the inner rim to see its replicas" : ""}.
    </p>
  {/if}
</section>

<style>
  form {
    display: flex;
    gap: 0.25rem;
  }
  button {
    padding: 0.25rem 0.5rem;
  }
</style>
