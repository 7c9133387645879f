<script lang="ts" module>
  /** A list of keyboard shortcuts as [keys, description] pairs. */
  export type KeyHelp = readonly (readonly [string, string])[];
  const KEYS: KeyHelp = [
    ["← →", "go one tick back or forward"],
    ["Shift ← →", "go ten ticks back or forward"],
    ["↑ ↓", "move between the lines of Events"],
    ["p  n", "go to the previous or next mark on the timeline"],
    [
      "1 … 7",
      "go to the next crash (1), detection (2), operation (3), failed operation (4), lost point (5), violation (6), or role change or note (7)",
    ],
    ["Shift 1 … 7", "go to the previous mark of that kind"],
    ["Page ↑ ↓", "go to the previous or next mark (for a presentation remote)"],
    ["Space  .  b", "play or pause"],
    ["+  −", "play faster or slower"],
    ["z  Shift Z  0", "zoom the timeline and charts in, out, or to the whole run (or use the mouse wheel, or pinch)"],
    ["Home  End", "go to the first or the newest tick"],
    ["Shift End", "skip to the end of the run"],
    ["Shift B", "create a branch at the cursor"],
    ["f", "crash the selected peer"],
    ["Enter on a peer", "show the actions for that peer"],
    ["Ctrl Z", "undo"],
    ["r  a  m  h  c", "show the ring, a node's attributes, messages, a key's history, or counts"],
    [
      "l  e  g  t",
      "enlarge a panel: membership (l), events and operations (e or o), grade and guarantees (g or u), or output (t)",
    ],
    ["Esc", "close a panel, or clear the selection"],
  ];
  const GLOSSARY: readonly (readonly [string, string])[] = [
    ["Tick", "The unit of time. The page shows the state at the end of a tick."],
    ["Peer", "A process of the store, with an address such as 3.0.0.0:0."],
    [
      "Node",
      "Your own Python class, which all peers run instead of the store. The page shows its attributes. For example, len(log) is the size of the attribute log.",
    ],
    ["Introducer", "Peer 1. Every other peer contacts it to join the group."],
    ["Member list", "The peers that one peer knows, with their heartbeats."],
    ["Heartbeat", "A counter that each member increases. The other members receive it by gossip."],
    ["T_fail", "A member is suspected if no newer heartbeat arrives for more than this number of ticks."],
    [
      "T_cleanup",
      "A member is removed from the list if no newer heartbeat arrives for more than this number of ticks.",
    ],
    [
      "Ring",
      "The circle of consistent hashing: peers and keys are hashed to positions, and a key belongs to the next peers clockwise.",
    ],
    [
      "Replica set",
      "The first three peers clockwise from a key. They are called the primary, secondary and tertiary replica.",
    ],
    ["Coordinator", "The peer that receives a client operation, queries the replicas and answers the client."],
    ["Quorum", "How many replicas must answer before an operation can end: by default, two of three."],
    [
      "Round",
      "In one round, the coordinator sends a message to all replicas, and they reply. The first round of an operation asks for their copies. A second round may send them the new copy.",
    ],
    [
      "Stabilisation",
      "After peers crash, join or leave, the peers move copies until each replica set has the newest copies. This is also called anti-entropy.",
    ],
    ["Stale copy", "An old copy of a key: a live peer has a newer version."],
    ["Check", "One test of the course's grader. It passes or fails at a certain tick, and earns points if it passes."],
    [
      "Guarantee",
      "A property, such as consistency, that Ringscope checks after each tick of every run. It earns no points.",
    ],
    [
      "Fault",
      "A problem that is injected into peers or the network, such as a crash, a pause, message loss or a partition.",
    ],
    [
      "Space-time diagram",
      "Each peer has one lane, and time runs to the right. A message is a line from its sender at one tick to its receiver at a later tick.",
    ],
    [
      "Why?",
      "The steps that led to a failed operation or a suspicion, starting with the root cause. The server replays the run to find them.",
    ],
    [
      "Actual state and local view",
      "The ring shows the actual state. Choose an observer to see the local view of that peer: its member list.",
    ],
    ["Timeout", "Too few replicas responded in time. A write may or may not take effect."],
  ];
</script>

<script lang="ts">
  /** The help button and its dialog, which has the theme switch, the keyboard shortcuts and the glossary. */
  import { HAS_MANUAL, IS_SITE, ROOT } from "../routing/routes";
  import Icon from "./Icon.svelte";
  import { isTyping } from "./keyboard";
  import ManualLink from "./ManualLink.svelte";
  import Modal from "./Modal.svelte";
  import { colours } from "./theme.svelte";

  let {
    keys = KEYS,
  }: {
    /** The keyboard shortcuts to list. The default is the shortcuts of a run's page. */
    keys?: KeyHelp | undefined;
  } = $props();
  let open = $state(false);
  const ICONS = { system: "system", light: "sun", dark: "moon" } as const;

  function openOnKey(event: KeyboardEvent) {
    if (event.key !== "?" || isTyping(event)) return;
    event.preventDefault();
    open = true;
  }
</script>

<svelte:window onkeydown={openOnKey} />
<button
  class="bare"
  aria-label="Help: keyboard and glossary"
  title="Keyboard, glossary and theme (?)"
  onclick={() => (open = true)}
>
  ?
</button>
{#if open}
  <Modal title="Keyboard and glossary" width="52rem" onclose={() => (open = false)}>
    <p>
      <button class="small" aria-label="Theme: {colours.theme}. Change it" data-repeats onclick={() => colours.next()}>
        <Icon name={ICONS[colours.theme]} /> Theme: {colours.theme}
      </button>
    </p>
    <dl class="keys">
      {#each [...keys, ["?", "this help"]] as [names, meaning] (names)}
        <dt><kbd>{names}</kbd></dt>
        <dd>{meaning}</dd>
      {/each}
    </dl>
    <dl class="words">
      {#each GLOSSARY as [word, meaning] (word)}
        <div>
          <dt>{word}</dt>
          <dd class="quiet">{meaning}</dd>
        </div>
      {/each}
    </dl>
    <p class="quiet small">
      The <ManualLink page="reference/dashboard.html">manual</ManualLink> describes every part of the dashboard.
      {#if HAS_MANUAL && !IS_SITE}Programs can use the <a href="{ROOT}/openapi/swagger" target="_blank">
          REST API
        </a>.{/if}
    </p>
  </Modal>
{/if}

<style>
  .keys {
    display: grid;
    grid-template-columns: max-content 1fr max-content 1fr;
    gap: 0.5rem 1rem;
    padding-bottom: 1.25rem;
    border-bottom: 1px solid var(--line);
  }
  kbd {
    padding: 0.125rem 0.375rem;
    border: 1px solid var(--line-strong);
    border-radius: 0.25rem;
    background: var(--sunk);
    white-space: nowrap;
  }
  .words {
    columns: 2 18rem;
    column-gap: 2rem;
    padding-top: 0.25rem;
  }
  .words div {
    margin-bottom: 0.75rem;
    break-inside: avoid;
  }
  .words dt {
    font-weight: 600;
  }
  @media (max-width: 640px) {
    .keys {
      grid-template-columns: max-content 1fr;
    }
  }
</style>
