<script lang="ts">
  /** Draws the ring for a scene, or for one side of a partition, and highlights the peers that the scene is about. */
  import { LARGE } from "../ring/ringLayout";
  import Ring from "../ring/Ring.svelte";
  import { leadersOf, termOf } from "../run/attributes";
  import { detectionCaption } from "../ring/caption";
  import { findDetection } from "../run/detection";
  import { repliesOf, type Vote } from "../run/replies";
  import { groupsOf } from "../run/split";
  import { type Copy, followKey } from "../run/followedKey";
  import { ageOf, isUp, type PeerAppearance, peerAppearances, describePace, sideAppearances } from "../run/peers";
  import type { Run } from "../run/run.svelte";
  import { IN_FLIGHT, roleOf } from "../run/messages";
  import { meaningOf, requestOf } from "../run/operations";
  import {
    type FaultView,
    type Highlight,
    type LessonStep,
    type MessageView,
    NOT_LISTED,
    type OperationView,
    type PeerView,
    type ReplicaAnswer,
  } from "../wire";
  import { highlightsOf } from "./scene";
  import StoryCenter, { type SceneFigure } from "./StoryCenter.svelte";

  let {
    run,
    step,
    time,
    side = null,
    isLesson,
    isNarrow,
    scale,
  }: {
    run: Run;
    step: LessonStep;
    /** The current time in ticks. It is fractional during an animation. */
    time: number;
    /** The peers on this side of a partition, or null if there is no partition. */
    side?: readonly number[] | null;
    /** True for a lesson, and false for a story, whose picture has fewer details. */
    isLesson: boolean;
    /** Whether the screen is narrow. The ring then omits details, such as values that a node's table already shows. */
    isNarrow: boolean;
    scale: number;
  } = $props();

  /** A peer counts as a newcomer for this many ticks. */
  const NEW_TICKS = 15;
  /** If the selected peer sends more messages than this in one tick, they get no labels. */
  const MAX_LABELLED = 2;
  const UNANSWERED_NOTES: Partial<Record<Vote, string>> = {
    waiting: "silent",
    underway: "on its way",
    lost: "reply lost",
    late: "too late",
    ignored: "not counted",
  };

  const shown = $derived(run.shown!);
  const named = (kind: Highlight["kind"]) => highlightsOf(step, kind);
  const isOnThisSide = (peer: number) => side === null || side.includes(peer);
  const operations = $derived(
    run.operations.filter(
      ({ transaction, coordinator }) => named("operation").includes(String(transaction)) && isOnThisSide(coordinator),
    ),
  );
  const operation = $derived(operations[0] ?? null);
  const trace = $derived.by(() => {
    const found = step.asked.find(({ transaction }) => transaction === operation?.transaction);
    if (!found || !run.has.ring || operation!.path?.length) return null;
    // For users' code, the trace shows what each replica did with its copy. That may differ from its reply.
    return run.node && operation!.tallies ? { ...found, answers: answersOf(operation!) } : found;
  });
  function answersOf(op: OperationView): ReplicaAnswer[] {
    return repliesOf(op).flatMap(({ peer, delivery, vote }) =>
      delivery === "arrived" ? { tick: shown.tick - 1, peer, ok: vote !== "no" } : [],
    );
  }
  /** The scene's key, or null. It is always null in the replay of a log, which does not contain the copies. */
  const key = $derived(
    (!run.unknown.has("keys") && run.keys.find(({ key }) => key === (operation?.key ?? named("key")[0]))) || null,
  );
  const holders = $derived(key ? [...key.holders, ...key.stale].filter(isOnThisSide) : []);
  const isDown = (peer: PeerView | undefined) => peer !== undefined && (!isUp(peer) || peer.suspected_by > 0);
  /** The highlighted peers that are down or suspected. */
  const victims = $derived(
    named("peer")
      .map(Number)
      .filter((peer) => isDown(shown.peers[peer - 1])),
  );
  const isAboutCrash = $derived(victims.some((peer) => !isUp(shown.peers[peer - 1]!)));

  /** Snapshots of large clusters do not contain all local views, and their labels would be illegible. */
  const isLarge = $derived(run.size > LARGE);
  /** Return the victims that an observer suspects. */
  function suspectedBy(observer: number): number[] {
    if (operation || isLarge) return [];
    return victims.filter((peer) => {
      const age = ageOf(shown, observer, peer);
      return age !== NOT_LISTED && age > run.info!.t_fail;
    });
  }
  const observers = $derived(
    shown.peers.filter((peer) => peer.state === "member" && isOnThisSide(peer.peer)).map(({ peer }) => peer),
  );
  const others = $derived(observers.filter((peer) => !victims.includes(peer)));
  /**
   * Which peers have noticed the scene's crashes. In a large group, the scene highlights only some of the peers that
   * crashed in one tick, so we add the others.
   */
  const detection = $derived.by(() => {
    const named = victims.map((peer) => shown.peers[peer - 1]!);
    if (operation || side || !run.has.lists || !named.length || named.some(({ state }) => state !== "failed"))
      return null;
    const crashedTogether = shown.peers.filter(({ state, since }) => state === "failed" && since === named[0]!.since);
    return findDetection(shown, isLarge ? crashedTogether : named, run.info!);
  });
  /** The number of members that suspect all `victims`. It is shown if those have not crashed. */
  const suspectingCount = $derived.by(() => {
    if (!victims.length || operation) return 0;
    if (!isLarge) return others.filter((peer) => suspectedBy(peer).length === victims.length).length;
    return Math.min(...victims.map((peer) => shown.peers[peer - 1]!.suspected_by));
  });
  /** In a lesson about membership, the highlighted peer if it has just started. Otherwise null. */
  const newcomer = $derived.by(() => {
    const peer = shown.peers[Number(named("peer")[0]) - 1];
    const isNew = peer && isUp(peer) && shown.tick - peer.since <= NEW_TICKS && others.some((id) => id !== peer.peer);
    return isLesson && isNew && run.has.lists && !key && !operation && !side ? peer : null;
  });
  /** If more operations than this start in one tick, only their number is shown. */
  const MAX_SINGLE = 8;
  const batch = $derived.by(() => {
    if (!named("panel").includes("operations")) return [];
    const batchTick = run.operations.findLast(
      ({ started }, i, all) => all[i - MAX_SINGLE]?.started === started,
    )?.started;
    return run.operations.filter(({ started }) => started === batchTick);
  });
  /** The number that the scene is about, if any. */
  const figure = $derived.by((): SceneFigure | null => {
    const unanswered = batch.filter(({ outcome }) => outcome === "timeout" || outcome === "lost").length;
    if (unanswered)
      return { figure: `${unanswered} of ${batch.length}`, words: "without an answer", color: "var(--failed)" };
    if (batch.length) return { figure: String(batch.length), words: "operations", color: "var(--accent)" };
    const doubt = "var(--suspect-text)";
    if (detection && (!key || detection.suspecting)) {
      const { main, details, tone } = detectionCaption(detection);
      return { figure: main, words: details[0]!, color: tone === "plain" ? "var(--text)" : doubt };
    }
    if (newcomer) {
      const members = others.filter((peer) => peer !== newcomer.peer);
      const listing = members.filter((peer) => ageOf(shown, peer, newcomer.peer) !== NOT_LISTED);
      return {
        figure: `${listing.length} of ${members.length}`,
        words: `list peer ${newcomer.peer}`,
        color: "var(--text)",
      };
    }
    if (suspectingCount && !detection)
      return {
        figure: `${suspectingCount} of ${others.length}`,
        words: `suspect ${victims.length > 1 ? "them" : "it"}`,
        color: doubt,
      };
    if (!named("view").includes("members")) return null;
    const suspectedCount = shown.peers.filter(({ state, suspected_by }) => state === "member" && suspected_by).length;
    return {
      figure: `${suspectedCount} of ${others.length}`,
      words: suspectedCount === 1 ? "is suspected" : "are suspected",
      color: doubt,
    };
  });

  const alive = $derived.by((): SceneFigure => {
    const leaders = leadersOf(shown, run.role)?.filter(isOnThisSide);
    if (leaders?.length === 1)
      return {
        figure: `peer ${leaders[0]}`,
        words: ["leads", termOf(shown, leaders[0]!)].filter(Boolean).join(" in "),
        color: "var(--text)",
      };
    if (leaders)
      return {
        figure: String(leaders.length || "no"),
        words: leaders.length ? "leaders" : "leader",
        color: "var(--suspect-text)",
      };
    const all = shown.peers.every(({ state }) => state !== "failed" && state !== "left");
    const words = !all ? "alive" : others.length === 1 ? "peer" : "peers";
    return { figure: others.length.toLocaleString("en"), words, color: "var(--text)" };
  });

  const highlighted = $derived(
    new Set(
      operation
        ? [
            ...operations.map(({ coordinator }) => coordinator),
            ...(trace?.replicas ?? operation.replicas),
            ...(operation.path ?? []).map(({ target }) => target),
          ]
        : [...victims, ...named("peer").map(Number), ...holders],
    ),
  );

  /** Return the text beside a peer. */
  function note(peer: number, appearance: PeerAppearance): string {
    if (operation && trace) {
      if (appearance.status === "crashed" && !trace.answers.some((answer) => answer.peer === peer)) return "crashed";
      if (operations.some(({ coordinator }) => coordinator === peer)) return operations.length > 1 ? "" : "coordinator";
      const vote = repliesOf(operation).find((reply) => reply.peer === peer)?.vote ?? "waiting";
      const answer = trace.answers.find((answer) => answer.peer === peer && answer.tick <= shown.tick);
      if (answer) return !answer.ok ? "no" : meaningOf(operation).writes && vote !== "replied" ? "yes" : "answered";
      if (!trace.replicas.includes(peer) || shown.tick < trace.since + 2) return "";
      return UNANSWERED_NOTES[vote] ?? "";
    }
    if (appearance.status === "crashed") return "crashed";
    if (detection?.notes.has(peer) && !appearance.hasLook) return detection.notes.get(peer)!;
    const suspected = suspectedBy(peer);
    if (suspected.length && suspected.length < 4) return `suspects ${suspected.join(", ")}`;
    if (peer === 1 && isLesson && !run.node && !key && (newcomer?.state === "joining" || others.length === 1))
      return "introducer";
    const pace = describePace(shown.peers[peer - 1]!);
    if (pace) return pace;
    return appearance.status === "left" || appearance.status === "joining" || appearance.status === "leaving"
      ? appearance.status
      : "";
  }
  /** The key's replicas and copies to draw. An operation's answers replace the values, unless the values say more. */
  const followed = $derived.by(() => {
    const whole = key && followKey(key.key, shown, run.operations);
    if (!whole) return null;
    const copies = whole.copies.filter(
      ({ peer, state }) =>
        isOnThisSide(peer) && state !== "gone" && (state !== "missing" || named("peer").includes(String(peer))),
    );
    const hasSucceeded = operation?.outcome === "success" && copies.every(({ state }) => state === "newest");
    const showsValues = isLesson && run.has.ring && !hasSucceeded && !(isNarrow && run.cells);
    // The arc includes a crashed replica that still gets requests. It includes a new replica once that has a copy or is
    // highlighted.
    const isOnArc = (copy: Copy) =>
      copy.state === "gone" || (whole.replicas.includes(copy.peer) && copies.includes(copy));
    const replicas = side ? [] : (trace?.replicas ?? whole.copies.filter(isOnArc).map(({ peer }) => peer));
    return {
      ...whole,
      replicas,
      copies: (trace || run.hasLook) && !showsValues ? [] : copies,
      repairs: trace ? [] : whole.repairs.filter(({ target }) => isOnThisSide(target)),
    };
  });

  /** Whether the scene is about how all members see one peer. In that case no peer is faded. */
  const isAboutAll = $derived(newcomer !== null || (detection !== null && !key));
  const states = $derived(side ? sideAppearances(shown, side, run.info!) : peerAppearances(shown, null, run.info!));
  /** The centre fits only one operation. If there are several, label each coordinator with its request. */
  function requestAt(peer: number): Partial<PeerAppearance> {
    const asked = operations.length > 1 && operations.find(({ coordinator }) => coordinator === peer);
    return asked
      ? { attributes: [requestOf(asked), ...(asked.value && meaningOf(asked).stores ? [asked.value] : [])] }
      : {};
  }
  const appearances = $derived(
    run.withNode(states).map((appearance, i) => ({
      ...(isOnThisSide(i + 1) ? appearance : states[i]!),
      note: note(i + 1, appearance),
      ...requestAt(i + 1),
      isFaded:
        appearance.isFaded || (highlighted.size > 0 && !isAboutAll && !appearance.hasLook && !highlighted.has(i + 1)),
    })),
  );
  /** Whether the scene is only about peers and links, and not about a key or an operation. */
  const idle = $derived(!named("operation").length && !key && (!figure || newcomer !== null));
  /** The peer to select: the operation's coordinator, or else the single peer that the scene is about. */
  const chosen = $derived.by(() => {
    const known = named("peer")
      .map(Number)
      .filter((peer) => !victims.includes(peer));
    const [first, ...more] = known.length ? known : bridges;
    return operation?.coordinator ?? (more.length ? null : (first ?? null));
  });
  /** The active faults, except for a partition, which has its own rings. */
  const faults = $derived(
    side ? run.faults.filter((fault) => fault.does !== "cuts" || !groupsOf(fault.links, run.size)) : run.faults,
  );
  const isOnLinks = ({ links, peers }: FaultView) =>
    !peers.length && links.some(({ sources, targets }) => sources.length || targets.length);
  const onLinks = $derived(faults.filter(isOnLinks));
  /** The fault that the centre shows if it has nothing else to show. The ring draws the other faults. */
  const central = $derived(
    idle && !figure && !side && !onLinks.length && !isAboutCrash ? (faults.at(-1) ?? null) : null,
  );
  /** Peers that reach all others while some links are cut. */
  const bridges = $derived.by(() => {
    const cut = (idle && !side ? onLinks : []).flatMap(({ does, links }) => (does === "cuts" ? links : []));
    const apart = new Set(cut.flatMap(({ sources, targets }) => [...sources, ...targets]));
    return cut.length && cut.every(({ sources, targets }) => sources.length && targets.length)
      ? others.filter((peer) => !apart.has(peer))
      : [];
  });
  /**
   * The messages to draw: gossip, or those of a user's node. If peers are highlighted, only their messages are drawn.
   */
  const gossip: MessageView | null = $derived.by(() => {
    if (!idle && (!run.node || trace)) return null;
    const { kinds, sources, targets, fates, every, membership } = shown.messages;
    const plays = (i: number) =>
      (!highlighted.size || highlighted.has(sources[i]!) || highlighted.has(targets[i]!)) &&
      !(fates[i] !== IN_FLIGHT && onLinks.some(({ does }) => does === "cuts"));
    const gossip = kinds.flatMap((kind, i) =>
      (run.node || roleOf(kind) === "gossip") && isOnThisSide(sources[i]!) && plays(i) ? [i] : [],
    );
    const pick = <T,>(column: readonly T[]) => gossip.map((i) => column[i]!);
    return {
      kinds: pick(kinds),
      sources: pick(sources),
      targets: pick(targets),
      fates: pick(fates),
      every,
      membership: gossip.filter((i) => i < membership).length,
    };
  });
  /**
   * The messages that get labels in a lesson. These are the join, goodbye or user-defined messages that the selected
   * peer has just sent. There are none while an operation is in progress.
   */
  const labelled = $derived.by(() => {
    if (!isLesson || run.node?.ring_size || (operation && (operation.ended === null || isNarrow))) return [];
    const { kinds, sources, targets, fates } = shown.messages;
    const getsLabel = (kind: string) => (run.node ? run.node.messages.includes(kind) : /^(join-|goodbye)/.test(kind));
    const sent = kinds.flatMap((text, i) =>
      sources[i] === chosen && fates[i] === IN_FLIGHT && getsLabel(text)
        ? { source: chosen!, target: targets[i]!, text }
        : [],
    );
    return sent.length > MAX_LABELLED ? [] : sent;
  });
</script>

<Ring
  tick={shown.tick}
  peers={shown.peers}
  {appearances}
  messages={gossip}
  node={run.node}
  selected={chosen === null ? null : { type: "peer", peer: chosen }}
  faults={faults.filter((fault) => fault !== central)}
  {labelled}
  highlighted={isAboutAll ? [] : [...highlighted]}
  {followed}
  path={operation?.path}
  {scale}
  plain
>
  {#snippet over(places)}
    <StoryCenter
      {places}
      {operation}
      {trace}
      wrong={step.wrong || (operation !== null && run.wrong.has(operation.transaction))}
      {time}
      {key}
      {holders}
      {figure}
      {alive}
      fault={central}
      hasMark={faults.some(({ peers }) => peers.includes(operation?.coordinator ?? 0))}
      bare={onLinks.length > 0 || (chosen !== null && Boolean(appearances[chosen - 1]?.pointers))}
    />
  {/snippet}
</Ring>
