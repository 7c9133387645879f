<script lang="ts">
  /** The grades that one hand-in has changed or added. Lower grades and doubts stand out, also in a closed list. */
  import { joinWords } from "../run/phrasing";
  import type { HandIn } from "../wire";
  import { concernOf, describeChange, groupChanges } from "./handIns";

  interface Props {
    handIn: HandIn;
    /** Whether the changed grades are listed from the start. First grades never are. */
    isExpanded: boolean;
    /** Whether the class has two assignments, so that each grade must name its own. */
    hasBothAssignments: boolean;
  }
  let { handIn, isExpanded, hasBothAssignments }: Props = $props();
</script>

{#each groupChanges(handIn) as { title, isFirst, concerns, changes } (isFirst)}
  <details open={isExpanded && !isFirst}>
    <summary>
      {title}{#if concerns.length}: <b class="bad">{concerns.join(", ")}</b>{/if}
    </summary>
    <ul aria-label="{isFirst ? 'First' : 'Changed'} grades of hand-in {handIn.number}">
      {#each changes as change (change)}
        {const concern = $derived(concernOf(change))}
        <li class={["wrap", { lower: concern === "lower", doubt: concern === "in doubt" }]}>
          {#if concern}<span aria-hidden="true">{concern === "lower" ? "↓" : "?"}</span>{/if}
          {change.student}{hasBothAssignments ? `, ${change.assignment.toUpperCase()}` : ""}: {describeChange(change)}
        </li>
      {/each}
    </ul>
  </details>
{:else}
  <p class="quiet">It has changed no grade.</p>
{/each}
{#if handIn.outdated?.length}
  <p class="wrap">Its work by {joinWords(handIn.outdated)} does not count, because the class has later work.</p>
{/if}

<style>
  summary {
    width: fit-content;
    min-height: 1.5rem;
    cursor: pointer;
  }
  ul {
    display: grid;
    grid-template-columns: repeat(auto-fill, minmax(min(19rem, 100%), 1fr));
    gap: 0.25rem 0.5rem;
    margin: 0.25rem 0;
  }
  li {
    position: relative;
    padding: 0.125rem 0.5rem 0.125rem 1.25rem;
    border-radius: 0.25rem;
  }
  li span {
    position: absolute;
    left: 0.375rem;
  }
  .lower {
    background: var(--failed-soft);
    font-weight: 600;
  }
  .doubt {
    background: var(--suspect-soft);
    font-weight: 600;
  }
</style>
