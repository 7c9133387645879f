<script lang="ts">
  /** Lists the members that suspect `peer` or have removed it, with a "Why?" button for each. */
  import { ageOf, blockSizeOf } from "../run/peers";
  import type { Run } from "../run/run.svelte";
  import { plural } from "../run/phrasing";
  import { NOT_LISTED } from "../wire";
  import { whySuspected, whyUnlisted } from "../run/questions";
  import WhyButton from "./WhyButton.svelte";

  let { run, peer }: { run: Run; peer: number } = $props();

  /** Maximum number of observers shown. */
  const MAX_SHOWN = 12;

  const shown = $derived(run.shown!);
  const isKnown = $derived(run.canAnswer("why") && shown.ages !== null && blockSizeOf(shown) === 1);
  const listable = $derived(["failed", "left", "member", "leaving"].includes(shown.peers[peer - 1]?.state ?? ""));
  const observers = $derived(
    isKnown && listable
      ? shown.peers.filter((other) => other.peer !== peer && other.state === "member").map((other) => other.peer)
      : [],
  );
  const ages = $derived(observers.map((by) => ({ by, age: ageOf(shown, by, peer) })));
  const rows = $derived([
    {
      words: "Suspected by",
      verb: "suspect",
      ask: (by: number) => whySuspected(peer, by, shown.tick),
      entries: ages.filter(({ age }) => age !== NOT_LISTED && age > run.info!.t_fail),
    },
    {
      words: "Removed by",
      verb: "no longer list",
      ask: (by: number) => whyUnlisted(peer, by, shown),
      entries: ages.filter(({ age }) => age === NOT_LISTED),
    },
  ]);
</script>

{#each rows as { words, verb, entries, ask } (words)}
  {#if entries.length}
    <div class="row small">
      <span>{words} {entries.length} of {observers.length}. <strong>Why?</strong> Peer</span>
      {#each entries.slice(0, MAX_SHOWN) as { by } (by)}
        <WhyButton {run} question={ask(by)} text={String(by)} label="Why does peer {by} {verb} peer {peer}?" />
      {/each}
      {#if entries.length > MAX_SHOWN}<span class="quiet">and {plural(entries.length - MAX_SHOWN, "other")}</span>{/if}
    </div>
  {/if}
{/each}

<style>
  .row {
    --gap: 0.25rem;
  }
</style>
