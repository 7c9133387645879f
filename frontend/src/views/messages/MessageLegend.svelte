<script lang="ts">
  /** The legend of the message diagram. Its entries depend on the filter and on the messages that are shown. */
  import { fateOf, HELD, isCopy, isGossip, roleNames, roleOf } from "../../run/messages";
  import { conceptsOf } from "../../run/node";
  import type { MessageWindow, NodeInfo } from "../../wire";
  import { STYLES } from "./messageCanvas";

  let {
    node,
    show,
    messages,
    bands,
    asked: isExplained,
  }: { node: NodeInfo | null; show: string; messages: MessageWindow | null; bands: boolean; asked: boolean } = $props();

  const seen = $derived(new Set(messages?.kinds.map((kind, i) => roleOf(kind, node, isGossip(messages.ids[i]!)))));
  const fates = $derived(new Set(messages?.fates.map((fate, i) => fateOf(fate, messages.arrivals[i]!))));
  const late = $derived(messages?.fates.includes(HELD) ?? false);
  const copies = $derived(messages?.ids.some(isCopy) ?? false);
  /** Whether to assume that the node sends every kind of message it declares. We do so only for code we can inspect. */
  const sendsAll = $derived(node?.shows_variables ?? true);
  const isUsual = (role: string) =>
    sendsAll && (role === "gossip" ? show !== "store" : show === "all" || show === "store");
  // Several kinds can share a colour, and a C++ enum may declare kinds that are never sent. So we check the kind too.
  const isSent = (role: string, kind: string) => sendsAll || role === "gossip" || messages?.kinds.includes(kind);
  const roles = $derived(
    roleNames(node).filter(([role, kind]) => isUsual(role) || (seen.has(role) && isSent(role, kind))),
  );
  const HEADS = {
    filled: "M25 6l-6-3v6z",
    open: "M19 3l6 3l-6 3",
    square: "M19 3.5h5v5h-5z",
    dot: "M22 6a2 2 0 1 0 4 0a2 2 0 1 0-4 0",
  };
</script>

<ul class="legend" aria-label="Legend">
  {#if bands}
    {#each ["gossip", "store"] as layer (layer)}
      {#if show === "all" || show === (layer === "gossip" ? "membership" : "store")}
        <li>
          <i class="ramp {layer}" aria-hidden="true"></i>few to many {layer === "store" && node ? node.name : layer} messages
        </li>
      {/if}
    {/each}
    <li><i class="gone" aria-hidden="true"></i>lost</li>
  {/if}
  {#each bands ? [] : roles as [role, name], i (i)}
    {const style = $derived(STYLES[role])}
    <li>
      <svg viewBox="0 0 28 12" aria-hidden="true" style:color="var(--{role})">
        <path d="M1 6H22" stroke-width={style.width + 0.25} stroke-dasharray={style.dash.join(" ")} />
        <path d={HEADS[style.head]} fill={style.head === "open" ? "none" : "currentColor"} />
      </svg>{name}
    </li>
  {/each}
  {#if !bands && fates.has("lost")}<li class="bad">
      <svg viewBox="0 0 20 12" aria-hidden="true"><path d="M1 6H10M6.500 2.500l7 7m0-7l-7 7" /></svg>lost
    </li>{/if}
  {#if !bands && fates.has("cut")}<li class="bad">
      <svg viewBox="0 0 20 12" aria-hidden="true"><path d="M1 6H10M11 1v10" /></svg>cut
    </li>{/if}
  {#if !bands && late}<li>
      <svg viewBox="0 0 28 12" aria-hidden="true"><path d="M1 6H26" stroke-dasharray="2 3" /></svg>held or late
    </li>{/if}
  {#if !bands && copies}<li>
      <svg viewBox="0 0 28 12" aria-hidden="true"><path d="M1 6H26" stroke-width="0.75" /></svg>copy
    </li>{/if}
  {#if bands}<li class="bad">
      <svg viewBox="0 0 12 12" aria-hidden="true"><path d="M2 2l8 8m0-8l-8 8" /></svg>crashes or leaves
    </li>{/if}
  {#if !bands}<li class="bad">
      <svg viewBox="0 0 28 12" aria-hidden="true">
        <path class="hatch" d="M2 11l8-10M8 11l8-10M14 11l8-10M20 11l8-10" />
      </svg>not running
    </li>{/if}
  {#if conceptsOf(node).lists}
    {#if !node?.writes_log}<li class="suspect">
        <svg viewBox="0 0 14 12" aria-hidden="true"><path d="M7 2l4 4l-4 4l-4-4z" /></svg>suspects
      </li>{/if}
    <li class="bad">
      <svg viewBox="0 0 14 12" aria-hidden="true"><path class="full" d="M7 2l4 4l-4 4l-4-4z" /></svg>removes
    </li>
  {/if}
  {#if isExplained}<li><b aria-hidden="true">1</b>step of the explanation</li>{/if}
</ul>

<style>
  svg {
    height: 0.75rem;
    fill: none;
    stroke: currentColor;
    stroke-width: 1.5;
  }
  .bad svg {
    color: var(--failed);
  }
  .hatch {
    opacity: 0.6;
  }
  .suspect svg {
    color: var(--suspect);
  }
  .full {
    fill: currentColor;
  }
  i {
    height: 0.625rem;
  }
  .ramp {
    width: 2.5rem;
    background: linear-gradient(90deg, color-mix(in srgb, var(--query) 15%, transparent), var(--query));
  }
  .ramp.gossip {
    opacity: 0.5;
    background: linear-gradient(90deg, transparent, var(--gossip));
  }
  .gone {
    width: 0.75rem;
    border-bottom: 0.25rem solid var(--failed);
  }
  b {
    padding: 0 0.25rem;
    border: 1px solid currentColor;
    border-radius: 1rem;
    font-size: var(--small);
  }
</style>
