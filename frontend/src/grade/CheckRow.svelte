<script lang="ts">
  /** An expandable row for one check of a grade, with its explanation and log lines. A failed check starts expanded. */
  import { untrack } from "svelte";
  import { snapshotAfter, runRoute, type Selection } from "../routing/routes";
  import { link } from "../routing/router.svelte";
  import LostPointsPanel from "../ui/LostPointsPanel.svelte";
  import Icon from "../ui/Icon.svelte";
  import VerdictRow from "../ui/VerdictRow.svelte";
  import { plural, verdict } from "../run/phrasing";
  import type { Check } from "../wire";
  import LogViewer from "./LogViewer.svelte";

  let { check, replay }: { check: Check; replay: string | null } = $props();
  let open = $state(untrack(() => check.passed === false));
  /** The line number at which the log viewer is open, or null if it is closed. */
  let viewedLine: number | null = $state(null);

  const { evidence, explanation } = $derived(check);
  const status = $derived(verdict(check));
  /** The step of the course's read or update test that this check belongs to, such as "3.1". */
  const step = $derived(/^(?:read|update)\.([\d.]+)$/.exec(check.id)?.[1]);
  const selection: Selection | null = $derived.by(() => {
    const [key, peer] = [explanation?.keys[0], explanation?.peers[0]];
    return key !== undefined ? { type: "key", key } : peer !== undefined ? { type: "peer", peer } : null;
  });
</script>

<VerdictRow
  state={status}
  name={check.title}
  heading
  data-check={check.id}
  aria-expanded={open}
  onclick={() => (open = !open)}
>
  {#snippet side()}
    <span>
      {#if step}<span class="quiet small step">step {step}</span>{/if}
      <strong class={status === "failed" ? "bad" : ""}>{check.passed === null ? "–" : check.points}</strong>
      <span class="quiet">/ {check.max}</span>
    </span>
  {/snippet}
  {#if open}
    <div class="stack story">
      {#if explanation}<LostPointsPanel {explanation} />{:else}<p>{check.reason}</p>{/if}
      {#if replay && check.tick !== null}
        <p>
          <a class="moment" {...link(runRoute(replay, { tick: snapshotAfter(check.tick), selection }))}>
            <Icon name="play" size={0.875} /> Show in the replay <span class="quiet">tick {check.tick}</span>
          </a>
        </p>
      {/if}
      {#if evidence.length}
        <p class="small quiet">
          Log lines{explanation?.more ? ` (${plural(explanation.more, "similar line")} not shown)` : ""}{replay
            ? ". Click a line number to see that part of the log"
            : ""}:
        </p>
        <ol class="small">
          {#each evidence as { line, text } (line)}
            <li>
              {#if replay}
                <button
                  class="link mono"
                  aria-expanded={viewedLine === line}
                  aria-label="Line {line}: show the log around it"
                  onclick={() => (viewedLine = viewedLine === line ? null : line)}
                >
                  {line}
                </button>
              {:else}
                <span class="mono quiet">{line}</span>
              {/if}
              <code class="wrap">{text}</code>
            </li>
            {#if viewedLine === line && replay}
              <li class="viewer">
                <LogViewer
                  {replay}
                  {line}
                  marked={evidence.map((entry) => entry.line)}
                  onclose={() => (viewedLine = null)}
                />
              </li>
            {/if}
          {/each}
        </ol>
      {:else}
        <p class="small quiet">No line of the log is related to this check.</p>
      {/if}
    </div>
  {/if}
</VerdictRow>

<style>
  .story {
    --gap: 0.75rem;
    padding: 0.25rem 0 1rem 1.875rem;
  }
  .step {
    margin-right: 1rem;
  }
  .moment {
    display: inline-flex;
    gap: 0.375rem;
    align-items: center;
    padding: 0.25rem 0.75rem;
    border: 1px solid var(--accent);
    border-radius: 0.375rem;
    text-decoration: none;
  }
  .moment:hover {
    background: var(--accent-soft);
  }
  ol {
    margin-top: -0.375rem;
    padding: 0.375rem 0.75rem;
    border-radius: 0.375rem;
    background: var(--sunk);
  }
  li {
    display: grid;
    grid-template-columns: minmax(2.5rem, auto) minmax(0, 1fr);
    gap: 0.75rem;
    align-items: baseline;
  }
  li > .mono {
    justify-content: end;
    text-align: right;
  }
  code {
    white-space: pre-wrap;
  }
  .viewer {
    grid-template-columns: minmax(0, 1fr);
    padding: 0.375rem 0;
  }
  @media (max-width: 640px) {
    .story {
      padding-left: 0;
    }
  }
</style>
