<script lang="ts">
  /** Lists what a student should fix: each cause of lost points, how many it costs, and a log line as evidence. */
  import { plural } from "../run/phrasing";
  import type { ToMend } from "../wire";

  let { causes }: { causes: readonly ToMend[] } = $props();
</script>

<section class="stack" aria-label="What to fix">
  <h2>What to fix</h2>
  <ol>
    {#each causes as { cause, scenario, checks, points, shared }, index (index)}
      <li class="wrap">
        <p>
          <strong>{cause.title}</strong>: <strong class="bad">{plural(points, "point")}</strong>
          <span class="quiet small">
            in {checks.join(", ")}{shared
              ? `; ${shared === points ? "all" : shared} of these points were also lost for another reason`
              : ""}
          </span>
        </p>
        <p>{cause.finding}</p>
        {#if cause.reasons.length === 1}
          <p><strong>Cause:</strong> {cause.reasons[0]}.</p>
        {:else if cause.reasons.length}
          <p><strong>The cause is uncertain.</strong> Possible causes include:</p>
          <ul>
            {#each cause.reasons as reason (reason)}<li>{reason}</li>{/each}
          </ul>
        {/if}
        {#if cause.line}
          <p class="small line">
            <span class="quiet">dbg.log{scenario ? ` of ${scenario}` : ""}, line {cause.line.line}:</span>
            <code>{cause.line.text.trim()}</code>
          </p>
        {/if}
      </li>
    {/each}
  </ol>
</section>

<style>
  h2 {
    font-size: 1.125rem;
  }
  ol,
  ul {
    max-width: 56rem;
    padding-left: 1.5rem;
  }
  ol {
    list-style: decimal;
  }
  ul {
    list-style: disc;
  }
  ol > li + li {
    margin-top: 1rem;
  }
  p + p,
  .line {
    margin-top: 0.25rem;
  }
  .line {
    padding: 0.375rem 0.75rem;
    border-radius: 0.375rem;
    background: var(--sunk);
  }
</style>
