<script lang="ts">
  /** Points of the run at the cursor. Each check leads to the tick that decided it. */
  import { ASSIGNMENTS, ASSIGNMENT_IDS } from "../../run/submissions";
  import { scoreOf } from "../../run/results";
  import type { Run } from "../../run/run.svelte";
  import LostPointsPanel from "../../ui/LostPointsPanel.svelte";
  import VerdictRow from "../../ui/VerdictRow.svelte";
  import { plural, verdict } from "../../run/phrasing";
  import type { Check } from "../../wire";

  let { run }: { run: Run } = $props();

  /** Open checks, as they were when opened: at an earlier tick, to which they lead, they are still undecided. */
  let opened: Readonly<Record<string, Check>> = $state.raw({});

  const grade = $derived(run.grade);
  const sections = $derived(grade ? ASSIGNMENT_IDS.map((kind) => ({ kind, ...grade[kind] })).filter(({ checks }) => checks.length) : []);
  const score = $derived(scoreOf(grade));
  const asOf = $derived.by(() => {
    if (run.isReplay) return "Whole log";
    if (grade && grade === run.keptGrade) return `Final since tick ${grade.tick - 1}; later ticks do not count`;
    if (run.inPast) return grade?.tick === run.cursor ? `As of tick ${run.tick}` : "Live run";
    return score?.open ? "So far" : "Final";
  });

  function toggle(check: Check) {
    const { [check.id]: shown, ...others } = opened;
    opened = shown ? others : { ...opened, [check.id]: check };
    if (!shown && check.tick !== null) run.goToMark(check.tick);
  }
</script>

<section class="grade stack" aria-label="Grade">
  {#if !grade}
    <div class="skeleton" aria-hidden="true"></div>
    <p class="visually-hidden">Loading the grade…</p>
  {:else if !score}
    <p class="empty">{grade.note || "The official rubrics have no checks for this scenario."}</p>
  {:else}
    <div class="share" aria-hidden="true">
      {#each ["won", "lost", "open"] as const as name (name)}
        {#if score[name]}<i class={name} style:flex-grow={score[name]}></i>{/if}
      {/each}
    </div>
    <p class="quiet small">
      Official rubric. {asOf}{score.open ? `; ${plural(score.open, "point")} not decided yet` : ""}.
      {grade.note}
    </p>
    {#each sections as { kind, checks, total, max } (kind)}
      {#if sections.length > 1}<h3 class="small">{ASSIGNMENTS[kind]} <span class="quiet">{total} / {max}</span></h3>{/if}
      <ul>
        {#each checks as check (check.id)}
          {@const shown = opened[check.id]}
          <VerdictRow
            state={verdict(check)}
            name={check.title}
            text={check.reason}
            title={shown ? null : check.reason}
            aria-expanded={shown !== undefined}
            data-check={check.id}
            onclick={() => toggle(check)}
          >
            {#snippet side()}
              <span class="small"><strong>{check.passed === null ? "–" : check.points}</strong> <span class="quiet">/ {check.max}</span></span>
            {/snippet}
            {#if shown}{@render story(check.passed === null ? shown : check)}{/if}
          </VerdictRow>
        {/each}
      </ul>
    {/each}
  {/if}
</section>

{#snippet story({ tick, passed, explanation, evidence }: Check)}
  <div class="stack story small">
    {#if tick !== null}<button class="link small" onclick={() => run.goToMark(tick)}>Go to tick {tick}</button>{/if}
    {#if explanation}<LostPointsPanel {explanation} />{/if}
    {#each evidence as { line, tick, text } (line)}
      <button class="link line small" title="Go to tick {tick}" onclick={() => run.goToMark(tick)}>
        <span class="quiet">{line}</span>
        <code class="wrap">{text}</code>
      </button>
    {:else}
      <p class="quiet">No log line is relevant{passed === null ? " yet" : ""}.</p>
    {/each}
  </div>
{/snippet}

<style>
  .share {
    display: flex;
    gap: 2px;
    height: 0.375rem;
  }
  .share i {
    flex-basis: 0;
    border-radius: 1px;
  }
  .won {
    background: var(--alive);
  }
  .lost {
    background: var(--failed);
  }
  .open {
    border: 1px solid var(--line-strong);
  }
  .skeleton {
    height: 14rem;
  }
  .story {
    --gap: 0.25rem;
    max-height: 24rem;
    padding: 0.125rem 0 0.75rem 1.75rem;
    overflow: auto;
  }
  .story > button {
    justify-self: start;
  }
  .story .line {
    display: grid;
    grid-template-columns: 2.25rem 1fr;
    align-items: baseline;
    color: var(--text);
  }
</style>
