<script module lang="ts">
  /** The dialog that prompts for the access token of a shared server. The token is kept in session storage. */
  import { guestHeader } from "./guestKey";

  const STORAGE_KEY = "token";

  /** The result of the open dialog, if any. All requests that need the token wait for the same dialog. */
  let pending: { readonly answer: Promise<boolean>; readonly done: (entered: boolean) => void } | null =
    $state.raw(null);

  export const token = (): string | null => sessionStorage.getItem(STORAGE_KEY);

  export const forgetToken = (): void => sessionStorage.removeItem(STORAGE_KEY);

  /** Return the HTTP headers that identify the user: the guest key and, if there is one, the access token. */
  export const credentials = (): Record<string, string> => ({
    ...guestHeader(),
    ...(token() ? { Authorization: `Bearer ${token()}` } : {}),
  });

  /** Prompt the user for the token. Resolves to false if the user closes the dialog without entering one. */
  export function askToken(): Promise<boolean> {
    if (!pending) {
      let done = (_: boolean) => {};
      const answer = new Promise<boolean>((resolve) => (done = resolve));
      pending = { answer, done };
    }
    return pending.answer;
  }

  /** Move a token in the URL (`#token=…`) to session storage, so that others cannot read it in the address bar. */
  export function takeToken(): void {
    const here = new URL(location.href);
    const hash = new URLSearchParams(here.hash.slice(1));
    const entered = hash.get(STORAGE_KEY) ?? here.searchParams.get(STORAGE_KEY);
    if (entered === null) return;
    sessionStorage.setItem(STORAGE_KEY, entered);
    here.searchParams.delete(STORAGE_KEY);
    if (hash.has(STORAGE_KEY)) here.hash = "";
    history.replaceState(null, "", here);
  }
</script>

<script lang="ts">
  import Modal from "../ui/Modal.svelte";

  let entered = $state("");

  function close(hasToken: boolean) {
    if (!hasToken) forgetToken(); // A wrong token would also block what guests may do.
    pending?.done(hasToken);
    pending = null;
    entered = "";
  }

  function submit(event: SubmitEvent) {
    event.preventDefault();
    sessionStorage.setItem(STORAGE_KEY, entered.trim());
    close(true);
  }
</script>

{#if pending}
  <Modal title="This action needs the server's token" button="" onclose={() => close(false)}>
    <p>
      {token() ? "That token is wrong." : "Guests cannot do this here."} The person who runs the server has the token. If
      none was set, it is in the file ringscope.token in the server's instance folder.
    </p>
    <form class="row" onsubmit={submit}>
      <!-- svelte-ignore a11y_autofocus -->
      <input
        type="password"
        aria-label="Token"
        autocomplete="current-password"
        required
        autofocus
        bind:value={entered}
      />
      <button class="primary">Continue</button>
      <button type="button" onclick={() => close(false)}>Cancel</button>
    </form>
  </Modal>
{/if}
