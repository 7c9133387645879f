<script lang="ts">
  /** An expandable list row for a check or a property, with its icon, name, status, text and details. */
  import type { Snippet } from "svelte";
  import type { HTMLButtonAttributes } from "svelte/elements";
  import Verdict, { type VerdictState } from "./Verdict.svelte";
  import WithCode from "./WithCode.svelte";

  let {
    state,
    word = state,
    name,
    side,
    text = "",
    heading = false,
    compact = false,
    isNext = false,
    row = {},
    children,
    ...rest
  }: {
    state: VerdictState;
    /** The result as screen readers announce it. */
    word?: string;
    name: string;
    /** Renders the status at the right end of the row. */
    side: Snippet;
    text?: string;
    /** Whether the row is marked up as a heading, so that screen readers can jump to it. */
    heading?: boolean;
    /** Whether to use less height, to fit a small panel of the dashboard. */
    compact?: boolean;
    /** Whether to highlight this row as the next one to be decided. */
    isNext?: boolean;
    /** The `data-*` attributes to set on the row. */
    row?: Readonly<Record<`data-${string}`, string>>;
    /** The details to show below the row. Pass them only while the row is expanded. */
    children?: Snippet | undefined;
  } & Omit<HTMLButtonAttributes, "name"> = $props();
</script>

<li class={[state, { compact }]} aria-current={isNext ? "step" : undefined} {...row}>
  <svelte:element this={heading ? "h4" : "div"}>
    <button class="bare" {...rest}>
      <Verdict {state} {word} />
      <span class="name">{name}</span>
      {@render side()}
      {#if text}<span class="text quiet small"><WithCode {text} /></span>{/if}
    </button>
  </svelte:element>
  {@render children?.()}
</li>

<style>
  li {
    border-top: 1px solid var(--line);
  }
  h4 {
    font: inherit;
  }
  button {
    display: grid;
    grid-template-columns: 1.25rem 1fr auto;
    gap: 0.125rem 0.5rem;
    width: calc(100% + 1rem);
    margin: 0 -0.5rem;
    padding: 0.4375rem 0.5rem;
    text-align: left;
    white-space: normal;
  }
  .compact button {
    min-height: 1.625rem;
    padding-block: 0.1875rem;
    border-block: 0;
    font-size: var(--small);
    line-height: 1.2;
    gap: 0.125rem 0.375rem;
    align-items: center;
    border-radius: 0;
  }
  [aria-current] > * > button:first-child {
    background: var(--accent-soft);
    box-shadow: inset 3px 0 var(--accent);
  }
  .compact.passed .name {
    color: var(--alive);
  }
  .compact.failed .name {
    color: var(--failed);
  }
  .inapplicable .name {
    color: var(--quiet);
  }
  .failed .name {
    font-weight: 600;
  }
  .text {
    grid-column: 2 / -1;
    overflow-wrap: anywhere;
  }
</style>
