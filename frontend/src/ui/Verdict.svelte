<script lang="ts" module>
  export type VerdictState = "passed" | "failed" | "pending" | "inapplicable" | "doubtful";
</script>

<script lang="ts">
  /** The icon for a check's result. Each result has its own shape, so that it does not depend on colour alone. */
  import Icon from "./Icon.svelte";

  /** `word` is the result as screen readers announce it. */
  let { state, word = state }: { state: VerdictState; word?: string } = $props();
  const ICONS = { passed: "check", failed: "cross", pending: "dots", inapplicable: "dash", doubtful: "alert" } as const;
</script>

<span class="sign {state}"><Icon name={ICONS[state]} size={0.875} /><span class="visually-hidden">{word}:</span></span>

<style>
  .sign {
    display: grid;
    place-items: center;
    width: 1.25rem;
    height: 1.25rem;
    border-radius: 50%;
  }
  .passed {
    background: var(--alive-soft);
    color: var(--alive);
  }
  .failed {
    background: var(--failed-soft);
    color: var(--failed);
  }
  .doubtful {
    background: var(--suspect-soft);
    color: var(--suspect-text);
  }
  .inapplicable {
    border: 1px solid var(--quiet);
    color: var(--quiet);
  }
  .pending {
    background: var(--sunk);
    color: var(--quiet);
  }
</style>
